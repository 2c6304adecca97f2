package runstore

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnOperationOfLessThanAMillisecondHasADuration(t *testing.T) {
	start := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for took, want := range map[time.Duration]int64{0: 0, 200 * time.Microsecond: 1, 2500 * time.Microsecond: 2} {
		op := runlog.Op{Status: runlog.OpFailed, StartedAt: start, FinishedAt: start.Add(took)}
		if got := OperationEvent("run", OperationInput{}, op, runlog.OpFail).DurationMs; got != want {
			t.Errorf("an operation of %v has a duration of %d ms, want %d", took, got, want)
		}
	}
}
