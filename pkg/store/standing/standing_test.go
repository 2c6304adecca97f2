package standing_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

func TestOf(t *testing.T) {
	failed := func(code string) standing.Facts { return standing.Facts{Result: runlog.ResultFailed, Code: code} }
	for name, c := range map[string]struct {
		facts standing.Facts
		want  standing.Standing
	}{
		"a new run waits":                      {standing.Facts{Status: runlog.StatusNew}, standing.Waiting},
		"an open run runs":                     {standing.Facts{Status: runlog.StatusOpen}, standing.Running},
		"an open run waits for a lock":         {standing.Facts{Status: runlog.StatusOpen, Wait: runlog.ForLock}, standing.Waiting},
		"a run has a place in the queue":       {standing.Facts{Status: runlog.StatusNew, Wait: runlog.ForQueue}, standing.Queued},
		"a rollout's run needs an approval":    {standing.Facts{Wait: runlog.ForApproval, Resumable: true}, standing.NeedsApproval},
		"a recovery ends the wait":             {standing.Facts{Status: runlog.StatusSettling, Wait: runlog.ForApproval}, standing.Settling},
		"a dead run waits for nothing":         {standing.Facts{Status: runlog.StatusNew, Wait: runlog.ForLock, Dead: true}, standing.Interrupted},
		"a dead rollout can be resumed":        {standing.Facts{Dead: true, Resumable: true}, standing.Paused},
		"a result outlasts the process":        {standing.Facts{Result: runlog.ResultSucceeded, Dead: true}, standing.Succeeded},
		"a result outlasts the wait":           {standing.Facts{Result: runlog.ResultFailed, Wait: runlog.ForApproval}, standing.Failed},
		"a failure without a result is not it": {standing.Facts{Code: codes.Cancelled}, standing.Running},
		"an error":                             {failed("operation_failed"), standing.Failed},
		"a cancellation":                       {failed(codes.Cancelled), standing.Cancelled},
		"a rejection":                          {failed(codes.Rejected), standing.Rejected},
		"an expiry":                            {failed(codes.ApprovalExpired), standing.Expired},
		"a rule":                               {failed(codes.NotAdmitted), standing.Refused},
		"a freeze":                             {failed(codes.Frozen), standing.Refused},
		"a flow has started":                   {standing.Facts{Result: runlog.ResultSucceeded, Flow: true}, standing.StartedRollout},
		"a flow is broken":                     {standing.Facts{Result: runlog.ResultFailed, Code: "invalid_flow", Flow: true}, standing.Refused},
		"a flow is cancelled":                  {standing.Facts{Result: runlog.ResultFailed, Code: codes.Cancelled, Flow: true}, standing.Cancelled},
		"a newer deploy":                       {standing.Facts{Result: runlog.ResultPartial, Code: codes.Superseded}, standing.Superseded},
		"something is not in force":            {standing.Facts{Result: runlog.ResultPartial, Code: codes.NotInForce}, standing.Partial},
	} {
		t.Run(name, func(t *testing.T) {
			got := standing.Of(c.facts)
			if got != c.want {
				t.Errorf("the standing is %s, want %s", got, c.want)
			}
			if !slices.Contains(standing.All(), got) {
				t.Errorf("All lacks %s", got)
			}
		})
	}
}

func TestOnlyARunThatNeedsAnApprovalHasOnePending(t *testing.T) {
	h := runlog.Header{RunID: "r1", Status: runlog.StatusNew, Waiting: &runlog.Waiting{For: runlog.ForApproval}}
	if got := standing.PendingOf(h).Command().Line(); got != "slipway runs approve r1" {
		t.Errorf("the command is %q", got)
	}

	h.Result = runlog.ResultFailed
	if got := standing.PendingOf(h); got != nil {
		t.Errorf("a run that has ended waits for %+v", got)
	}
}

func TestActionsRefuseOnlyTheImpossibleDecisions(t *testing.T) {
	why := diag.Diagnostics{{Severity: diag.Error, Code: codes.Frozen, Summary: "frozen"}}
	for name, c := range map[string]struct {
		actions         standing.Actions
		approve, reject bool
	}{
		"no reason":   {standing.Neither(nil), true, true},
		"only reject": {standing.OnlyReject(why), false, true},
		"neither":     {standing.Neither(why), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			if err := c.actions.Check(true); (err == nil) != c.approve {
				t.Errorf("an approval gets %v", err)
			}
			if err := c.actions.Check(false); (err == nil) != c.reject {
				t.Errorf("a rejection gets %v", err)
			}
		})
	}
}
