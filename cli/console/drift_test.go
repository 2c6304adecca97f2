package console

import (
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFindingEndsWhenALaterRunCreatesOrDeletesItsResource(t *testing.T) {
	stack := stackNamed("Data")
	a := newActivity(nil)
	events := map[string][]runlog.Event{}
	add := func(id string, command runlog.Command, list ...runlog.Event) {
		a.add(runlog.Header{
			RunID: id, Root: id, Stack: stack, Command: command, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
			CreatedAt: time.Unix(int64(len(events)), 0),
		})
		events[id] = list
	}
	done := func(action, id string) runlog.Event {
		return runlog.Event{Type: runlog.OpDone, Action: action, LogicalID: id}
	}
	drifted := func(id string) runlog.Event { return runlog.Event{Type: runlog.Drifted, LogicalID: id} }
	want := func(status string, ids ...string) {
		t.Helper()
		runs := a.byStack(nil)[stack]
		for unread := a.unreadForDrift(runs); len(unread) > 0; unread = a.unreadForDrift(runs) {
			a.findings[unread[0].RunID] = findingsOf(events[unread[0].RunID])
		}
		got := collections.Map(a.stillDrifted(runs, runs.lastCheck()[0]), func(e runlog.Event) string { return e.LogicalID })
		if d := a.driftOf(stack, runs); !slices.Equal(got, ids) || d.Status != status || d.Count != len(ids) {
			t.Errorf("the stack is %+v with the findings %q, want %s with %q", d, got, status, ids)
		}
	}
	add("first", runlog.CommandDeploy, done("create", "Jobs"), done("create", "News"))
	add("check", tasks.Drift, drifted("Jobs"), drifted("News"), runlog.Event{Type: runlog.DriftChecked})
	want("drifted", "Jobs", "News")
	add("repair", runlog.CommandDeploy, done("create", "Jobs"), done("update", "News"))
	want("drifted", "News")
	add("removal", runlog.CommandDeploy, done("delete", "News"))
	want("in sync")
}

func TestARefusedRequestKeepsTheResultOfTheLastCheck(t *testing.T) {
	stack := stackNamed("Data")
	check := runlog.Header{
		RunID: "check", Root: "check", Stack: stack, Command: tasks.Drift, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
		CreatedAt: time.Unix(1, 0),
	}
	for code, want := range map[string]string{
		codes.Frozen:          "drifted",
		codes.NotAdmitted:     "drifted",
		codes.Rejected:        "drifted",
		codes.ApprovalExpired: "drifted",
		codes.StalePlan:       "drifted",
		"no_credentials":      "unknown",
	} {
		t.Run(code, func(t *testing.T) {
			a := newActivity(nil)
			a.findings[check.RunID] = findings{complete: true, drifted: []runlog.Event{{LogicalID: "Jobs"}}}
			revert := runlog.Header{
				RunID: "revert", Root: "revert", Command: tasks.DriftRevert, Status: runlog.StatusClosed, Result: runlog.ResultFailed,
				CreatedAt: time.Unix(2, 0), Failure: &runlog.Failure{Code: code, Summary: "it did not begin"},
			}

			got := a.driftOf(stack, &history{own: []runlog.Header{check}, unreached: []runlog.Header{revert}})
			if got.Status != want {
				t.Errorf("the stack's drift is %q, want %q", got.Status, want)
			}
		})
	}
}
