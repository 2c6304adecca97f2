package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// pastOfData is a run log with finished runs of the stack Data, one a second.
type pastOfData struct {
	*world
	seconds int64
}

// add stores a run. Each event has the subject of its ID in the field ID. A plan is a top-level run with --on-drift.
func (p *pastOfData) add(command runlog.Command, events ...runlog.Event) {
	p.seconds++
	at := time.Unix(p.seconds, 0)
	id := fmt.Sprint("run", p.seconds)
	stack := stackNamed("Data")
	h := runlog.Header{
		RunID: id, Root: id, Kind: runlog.KindStack, Stack: stack, Command: command, Status: runlog.StatusClosed, Result: runlog.ResultSucceeded,
		CreatedAt: at, FinishedAt: at,
	}
	if command == runlog.CommandPlan {
		h.Kind, h.Stack = runlog.KindDeployment, addrs.StackRef{}
		h.Audit = &runlog.Audit{Stacks: []runlog.AuditedStack{{StackRef: stack}}, Options: []string{"onDrift"}}
	}
	if _, err := p.log.CreateRun(p.t.Context(), h); err != nil {
		p.t.Fatal(err)
	}

	for i, e := range events {
		e.ID, e.RunID, e.Time = runlog.EventID(1, e.ID, e.Type, i), id, at.Add(time.Duration(i)*time.Millisecond)
		e.Stack, e.Account, e.Region = stack.Name, stack.Account, stack.Region
		if err := p.log.Append(p.t.Context(), e); err != nil {
			p.t.Fatal(err)
		}
	}
}

// drift returns the stack's status and its findings, as its page has them.
func (p *pastOfData) drift() string {
	ctx, stack := p.t.Context(), stackNamed("Data")
	w := &watchedStack{activity: newActivity(p.server.history)}
	if err := cmp.Or(w.poll(ctx, stack, initialStackRuns), p.server.readDrift(ctx, w, stack)); err != nil {
		p.t.Fatal(err)
	}

	runs := w.historyOf(stack)
	words := []string{cmp.Or(w.driftOf(stack, runs), &drift{Status: "not checked"}).Status}
	for _, r := range p.server.driftTabOf(w, runs).Drifted {
		for _, d := range r.Properties {
			words = append(words, r.LogicalID+"."+d.Path)
		}
	}
	return strings.Join(words, " ")
}

func TestWhatLaterRunsDoToTheFindingsOfACheck(t *testing.T) {
	checked := func(check string) runlog.Event { return runlog.Event{ID: check, Type: runlog.DriftChecked} }
	found := func(check, id, properties string) runlog.Event {
		return runlog.Event{ID: check, Type: runlog.Drifted, LogicalID: id, Action: tasks.Modified, Message: properties}
	}
	done := func(opID, action string, overwritten, reverted []string) runlog.Event {
		return runlog.Event{ID: opID, Type: runlog.OpDone, LogicalID: "Jobs", Action: action, Overwritten: overwritten, Reverted: reverted}
	}
	undone := done("Jobs.undo", "update", nil, nil)
	a, b := []string{"A"}, []string{"B"}

	for name, c := range map[string]struct {
		command runlog.Command
		events  []runlog.Event
		want    string
	}{
		"an update of something else keeps them": {runlog.CommandDeploy, []runlog.Event{done("Jobs", "update", nil, nil)}, "drifted Jobs.A Jobs.B"},
		"an update may leave what it overwrites": {runlog.CommandDeploy, []runlog.Event{done("Jobs", "update", a, nil)}, "drifted Jobs.A Jobs.B"},
		"without findings the check is outdated": {runlog.CommandDeploy, []runlog.Event{done("Jobs", "update", nil, slices.Concat(a, b))}, "outdated"},
		"a rollback undoes no revert of drift":   {runlog.CommandDeploy, []runlog.Event{done("Jobs", "update", a, b), undone}, "drifted Jobs.A"},
		"a replacement ends them":                {runlog.CommandDeploy, []runlog.Event{done("Jobs", "replace", nil, nil)}, "outdated"},
		"a replacement that is rolled back does not": {
			runlog.CommandDeploy, []runlog.Event{done("Jobs", "replace", nil, nil), undone}, "drifted Jobs.A Jobs.B",
		},
		"a destroy ends the check":              {runlog.CommandDestroy, nil, "not checked"},
		"the check of a plan takes their place": {runlog.CommandPlan, []runlog.Event{found("x", "News", "C"), checked("x")}, "drifted News.C"},
		"only a plan's last check counts":       {runlog.CommandPlan, []runlog.Event{found("x", "News", "C"), checked("x"), checked("y")}, "in sync"},
		"a plan that ends before its check":     {runlog.CommandPlan, nil, "drifted Jobs.A Jobs.B"},
	} {
		t.Run(name, func(t *testing.T) {
			p := &pastOfData{world: newWorld(t, false)}
			p.add(runlog.CommandDeploy, done("Jobs", "create", nil, nil))
			p.add(tasks.Drift, found("Jobs", "Jobs", "A, B"), checked("stack"))
			p.add(c.command, c.events...)

			if got := p.drift(); got != c.want {
				t.Errorf("the stack's drift is %q, want %q", got, c.want)
			}
		})
	}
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
