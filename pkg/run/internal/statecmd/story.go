package statecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// story is a stack that a task has something to tell of. It gets a run of its own, by which the task is found among the stack's
// deploys. No execution carries that run: the task closes it.
type story struct {
	Stack  runlog.StateAddress `json:"stack"`
	Counts runlog.Counts       `json:"counts"`
	// Changed: the task has changed the record, so cdkd is told too. Its list is short, and mere looks would push deploys out of it.
	Changed bool `json:"changed,omitempty"`
}

func (s *Session) headerOf(ref runlog.StateAddress) runlog.Header {
	root := s.header
	return runlog.Header{
		RunID: runstore.ChildRunID(root.RunID+s.Request.Salt, ref.Name, ref.StackRef), Kind: runlog.KindStack, Command: root.Command, Stack: ref.StackRef, AccountPrefix: ref.AccountPrefix,
		Root: root.RunID, Parent: root.RunID,
		Owner: root.Owner, Status: runlog.StatusNew, CreatedAt: root.CreatedAt, StartedAt: cmp.Or(root.StartedAt, root.CreatedAt), Execution: root.Execution,
	}
}

// gatherEvents moves what the stacks were told into the file.
func (s *Session) gatherEvents() {
	f := s.file
	for _, st := range s.opened {
		changed := st.changed() && !s.DryRun
		if len(st.told) == 0 && !changed {
			continue
		}
		h := s.headerOf(st.State())
		at := slices.IndexFunc(f.Stories, func(of story) bool { return of.Stack == st.State() })
		if at < 0 {
			at, f.Stories = len(f.Stories), append(f.Stories, story{Stack: st.State()})
			begun, named := runstore.RunEvent(h, 0, runlog.RunStarted), s.ofStack(h, runlog.StackStarted)
			begun.Time, named.Time = h.StartedAt, h.StartedAt
			f.Events = append(f.Events, begun, named)
		}
		f.Stories[at].Changed = f.Stories[at].Changed || changed
		for i, ev := range st.told {
			ev.ID = runlog.EventID(f.Saves, cmp.Or(ev.LogicalID, "stack"), ev.Type, i)
			ev.RunID, ev.Root, ev.Stack, ev.Region, ev.Command = h.RunID, h.Root, st.Name, st.Region, h.Command
			ev.Account = st.Account
			f.Events = append(f.Events, ev)
			count(&f.Stories[at].Counts, ev)
		}
		st.told = nil
	}
}

// count counts an event. A task makes and deletes no resource: all that it does to one is an update.
func count(c *runlog.Counts, ev runlog.Event) {
	switch ev.Type {
	case runlog.OpDone, runlog.OpRetain:
		c.Updated++
	case runlog.OpFail:
		c.Failed++
	case runlog.OpSkip:
		c.Skipped++
	}
}

// ofStack is an event of the task about the run of one of its stacks.
func (s *Session) ofStack(h runlog.Header, t runlog.EventType) runlog.Event {
	ev := runstore.RunEvent(s.header, 0, t)
	ev.ID = runlog.EventID(s.file.Saves, h.RunID, t, 0)
	ev.Stack, ev.Region, ev.LogicalID, ev.ResourceType, ev.Action = h.Stack.Name, h.Stack.Region, h.Stack.Name, "stack", string(h.Command)
	ev.Account, ev.ChildRun, ev.Result = h.Stack.Account, h.RunID, h.Result
	return ev
}

// tell writes the events of the file.
func (s *Session) tell(ctx context.Context) error {
	byRun := map[string][]runlog.Event{}
	for _, ev := range s.file.Events {
		byRun[ev.RunID] = append(byRun[ev.RunID], ev)
	}
	for _, of := range s.file.Stories {
		if h := s.headerOf(of.Stack); len(byRun[h.RunID]) > 0 {
			if _, err := s.Planner.Runs.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
				return fmt.Errorf("creating the run of stack %s: %w", h.Stack.Name, err)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byRun)) {
		s.runner.Events.Write(ctx, byRun[id]...)
	}
	return nil
}

// closeStories closes the runs of the stacks with the result of the task, and sums up their counts.
func (s *Session) closeStories(ctx context.Context) error {
	for _, of := range s.file.Stories {
		h, err := s.Planner.Runs.Header(ctx, s.headerOf(of.Stack).RunID)
		if errors.Is(err, runlog.ErrNotFound) {
			continue // its save was given up
		}
		if err != nil {
			return err
		}
		sum := &s.header.Counts
		sum.Updated, sum.Failed, sum.Skipped = sum.Updated+of.Counts.Updated, sum.Failed+of.Counts.Failed, sum.Skipped+of.Counts.Skipped
		if h.Status == runlog.StatusClosed {
			continue
		}
		h.Status, h.Result, h.Counts, h.FinishedAt = runlog.StatusClosed, s.file.Result, of.Counts, s.Clock.Now().UTC()
		h.Diagnostics = slices.DeleteFunc(slices.Clone(s.file.Diagnostics), func(d diag.Diagnostic) bool { return d.Stack != "" && d.Stack != h.Stack.Name })
		if h.Result == runlog.ResultPartial && len(h.Diagnostics)+of.Counts.Skipped == 0 {
			h.Result = runlog.ResultSucceeded // what was left is in another stack
		}
		if err := s.Planner.Runs.Append(ctx, runstore.TerminalEvent(h)); err != nil {
			return fmt.Errorf("reporting the end of run %s: %w", h.RunID, err)
		}
		s.runner.Events.Write(ctx, s.ofStack(h, runlog.StackFinished))
		if of.Changed || of.Counts.Updated > 0 {
			s.runner.Events.Export(ctx, h, runstore.TerminalEvent(h))
		}
		if _, err := s.Planner.Runs.UpdateHeader(ctx, h); err != nil {
			return fmt.Errorf("closing run %s: %w", h.RunID, err)
		}
	}
	return nil
}
