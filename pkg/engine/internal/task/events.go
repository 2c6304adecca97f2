package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stackRun is the child run of a stack that a task has changed or emitted events for. It makes the task appear among the stack's deploys.
// The child run has no execution of its own, so the task closes it.
type stackRun struct {
	Stack  addrs.StateAddress `json:"stack"`
	Counts runlog.Counts      `json:"counts"`
	// Changed is true if the task has changed the state, in which case the run is also added to cdkd's history. That history is short, and
	// read-only runs would push deploys out of it.
	Changed bool `json:"changed,omitempty"`
}

func (s *Session) headerOf(ref addrs.StateAddress) runlog.Header {
	root := s.header
	return runlog.Header{
		RunID: runstore.ChildRunID(root.RunID+s.Request.Salt, ref.Name, ref.StackRef), Kind: runlog.KindStack, Command: root.Command, Stack: ref.StackRef, AccountPrefix: ref.AccountPrefix,
		Root: root.RunID, Parent: root.RunID,
		Owner: root.Owner, Status: runlog.StatusNew, CreatedAt: root.CreatedAt, StartedAt: cmp.Or(root.StartedAt, root.CreatedAt), Execution: root.Execution,
	}
}

// gatherEvents moves the queued events of the opened stacks into the task file.
func (s *Session) gatherEvents() {
	f := s.file
	for _, st := range s.opened {
		if s.inDeployment() {
			s.gatherMoves(st)
			continue
		}
		changed := st.changed() && !s.DryRun
		if len(st.events) == 0 && !changed {
			continue
		}
		h := s.headerOf(st.State())
		at := slices.IndexFunc(f.StackRuns, func(child stackRun) bool { return child.Stack == st.State() })
		if at < 0 {
			at, f.StackRuns = len(f.StackRuns), append(f.StackRuns, stackRun{Stack: st.State()})
			begun := runstore.RunEvent(h, 0, runlog.RunStarted)
			named := s.stackEvent(h, runlog.StackStarted)
			begun.Time, named.Time = h.StartedAt, h.StartedAt
			f.Events = append(f.Events, begun, named)
		}
		f.StackRuns[at].Changed = f.StackRuns[at].Changed || changed
		for i, ev := range st.events {
			ev.ID = runlog.EventID(f.Saves, cmp.Or(ev.LogicalID, "stack"), ev.Type, i)
			ev.RunID = h.RunID
			ev.Root = h.Root
			ev.Stack = st.Name
			ev.Region = st.Region
			ev.Command = h.Command
			ev.Account = st.Account
			f.Events = append(f.Events, ev)
			count(&f.StackRuns[at].Counts, ev)
		}
		st.events = nil
	}
}

// gatherMoves makes events of the deployment from the moves into a stack. They stay whatever becomes of the stack's own run.
func (s *Session) gatherMoves(st *Stack) {
	for _, queued := range st.events {
		if queued.Move == nil || queued.Move.To.Stack != st.Name {
			continue
		}

		to := queued.Move.To
		ev := runstore.RunEvent(s.header, 0, runlog.Moved)
		ev.ID = runlog.EventID(0, "move-"+runstore.Digest(runstore.StackID(st.StackRef), to.LogicalID)[:12], runlog.Moved, 0)
		ev.Time = queued.Time
		ev.Stack = st.Name
		ev.Account = st.Account
		ev.Region = st.Region
		ev.LogicalID = to.LogicalID
		ev.ResourceType = queued.ResourceType
		ev.ConstructPath = to.ConstructPath
		ev.Action = tasks.Moved
		ev.Move = queued.Move
		s.file.Events = append(s.file.Events, ev)
	}
	st.events = nil
}

// EmitMove emits the event of an edit that gives a resource another address.
func (st *Stack) EmitMove(e tasks.Edit, from, to moves.Resource) {
	end := func(r moves.Resource) runlog.MoveEnd {
		return runlog.MoveEnd{Stack: r.Stack, LogicalID: r.LogicalID, ConstructPath: construct.NewOrigin(r.Path, "").ConstructPath}
	}
	st.Emit(runlog.Event{
		Type: runlog.OpDone, Action: e.Action, LogicalID: e.LogicalID, ResourceType: e.Type, PhysicalID: e.PhysicalID, Message: e.Detail(),
		Move: &runlog.Move{From: end(from), To: end(to)},
	})
}

// count adds an event to the counts. A task creates and deletes no resources, so every completed operation counts as an update.
func count(c *runlog.Counts, ev runlog.Event) {
	switch ev.Type {
	case runlog.OpDone, runlog.OpRetain:
		c.Updated++
	case runlog.OpFail:
		c.Failed++
	case runlog.OpSkip:
		c.Skipped++
	case runlog.Drifted:
		if ev.Command == tasks.Drift { // An accept or a revert counts what it has done about it.
			c.Drifted++
		}
	}
}

// stackEvent returns an event of the task about one of its child runs.
func (s *Session) stackEvent(h runlog.Header, t runlog.EventType) runlog.Event {
	ev := runstore.RunEvent(s.header, 0, t)
	ev.ID = runlog.EventID(s.file.Saves, h.RunID, t, 0)
	ev.Stack, ev.Region, ev.LogicalID, ev.ResourceType, ev.Action = h.Stack.Name, h.Stack.Region, h.Stack.Name, "stack", string(h.Command)
	ev.Account = h.Stack.Account
	ev.ChildRun = h.RunID
	ev.Result = h.Result
	return ev
}

// writeEvents writes the events that are pending in the task file, and creates the child runs that they belong to.
func (s *Session) writeEvents(ctx context.Context) error {
	byRun := map[string][]runlog.Event{}
	for _, ev := range s.file.Events {
		byRun[ev.RunID] = append(byRun[ev.RunID], ev)
	}

	err := parallel.Each(s.file.StackRuns, func(child stackRun) error {
		h := s.headerOf(child.Stack)
		if len(byRun[h.RunID]) == 0 {
			return nil
		}
		if _, err := s.Planner.Runs.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
			return fmt.Errorf("creating the run of stack %s: %w", h.Stack.Name, err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	return parallel.Each(slices.Sorted(maps.Keys(byRun)), func(id string) error {
		s.runner.Events.Write(ctx, byRun[id]...)
		return nil
	})
}

// closeStackRuns closes the child runs with the result of the task, and adds their counts to the task's.
func (s *Session) closeStackRuns(ctx context.Context) error {
	now := s.Clock.Now().UTC()
	counts, err := parallel.Map(s.file.StackRuns, func(child stackRun) (runlog.Counts, error) {
		h, err := s.Planner.Runs.Header(ctx, s.headerOf(child.Stack).RunID)
		if errors.Is(err, runlog.ErrNotFound) {
			return runlog.Counts{}, nil // The save that would have created the run was abandoned.
		}
		if err == nil && h.Status != runlog.StatusClosed {
			err = s.closeStackRun(ctx, child, h, now)
		}
		return child.Counts, err
	})
	if err != nil {
		return err
	}

	sum := &s.header.Counts
	for _, c := range counts {
		sum.Updated += c.Updated
		sum.Failed += c.Failed
		sum.Skipped += c.Skipped
		sum.Drifted += c.Drifted
	}
	return nil
}

// closeStackRun closes one child run, whose header is h. It does not change the session.
func (s *Session) closeStackRun(ctx context.Context, child stackRun, h runlog.Header, now time.Time) error {
	h.Status = runlog.StatusClosed
	h.Result = s.file.Result
	h.Counts = child.Counts
	h.FinishedAt = now
	h.Diagnostics = slices.DeleteFunc(slices.Clone(s.file.Diagnostics), func(d diag.Diagnostic) bool { return d.Stack != "" && d.Stack != h.Stack.Name })
	if h.Result == runlog.ResultPartial && len(h.Diagnostics)+child.Counts.Skipped == 0 {
		h.Result = runlog.ResultSucceeded // The skipped work belongs to another stack.
	}

	if err := s.Planner.Runs.Append(ctx, runstore.TerminalEvent(h)); err != nil {
		return fmt.Errorf("reporting the end of run %s: %w", h.RunID, err)
	}
	finished := s.stackEvent(h, runlog.StackFinished)
	finished.Time = now
	s.runner.Events.Write(ctx, finished)
	if child.Changed || child.Counts.Updated > 0 {
		s.runner.Events.Export(ctx, h, runstore.TerminalEvent(h))
	}

	_, err := s.Planner.Runs.UpdateHeader(ctx, h)
	if errors.Is(err, runlog.ErrConflict) {
		// A recovery and the turn that it replaces can close the run at once. Both take the result from the task file.
		if stored, readErr := s.Planner.Runs.UncachedHeader(ctx, h.RunID); readErr == nil && stored.Status == runlog.StatusClosed {
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("closing run %s: %w", h.RunID, err)
	}
	return nil
}
