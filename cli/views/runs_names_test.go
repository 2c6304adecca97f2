package views

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAListCallsEachRunWhatItIs(t *testing.T) {
	for want, h := range map[[3]string]runlog.Header{
		{"deploy", "SUCCEEDED", "no changes"}: {Command: runlog.CommandDeploy},
		{"publish-assets", "SUCCEEDED", ""}:   {Command: runlog.CommandDeploy, Audit: &runlog.Audit{Options: []string{"assetsOnly"}}},
		{"drift", "SUCCEEDED", "2 drifted"}:   {Command: tasks.Drift, Counts: runlog.Counts{Drifted: 2}},
		{"drift", "SUCCEEDED", ""}:            {Command: tasks.Drift},
		{"review", "SUCCEEDED", ""}:           {Command: tasks.Approve},
		{"deploy", "REFUSED", ""}:             {Command: runlog.CommandDeploy, Failure: &runlog.Failure{Code: codes.Frozen, Summary: "frozen"}},
		{"destroy", "REFUSED", ""}:            {Command: runlog.CommandDestroy, Failure: &runlog.Failure{Code: codes.NotAdmitted, Summary: "no"}},
		{"revert", "SUCCEEDED", "no changes"}: {Command: runlog.CommandDeploy, Audit: &runlog.Audit{Revert: &runlog.Revert{Version: "1"}}},
		{"deploy", "REJECTED", ""}:            {Command: runlog.CommandDeploy, Failure: &runlog.Failure{Code: codes.Rejected, Summary: "rejected"}},
	} {
		h.Status = runlog.StatusClosed
		h.Result = runlog.ResultSucceeded
		if h.Failure != nil {
			h.Result = runlog.ResultFailed
		}
		row := runRows([]RunEntry{NewRunEntry(h)})[0]
		if got := [3]string{row.command, row.state, row.changes}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARolloutShowsThatItsRunNeedsAnApproval(t *testing.T) {
	r := NewRolloutDocument("r9")
	r.RunWait = &eventlog.RunWait{RunID: "r1", Environment: "production", For: runlog.ForApproval, Reason: "an approver can run `slipway runs approve r1`"}
	for name, show := range map[string]func(*Streams) error{
		"show": func(s *Streams) error { return s.Rollout(r, false) },
		"list": func(s *Streams) error {
			s.RolloutBoard([]eventlog.Listed{{Summary: r.Summary}}, boardWith(board.Activity{Origin: board.Origin{Rollout: r.ID}, Text: "is deploying"}), time.Time{})
			return nil
		},
	} {
		var out strings.Builder
		err := show(&Streams{Out: Stream{Writer: &out}, Err: Stream{Writer: &out}})
		if err != nil || !strings.Contains(out.String(), "NEEDS APPROVAL") || !strings.Contains(out.String(), "Run r1 in production waits: "+r.RunWait.Reason) {
			t.Errorf("%s returns %v, and prints:\n%s", name, err, &out)
		}
	}
}
