package views

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFailedTakeoverDoesNotReadAsRolledBack(t *testing.T) {
	for want, counts := range map[string]runlog.Counts{
		"1 failed":                              {Failed: 1},
		"rolled back after 1 created, 1 failed": {Created: 1, Failed: 1},
		"rolled back after 2 failed":            {Failed: 2},
	} {
		h := runlog.Header{
			Command: runlog.CommandDeploy, Phase: plan.PhaseRollback, Rollback: runlog.RollbackComplete, Counts: counts,
			Unfinished: []runlog.Unstable{{LogicalID: "Service"}},
		}
		if got := OutcomeLine(h); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
