package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Nested has the functions that a StackTurn needs for the runs of nested stacks.
type Nested struct {
	// Execute advances an operation on a nested stack. It only reads and writes stores, and never waits for the nested stack.
	Execute func(ctx context.Context, h runlog.Header, wave int, in runstore.OperationInput) (runlog.Op, error)
	// CheckChild checks the run of a nested stack that has not closed, like DeploymentTurn.CheckChild.
	CheckChild func(ctx context.Context, t *Turn, opID string, child runlog.Header) (lost bool, err error)
}

// followNested checks the runs of nested stacks that are in flight, and ends the operations of those that have closed. It returns items for
// the runs whose execution has not started and must be started again.
func (s *StackTurn) followNested(ctx context.Context) (again []step.Item, err error) {
	for _, id := range s.Unended() {
		op := s.Ops[id]
		if op.ChildRun == "" || op.Status.Ended() {
			continue
		}
		h, err := s.Runs.Header(ctx, op.ChildRun)
		if errors.Is(err, runlog.ErrNotFound) {
			// The turn that began the operation stopped before it created the run.
			if op, err = s.execute(ctx, op.Wave, id); err != nil {
				return nil, err
			}
			if op.Status.Ended() {
				continue
			}
			h, err = s.Runs.Header(ctx, op.ChildRun)
		}
		if err != nil {
			return nil, err
		}
		if s.Stop != nil && h.Result == "" {
			// A run checks for its own cancellation and its deployment's, but not for its parent stack's, so that one is passed on.
			if err := runstore.PutOnce(ctx, s.Objects, runstore.CancelKey(h.RunID), s.Stop); err != nil {
				return nil, err
			}
		}
		running, err := s.Runs.Running(ctx, h)
		if err != nil {
			return nil, err
		}
		if h.Status == runlog.StatusClosed && !running {
			if op, err = s.execute(ctx, op.Wave, id); err != nil {
				return nil, err
			}
			if op.Status.Ended() {
				continue
			}
		} else if !running {
			lost, err := s.Nested.CheckChild(ctx, s.Turn, id, h)
			if err != nil {
				return nil, err
			}
			if lost {
				it, err := s.itemOf(ctx, id, h)
				if err != nil {
					return nil, err
				}
				again = append(again, it)
			}
		}
		s.followed++
		op = s.Ops[id]
		op.NotBefore = s.Now().Add(time.Hour) // this function polls it, so it needs no item in a wave
		s.Ops[id] = op
	}
	return again, nil
}

// startNested begins the operations on nested stacks in a wave, and turns their items into items that start executions. The inputs of the
// wave must be stored already.
func (s *StackTurn) startNested(ctx context.Context, items []step.Item) ([]step.Item, error) {
	for i, it := range items {
		if !resourcetype.IsStack(it.Type) {
			continue
		}
		in, err := s.Waves.Operation(ctx, s.Header.RunID, s.Number, it.Op)
		if err != nil {
			return nil, err
		}
		if !in.Nested() {
			continue
		}
		op, err := s.execute(ctx, s.Number, it.Op)
		if err != nil {
			return nil, err
		}
		h, err := s.Runs.Header(ctx, op.ChildRun)
		switch {
		case op.Status.Ended() || errors.Is(err, runlog.ErrNotFound):
			s.Again(it.Op)
			items[i].Op = ""
		case err != nil:
			return nil, err
		default:
			if items[i], err = s.itemOf(ctx, it.Op, h); err != nil {
				return nil, err
			}
		}
	}
	return slices.DeleteFunc(items, func(it step.Item) bool { return it.Op == "" }), nil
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
	it.Kind = string(plan.KindStack)
	it.ChildRun = child.RunID
	it.Execution, err = s.Runs.Execution(ctx, child)
	return it, err
}

func (s *StackTurn) execute(ctx context.Context, wave int, id string) (runlog.Op, error) {
	in, err := s.Waves.Operation(ctx, s.Header.RunID, wave, id)
	if err != nil {
		return runlog.Op{}, err
	}
	op, err := s.Nested.Execute(ctx, s.Header, wave, in)
	if err != nil {
		return op, fmt.Errorf("nested stack %s: %w", in.Operation.LogicalID, err)
	}
	s.Take(op)
	return op, nil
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
