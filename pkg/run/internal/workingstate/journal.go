// Package journal writes what a run has done into the rollback journal of its stack, and plans how that is undone: in cdkd's
// terms, because each tool takes back what the other one has noted (docs/state-format.md#rollback-journal).
package workingstate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Journal is the rollback journal of stacks.
type Journal struct {
	States stackstate.Bucket
	Clock  clock.Clock
	Live   LiveReader
	Waves  runstore.WaveReader
}

// Append adds this run's segment to the stack's rollback journal (docs/state-format.md#rollback-journal), once: the
// first one says what the run had done when it failed.
func (j Journal) Append(ctx context.Context, h runlog.Header, seg state.Segment) error {
	journal, _, err := j.States.Of(h.State()).LoadJournal(ctx)
	if err != nil && !state.IsNotFound(err) {
		return err
	}
	if journal != nil {
		for _, old := range journal.Segments {
			if old.RunID == h.RunID {
				return nil
			}
		}
	}
	return j.States.Of(h.State()).AppendSegment(ctx, seg)
}

// Segment tells in cdkd's terms what a run has done: what succeeded in the order in which it ended, and what failed.
// A change of policies alone is an update to it that changes no property; an old half that was cleaned up, and what turned
// out to need no change, are no changes.
func (j Journal) Segment(ctx context.Context, h runlog.Header, of plan.Plan, initial bool, ops map[string]runlog.Op, reason string) (state.Segment, error) {
	seg := state.Segment{
		RunID: h.RunID, Timestamp: j.Clock.Now().UnixMilli(), Reason: reason, InitialDeploy: initial,
		Operations: []state.CompletedOperation{},
	}
	var ended []runlog.Op
	for _, planned := range of.Operations {
		op, ok := ops[planned.ID]
		if ok && op.Reason != ReasonUnchanged && !plan.RoleOf(op.OpID).Old {
			ended = append(ended, op)
		}
	}
	slices.SortFunc(ended, EndedBefore)
	for _, op := range ended {
		before, err := DecodeResource(op.Before)
		if err != nil {
			return seg, err
		}
		switch {
		case op.Status == runlog.OpSucceeded, runstore.CodeUnfinished(op): // the journal of the nested stack says how far it has come
			done, err := completed(op, before)
			if err != nil {
				return seg, err
			}
			seg.Operations = append(seg.Operations, done)
		case op.Status == runlog.OpFailed:
			lost, err := j.lost(ctx, h, op, before)
			if err != nil {
				return seg, err
			}
			seg.FailedOperations = append(seg.FailedOperations, lost)
		}
	}
	return seg, nil
}

func completed(op runlog.Op, before *state.Resource) (state.CompletedOperation, error) {
	done := state.CompletedOperation{
		LogicalID: op.LogicalID, ChangeType: runstore.ChangeType(plan.Action(op.Action)), ResourceType: op.Type,
		PhysicalID: op.PhysicalID, PreviousState: before,
	}
	after, err := DecodeResource(op.After)
	if before == nil && done.ChangeType == state.ChangeUpdate {
		done.ChangeType = state.ChangeCreate
	}
	switch {
	case err != nil:
		return done, err
	case after != nil:
		done.ProvisionedBy, done.Properties = after.ProvisionedBy, after.Properties
	case before != nil:
		done.ProvisionedBy = before.ProvisionedBy
	}
	return done, nil
}

// lost describes a failed operation. What it attempted stands in the input of its wave, unless it could not even be
// resolved.
func (j Journal) lost(ctx context.Context, h runlog.Header, op runlog.Op, before *state.Resource) (state.FailedOperation, error) {
	lost := state.FailedOperation{LogicalID: op.LogicalID, ChangeType: runstore.ChangeType(plan.Action(op.Action)), ResourceType: op.Type}
	if before != nil {
		lost.PreviousState, lost.PhysicalID, lost.ProvisionedBy = before, before.PhysicalID, before.ProvisionedBy
	}
	if op.Error != nil && op.Error.Code == runstore.CodeUnresolvable || op.NoEffect && op.Action == string(plan.ActionUpdate) {
		return lost, nil
	}
	input, err := j.Waves.Operation(ctx, h.RunID, op.Wave, op.OpID)
	switch {
	case errors.Is(err, runstore.ErrNotInWave) || runstore.IsAbsent(err):
	case err != nil:
		return lost, err
	default:
		lost.AttemptedProperties = input.Recordable()
		if lost.AttemptedProperties == nil && lost.ChangeType != state.ChangeDelete {
			lost.AttemptedProperties = map[string]any{}
		}
	}
	return lost, nil
}

// AppendInterrupted adds the segment of a deploy that was interrupted: what it has done, without what has failed.
func (j Journal) AppendInterrupted(ctx context.Context, h runlog.Header, of plan.Plan, initial bool, ops map[string]runlog.Op) error {
	seg, err := j.Segment(ctx, h, of, initial, ops, state.ReasonInterrupted)
	if err != nil {
		return err
	}
	seg.FailedOperations = nil
	if len(seg.Operations) == 0 {
		return nil
	}
	return j.Append(ctx, h, seg)
}

// Pop removes the segments of the rollback journal that have been replayed altogether, and returns how many
// are left. It may be repeated; a segment that somebody has added meanwhile stays.
func (j Journal) Pop(ctx context.Context, ref runlog.StateAddress, r *plan.Replay, ops map[string]runlog.Op) (int, error) {
	open := map[plan.SegmentID]bool{}
	for i, id := range r.Segments {
		for _, entry := range r.Entries {
			open[id] = open[id] || entry.Segment == i && slices.ContainsFunc(entry.Operations, func(op string) bool {
				return ops[op].Status != runlog.OpSucceeded
			})
		}
	}
	for range 5 {
		standing, etag, err := j.States.Of(ref).LoadJournal(ctx)
		if state.IsNotFound(err) {
			return 0, nil
		}
		if err != nil {
			return 0, err
		}
		n := len(standing.Segments)
		standing.Segments = slices.DeleteFunc(standing.Segments, func(seg state.Segment) bool {
			id := plan.IDOf(seg)
			return slices.Contains(r.Segments, id) && !open[id]
		})
		if len(standing.Segments) == n {
			return n, nil
		}
		_, err = j.States.Of(ref).ReplaceJournal(ctx, standing, etag)
		if err == nil || !errors.Is(err, state.ErrModified) {
			return len(standing.Segments), err
		}
	}
	return 0, fmt.Errorf("taking replayed segments out of the rollback journal of j %s: %w", ref.Name, state.ErrModified)
}
