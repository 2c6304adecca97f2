package scheduler

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestTheRunOfAStackIsCancelledWithItsDeployment(t *testing.T) {
	for root, want := range map[string]int{"": 1, "r": 1, "deployment": 2} {
		if got := StopKeys(runlog.Header{RunID: "r", Root: root}); len(got) != want {
			t.Errorf("below %q: %v", root, got)
		}
	}
}
