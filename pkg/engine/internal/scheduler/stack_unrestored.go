package scheduler

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A property that a revert has not restored still has the failed deploy's value, which may refer to a resource of that deploy. This file
// makes such a resource an orphan, in whichever stack below the outermost one it is. A later deploy that declares it adopts it.

// leftValue is the value of a property that a revert has not restored. owner is the logical ID of its resource.
type leftValue struct {
	owner, property string
	value           any
}

// keepForUnrestored ends a delete of a rollback without a request if an unrestored property refers to its resource, and reports whether it
// did. current may be nil. The run of a nested stack decides for its own resources.
func (s *StackTurn) keepForUnrestored(ctx context.Context, planned plan.Operation, current *state.Resource) (bool, error) {
	inRollback := planned.Phase == plan.PhaseRollback || nested.DestroysInRollback(s.Request)
	if !inRollback || planned.Action != plan.ActionDelete || current == nil || resourcetype.IsStack(planned.Type) {
		return false, nil
	}

	values, err := s.leftValues(ctx)
	if err != nil || len(values) == 0 {
		return false, err
	}
	if nested.DestroysInRollback(s.Request) {
		s.File.AddRetainedAsOrphans(s.Ops, s.working)
	}

	for _, left := range values {
		if refersTo(left.value, current, s.working.Record.Orphans) {
			return true, s.keep(ctx, planned, current, current.ResourceType+" "+current.PhysicalID+" stays in AWS as an orphan, because the rollback "+
				"has not restored "+left.property+" of "+left.owner+", which needs it")
		}
	}
	return false, nil
}

// refersTo reports whether a value names a resource, either itself or through orphans.
func refersTo(value any, r *state.Resource, orphans []state.Orphan) bool {
	values := []any{value}
	orphans = slices.Clone(orphans)
	for {
		i := slices.IndexFunc(orphans, func(o state.Orphan) bool { return physical.Mentions(values, physical.Names(o.Resource)) })
		if i < 0 {
			return physical.Mentions(values, physical.Names(r))
		}
		values = append(values, orphans[i].Resource.Properties)
		orphans = slices.Delete(orphans, i, i+1)
	}
}

// leftValues returns what the reverts of the outermost stack and its nested stacks have left so far.
func (s *StackTurn) leftValues(ctx context.Context) ([]leftValue, error) {
	if s.unrestored == nil {
		s.unrestored = map[string][]leftValue{}
		for h := s.Header; h.IsNested() && h.Parent != ""; {
			var err error
			if h, err = s.Runs.Header(ctx, h.Parent); err != nil {
				return nil, err
			}
			outer, err := s.unrestoredIn(ctx, h.RunID)
			if err != nil {
				return nil, err
			}
			s.unrestoredAbove = append(s.unrestoredAbove, outer...)
		}
	}

	values, err := s.unrestoredBy(ctx, s.Header.RunID, s.Ops)
	return append(values, s.unrestoredAbove...), err
}

// unrestoredIn is unrestoredBy for another run. It reads that run once in a turn.
func (s *StackTurn) unrestoredIn(ctx context.Context, runID string) ([]leftValue, error) {
	if values, known := s.unrestored[runID]; known {
		return values, nil
	}

	ops, err := s.Runs.Operations(ctx, runID)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return nil, err
	}
	values, err := s.unrestoredBy(ctx, runID, ops)
	if err != nil {
		return nil, err
	}

	s.unrestored[runID] = values
	return values, nil
}

// unrestoredBy returns the values that the operations of a run have left, and those of its nested stacks whose runs have ended.
func (s *StackTurn) unrestoredBy(ctx context.Context, runID string, ops map[string]runlog.Op) (values []leftValue, err error) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		var found []leftValue
		switch op := ops[id]; {
		case op.ChildRun != "" && (op.Status == runlog.OpFailed || workingstate.LeftUnrestored(op)): // A nested stack that fails rolls itself back.
			found, err = s.unrestoredIn(ctx, op.ChildRun)
		case workingstate.LeftUnrestored(op):
			found, err = s.revertedValues(ctx, runID, op)
		}
		if err != nil {
			return nil, err
		}
		values = append(values, found...)
	}
	return values, nil
}

// revertedValues returns the values that the failed deploy has given the properties which a revert has not restored.
func (s *StackTurn) revertedValues(ctx context.Context, runID string, op runlog.Op) (values []leftValue, _ error) {
	before := runstore.Resource(op.Before)
	if before == nil {
		return nil, nil
	}
	in, err := s.Waves.Operation(ctx, runID, op.Wave, op.OpID)
	if err != nil && !runstore.IsAbsent(err) && !errors.Is(err, runstore.ErrNotInWave) {
		return nil, err
	}

	for _, name := range op.NotInForce.Properties {
		values = append(values, leftValue{op.LogicalID, name, []any{before.ResolvedProperties()[name], in.Attempted[name]}})
	}
	return values, nil
}
