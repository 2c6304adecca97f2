package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Nested has the functions that a StackTurn needs for the runs of nested stacks.
type Nested struct {
	// Execute advances an operation on a nested stack. It only reads and writes stores, and never waits for the nested stack. It is
	// called concurrently for different operations.
	Execute func(ctx context.Context, h runlog.Header, wave int, in runstore.OperationInput) (runlog.Op, error)
	// CheckChild checks the run of a nested stack that has not closed, like DeploymentTurn.CheckChild.
	CheckChild func(ctx context.Context, t *Turn, opID string, child runlog.Header) (lost bool, err error)
}

// nestedStatus is what a turn has found out about an operation on a nested stack. The functions that return one don't change the turn, so
// they may be called concurrently.
type nestedStatus struct {
	// op is the operation if it was executed, and otherwise nil. The turn has to take it.
	op *runlog.Op
	// child is the header of the nested stack's run. It is not set if the operation has ended without one.
	child runlog.Header
	// stopped is true if that run has not closed, and its execution is not running.
	stopped bool
}

// followNested checks the runs of nested stacks that are in flight, and ends the operations of those that have closed. It returns items for
// the runs whose execution has not started and must be started again.
func (s *StackTurn) followNested(ctx context.Context) (again []step.Item, err error) {
	ids := slices.DeleteFunc(s.Unended(), func(id string) bool { return s.Ops[id].ChildRun == "" || s.Ops[id].Status.Ended() })
	found, err := parallel.Map(ids, func(id string) (nestedStatus, error) { return s.pollNested(ctx, s.Ops[id]) })
	if err != nil {
		return nil, err
	}
	for i, id := range ids {
		n := found[i]
		if n.op != nil {
			s.Take(*n.op)
		}
		if s.Ops[id].Status.Ended() {
			continue
		}
		if n.stopped {
			lost, err := s.Nested.CheckChild(ctx, s.Turn, id, n.child)
			if err != nil {
				return nil, err
			}
			if lost {
				it, err := s.itemOf(ctx, id, n.child)
				if err != nil {
					return nil, err
				}
				again = append(again, it)
			}
		}
		s.followed++
		op := s.Ops[id]
		op.NotBefore = s.Now().Add(time.Hour) // this function polls it, so it needs no item in a wave
		s.Ops[id] = op
	}
	return again, nil
}

// pollNested checks the run of one nested stack, and ends its operation if the run has closed.
func (s *StackTurn) pollNested(ctx context.Context, op runlog.Op) (n nestedStatus, err error) {
	n.child, err = s.Runs.Header(ctx, op.ChildRun)
	if errors.Is(err, runlog.ErrNotFound) {
		// The turn that began the operation stopped before it created the run.
		if n.op, err = s.execute(ctx, op.Wave, op.OpID); err != nil || n.op.Status.Ended() {
			return n, err
		}
		op = *n.op
		n.child, err = s.Runs.Header(ctx, op.ChildRun)
	}
	if err != nil {
		return n, err
	}
	if s.Stop != nil && n.child.Result == "" {
		// A run checks for its own cancellation and its deployment's, but not for its parent stack's, so that one is passed on.
		stop := *s.Stop // PutOnce overwrites it with what is already stored.
		if err := runstore.PutOnce(ctx, s.Objects, runstore.CancelKey(n.child.RunID), &stop); err != nil {
			return n, err
		}
	}
	running, err := s.Runs.Running(ctx, n.child)
	switch {
	case err != nil || running:
	case n.child.Status == runlog.StatusClosed:
		n.op, err = s.execute(ctx, op.Wave, op.OpID)
	default:
		n.stopped = true
	}
	return n, err
}

// startNested begins the operations on nested stacks in a wave, and turns their items into items that start executions. The inputs of the
// wave must be stored already.
func (s *StackTurn) startNested(ctx context.Context, items []step.Item) ([]step.Item, error) {
	var stacks []*step.Item
	for i := range items {
		if resourcetype.IsStack(items[i].Type) {
			stacks = append(stacks, &items[i])
		}
	}
	begun, err := parallel.Map(stacks, func(it *step.Item) (nestedStatus, error) { return s.beginNested(ctx, it.Op) })
	if err != nil {
		return nil, err
	}
	for i, it := range stacks {
		n := begun[i]
		if n.op == nil {
			continue
		}
		s.Take(*n.op)
		if n.child.RunID == "" {
			s.Again(it.Op)
			it.Op = ""
		} else if *it, err = s.itemOf(ctx, it.Op, n.child); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(items, func(it step.Item) bool { return it.Op == "" }), nil
}

// beginNested begins one operation of the wave, unless a provisioner is to execute it. It returns a child only if there is a run to start.
func (s *StackTurn) beginNested(ctx context.Context, id string) (n nestedStatus, err error) {
	in, err := s.Waves.Operation(ctx, s.Header.RunID, s.Number, id)
	if err != nil || !in.Nested() {
		return n, err
	}
	if n.op, err = s.execute(ctx, s.Number, id); err != nil || n.op.Status.Ended() {
		return n, err
	}
	child, err := s.Runs.Header(ctx, n.op.ChildRun)
	if errors.Is(err, runlog.ErrNotFound) {
		return n, nil
	}
	n.child = child
	return n, err
}

// finishes reports whether an operation runs the deferred cleanup of an updated nested stack that is still in the state.
func (s *StackTurn) finishes(planned plan.Operation) bool {
	r := s.working.Record.Resources[planned.LogicalID]
	return nested.RunsHeldCleanup(planned) && r != nil && r.ResourceType == planned.Type && r.PhysicalID == planned.PhysicalID
}

// nothingToFinish reports whether an operation is the deferred cleanup of a nested stack that has nothing left to clean up.
func (s *StackTurn) nothingToFinish(ctx context.Context, planned plan.Operation) (bool, error) {
	if !s.finishes(planned) {
		return false, nil
	}
	forward, known := s.Ops[planned.LogicalID]
	if passed := s.Request.Stacks[0].Passed; !known && passed != nil && passed.Of != "" {
		var err error
		if forward, err = s.Runs.Op(ctx, passed.Of, planned.LogicalID); err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return false, fmt.Errorf("reading %s of run %s: %w", planned.LogicalID, passed.Of, err)
		}
	}
	if forward.ChildRun == "" {
		return true, nil
	}
	more, err := planner.HasHeldCleanup(ctx, s.Runs, s.Objects, forward.ChildRun)
	return !more, err
}

// itemOf returns the item that starts the execution of a nested stack's run.
func (s *StackTurn) itemOf(ctx context.Context, id string, child runlog.Header) (it step.Item, err error) {
	it = waveItem(s.byID[id])
	it.Kind = plan.KindStack
	it.ChildRun = child.RunID
	it.Execution, err = s.Runs.Execution(ctx, child)
	return it, err
}

func (s *StackTurn) execute(ctx context.Context, wave int, id string) (*runlog.Op, error) {
	in, err := s.Waves.Operation(ctx, s.Header.RunID, wave, id)
	if err != nil {
		return nil, err
	}
	op, err := s.Nested.Execute(ctx, s.Header, wave, in)
	if err != nil {
		return nil, fmt.Errorf("nested stack %s: %w", in.Operation.LogicalID, err)
	}
	return &op, nil
}

// waitForNested returns a wait for the runs of nested stacks, which may end at any time. If another operation is due sooner, the wait ends
// then.
func (s *StackTurn) waitForNested(due time.Duration) step.Step {
	wait := s.WaitForStacks()
	if due < time.Duration(wait.Seconds)*time.Second {
		s.Decision.Idle = s.Last.Idle
		return s.WaitFor(due)
	}
	return wait
}
