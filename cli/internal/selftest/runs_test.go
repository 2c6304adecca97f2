package selftest

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestOverlappingOperationsCountOnce(t *testing.T) {
	event := func(kind runlog.EventType, from, to int64) runlog.Event {
		return runlog.Event{Type: kind, Time: time.Unix(to, 0), DurationMs: (to - from) * 1000}
	}
	got := busy([]runlog.Event{
		event(runlog.OpDone, 2, 3), event(runlog.OpDone, 1, 4), event(runlog.OpDone, 3, 6), event(runlog.OpFail, 8, 9), event(runlog.RunFinished, 0, 10),
	})
	if got != 6*time.Second {
		t.Errorf("got %s, want 6s", got)
	}
}
