// Package drifting has the tasks that look for drift, accept it and take it back. What counts as drift is in internal/feature/drift.
package statecmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/drift"
	"github.com/slipway-cdk/slipway/internal/feature/tasks"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	// batch is how many resources are read between two looks at the clock, abreast how many at once.
	batch   = 64
	abreast = 8
	// turnTime is after how long a turn leaves the rest to the next one.
	turnTime = 2 * time.Minute
	// tries is how often a call is made that may succeed later.
	tries = 5
)

// progress is what a run keeps from turn to turn.
type progress struct {
	Report tasks.DriftReport `json:"report"`
	// Places say how far each stack was read, by account, region and name.
	Places  map[string]*place `json:"places"`
	Reverts []*revert         `json:"reverts,omitempty"`
}

// place is where a stack is in the report, the record that it is compared with, and the last resource that was read.
type place struct {
	Index int    `json:"index"`
	ETag  string `json:"etag"`
	After string `json:"after,omitempty"`
	Done  bool   `json:"done,omitempty"`
}

// check is one turn.
type check struct {
	*Session
	progress
	in          tasks.DriftInput
	began       time.Time
	attachments attachments
}

// Drift looks for drift, and does about it what the run's command says.
func Drift(ctx context.Context, s *Session) error {
	c := &check{Session: s, began: s.Clock.Now(), progress: progress{Report: tasks.DriftReport{Stacks: []tasks.DriftStack{}}, Places: map[string]*place{}}}
	if err := cmp.Or(s.Input(&c.in), s.Memo(&c.progress)); err != nil {
		return err
	}
	stacks, err := c.reachable(ctx)
	if err != nil {
		return err
	}
	done := true
	for i := 0; i < len(stacks) && done; i++ {
		if done, err = c.stack(ctx, stacks[i]); err != nil {
			return err
		}
	}
	if done {
		err = c.revertAll(ctx)
	} else {
		s.Again(0)
	}
	s.Report = c.progress.Report
	return err
}

// reachable opens the stacks of the request and their nested stacks. A check of all stacks goes on without those of an account for which
// there are no credentials, and its result is PARTIAL.
func (c *check) reachable(ctx context.Context) ([]*Stack, error) {
	if !c.in.SkipAbsent {
		return c.Families(ctx, false)
	}
	var all []*Stack
	for _, asked := range c.Request.Stacks {
		problem, err := c.missingCredentials(ctx, asked)
		if err != nil {
			return nil, err
		}
		if problem != nil {
			problem.Stack, problem.Summary = asked.Name, "stack "+asked.Name+" was not checked: "+problem.Summary
			c.Partial(*problem)
			continue
		}
		st, err := c.Stack(ctx, asked.StackRef)
		if err != nil {
			return nil, err
		}
		if st.Deployed() != nil {
			continue
		}
		family, err := c.Family(ctx, st)
		if err != nil {
			return nil, err
		}
		all = append(all, family...)
	}
	return all, nil
}

// missingCredentials says why AWS can't be called for a stack, or returns nil.
func (c *check) missingCredentials(ctx context.Context, s request.Stack) (*diag.Diagnostic, error) {
	if c.Planner.Roles == nil {
		return nil, nil
	}
	return c.Planner.Roles.Check(s.Acting(ctx, c.Request.RunID), s.Account)
}

// about returns a diagnostic about a stack. It has the account if the run has stacks in several.
func (c *check) about(st *Stack, id, summary, detail, next string) diag.Diagnostic {
	d := diag.Diagnostic{Stack: st.Name, LogicalID: id, Summary: summary, Detail: detail, Next: next}
	if slices.ContainsFunc(c.Request.Stacks, func(s request.Stack) bool { return s.Account != st.Account }) {
		d.Account = st.Account
	}
	return d
}

func (c *check) late() bool { return c.Clock.Now().Sub(c.began) > turnTime }

// stack goes on with a stack for as long as there is time.
func (c *check) stack(ctx context.Context, st *Stack) (done bool, err error) {
	report, key := &c.progress.Report, runstore.StackID(st.StackRef)
	if c.Places[key] == nil {
		c.Places[key] = &place{Index: len(report.Stacks), ETag: st.Ledger.StateETag}
		report.Stacks = append(report.Stacks, tasks.DriftStack{Stack: st.Name, Account: st.Account, Region: st.Region, Resources: []tasks.Finding{}})
	}
	at := c.Places[key]
	if at.Done {
		return true, nil
	}
	all := subjects(st.Ledger.Record)
	for ids := range slices.Chunk(slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(id string) bool { return id <= at.After }), batch) {
		if c.late() {
			return false, nil
		}
		seen := c.lookAll(ctx, st, all, ids)
		busy, err := c.busy(ctx, st, at.ETag)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return false, err
		}
		for _, look := range seen {
			if busy {
				look = look.unchecked("the stack is locked by another run")
			}
			c.note(st, at.Index, look)
		}
		at.After = ids[len(ids)-1]
	}
	at.Done = true
	st.Tell(runlog.Event{Type: runlog.DriftChecked, Message: report.Stacks[at.Index].Summary()})
	return true, nil
}

// busy reports whether what was read without the lock may be the work of a deploy.
func (c *check) busy(ctx context.Context, st *Stack, etag string) (bool, error) {
	if !c.DryRun {
		return false, nil
	}
	_, err := st.Files().ReadLock(ctx)
	if state.IsNotFound(err) {
		var now string
		if now, err = st.Files().ETag(ctx); now == etag {
			return false, err
		}
	}
	c.Partial(c.about(st, "", "another run has locked stack "+st.Name+", so its drift can't be checked", "", "Run the command again when that has ended."))
	return true, err
}

// note puts what was seen of a resource into the report and the events.
func (c *check) note(st *Stack, index int, seen look) {
	into := &c.progress.Report.Stacks[index]
	if len(seen.gaps) > 0 {
		into.NotCompared = append(into.NotCompared, c.notCompared(st, &seen))
	}
	switch seen.Status {
	case "":
		into.InSync++
		return
	case tasks.Unchecked:
		if seen.failed {
			c.leave(st, seen.Finding, "it could not be read", seen.Reason, "Run the command again; the stack's role must be allowed to read it.")
		}
	default:
		st.Tell(event(runlog.Drifted, seen.Finding, seen.Status))
		if c.Request.Command != tasks.Drift {
			c.mend(st, &seen, index)
		}
	}
	into.Resources = append(into.Resources, seen.Finding)
}

// notCompared returns the report's entry for the gaps of a resource. Under --accept it first adds the recordable ones to the baseline.
func (c *check) notCompared(st *Stack, seen *look) tasks.NotCompared {
	entry := tasks.NotCompared{LogicalID: seen.LogicalID, Type: seen.Type, Properties: seen.gaps}
	if c.Request.Command == tasks.DriftAccept && !c.DryRun && entry.Recordable() && c.approved(entry.Fingerprint()) {
		seen.subject.Resource = seen.subject.Completed(seen.live, seen.gaps)
		st.Ledger.Record.Resources[seen.LogicalID], st.Ledger.Changed = seen.subject.Resource, true
		entry.Recorded = true
	}
	return entry
}

// approved reports whether the user has seen what has this fingerprint, or has approved everything in advance.
func (c *check) approved(fingerprint string) bool {
	return len(c.in.Approved) == 0 || slices.Contains(c.in.Approved, fingerprint)
}

// mend accepts a finding, or plans its revert.
func (c *check) mend(st *Stack, seen *look, index int) {
	properties := drift.Properties(seen.Differences)
	switch {
	case seen.Status == tasks.Deleted:
		c.leave(st, seen.Finding, "it was deleted", "", "To recreate it, run `"+c.progress.Report.Stacks[index].ForgetCommand(seen.LogicalID)+"` and deploy again.")
	case c.DryRun:
	case !c.approved(seen.Fingerprint()):
		c.leave(st, seen.Finding, "it has changed since it was shown", "", "Run the command again.")
	case c.Request.Command == tasks.DriftAccept:
		st.Ledger.Record.Resources[seen.LogicalID], st.Ledger.Changed = seen.subject.Accepted(seen.live, properties), true
		seen.Status = tasks.Accepted
		st.Tell(event(runlog.OpDone, seen.Finding, "accept"))
	default:
		c.Reverts = append(c.Reverts, &revert{Stack: index, Finding: len(c.progress.Report.Stacks[index].Resources), Update: seen.subject.Revert(seen.live, properties)})
	}
}

// leave says why a resource stays as it is.
func (c *check) leave(st *Stack, f tasks.Finding, summary, detail, next string) {
	c.Partial(c.about(st, f.LogicalID, summary, detail, next))
	ev := event(runlog.OpSkip, f, "")
	ev.Message = summary
	st.Tell(ev)
}

// event names the properties of a finding, and none of their values.
func event(t runlog.EventType, f tasks.Finding, action string) runlog.Event {
	return runlog.Event{
		Type: t, LogicalID: f.LogicalID, ResourceType: f.Type, PhysicalID: f.PhysicalID, Action: action,
		Message: strings.Join(drift.Properties(f.Differences), ", "),
	}
}
