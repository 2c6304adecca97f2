package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Nested is what the runs of nested stacks need besides what every turn has.
type Nested struct {
	// CarryOut moves an operation on a nested stack on. It never waits: what it calls are stores.
	CarryOut func(ctx context.Context, h runlog.Header, wave int, in runstore.OperationInput) (runlog.Op, error)
	// Nurse looks after the run of a nested stack that has not closed. It reports whether its execution must be started again.
	Nurse func(ctx context.Context, t *Turn, opID string, child runlog.Header) (lost bool, err error)
}

// followNested looks at the runs of nested stacks that are in flight, and ends the operations of those that have closed. It returns
// those whose execution is to be started: that was not seen to happen.
func (s *StackTurn) followNested(ctx context.Context) (again []step.Item, err error) {
	for _, id := range s.Unended() {
		op := s.Ops[id]
		if op.ChildRun == "" || op.Status.Ended() {
			continue
		}
		h, err := s.Runs.Header(ctx, op.ChildRun)
		if errors.Is(err, runlog.ErrNotFound) {
			// Whoever began the operation has not come as far as making its run.
			if op, err = s.carryOut(ctx, op.Wave, id); err != nil || op.Status.Ended() {
				return nil, err
			}
			h, err = s.Runs.Header(ctx, op.ChildRun)
		}
		if err != nil {
			return nil, err
		}
		if s.Stop != nil && h.Result == "" {
			// A run looks for its own cancellation and its deployment's, and not for that of the run around it.
			if err := runstore.PutOnce(ctx, s.Objects, runstore.CancelKey(h.RunID), s.Stop); err != nil {
				return nil, err
			}
		}
		running, err := s.Runs.Running(ctx, h)
		if err != nil {
			return nil, err
		}
		if h.Status == runlog.StatusClosed && !running {
			if op, err = s.carryOut(ctx, op.Wave, id); err != nil {
				return nil, err
			}
			if op.Status.Ended() {
				continue
			}
		} else if !running {
			lost, err := s.Nested.Nurse(ctx, s.Turn, id, h)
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
		op.NotBefore = s.Now().Add(time.Hour) // it is followed here, not by an item
		s.Ops[id] = op
	}
	return again, nil
}

// startNested begins the operations on nested stacks among the items of a wave, whose inputs are stored, and has their executions
// started.
func (s *StackTurn) startNested(ctx context.Context, items []step.Item) ([]step.Item, error) {
	for i, it := range items {
		if it.Type != nested.Type {
			continue
		}
		in, err := s.Waves.Operation(ctx, s.Header.RunID, s.Number, it.Op)
		if err != nil {
			return nil, err
		}
		if !in.Nested() {
			continue
		}
		op, err := s.carryOut(ctx, s.Number, it.Op)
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

// finishes reports whether an operation has done what an update of a nested stack, which still stands, has held back.
func (s *StackTurn) finishes(planned plan.Operation) bool {
	r := s.ledger.Record.Resources[planned.LogicalID]
	return nested.Finishes(planned) && r != nil && r.ResourceType == planned.Type && r.PhysicalID == planned.PhysicalID
}

// idle reports whether an operation is there to finish a nested stack of which nothing is left to do.
func (s *StackTurn) idle(ctx context.Context, planned plan.Operation) (bool, error) {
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
	more, err := planner.Unfinished(ctx, s.Runs, s.Objects, forward.ChildRun)
	return !more, err
}

// itemOf has the execution of a nested stack's run started.
func (s *StackTurn) itemOf(ctx context.Context, id string, child runlog.Header) (it step.Item, err error) {
	it = ItemOf(s.byID[id])
	it.Kind, it.ChildRun = string(plan.KindStack), child.RunID
	it.Execution, err = s.Runs.Execution(ctx, child)
	return it, err
}

func (s *StackTurn) carryOut(ctx context.Context, wave int, id string) (runlog.Op, error) {
	in, err := s.Waves.Operation(ctx, s.Header.RunID, wave, id)
	if err != nil {
		return runlog.Op{}, err
	}
	op, err := s.Nested.CarryOut(ctx, s.Header, wave, in)
	if err != nil {
		return op, fmt.Errorf("nested stack %s: %w", in.Operation.LogicalID, err)
	}
	s.Take(op)
	return op, nil
}

// waitForNested is a decision to wait while runs of nested stacks are in flight, which may end at any time.
func (s *StackTurn) waitForNested(due time.Duration) step.Step {
	answer := s.WaitForStacks()
	if due < time.Duration(answer.Seconds)*time.Second {
		s.Decision.Idle = s.Last.Idle
		return s.WaitFor(due)
	}
	return answer
}
