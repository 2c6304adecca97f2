package console

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARefusedRequestKeepsTheResultOfTheLastCheck(t *testing.T) {
	stack := stackNamed("Data")
	checked := stackview.Entry{StackRef: stack, Drift: &driftrecord.Record{Run: "check", Time: time.Unix(1, 0)}}
	for code, want := range map[string]string{
		codes.Frozen:          "in sync",
		codes.NotAdmitted:     "in sync",
		codes.Rejected:        "in sync",
		codes.ApprovalExpired: "in sync",
		codes.StalePlan:       "in sync",
		"no_credentials":      "unknown",
	} {
		t.Run(code, func(t *testing.T) {
			revert := runlog.Header{
				RunID: "revert", Root: "revert", Command: tasks.DriftRevert, Status: runlog.StatusClosed, Result: runlog.ResultFailed,
				FinishedAt: time.Unix(2, 0), Failure: &runlog.Failure{Code: code, Summary: "it did not begin"},
			}

			got := driftOf(checked, &history{unreached: []runlog.Header{revert}})
			if got.Status != want {
				t.Errorf("the stack's drift is %q, want %q", got.Status, want)
			}
		})
	}
}
