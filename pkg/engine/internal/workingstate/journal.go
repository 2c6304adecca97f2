package workingstate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Journal writes what a failed or interrupted run has done to its stack's rollback journal, and plans the rollback from it. The journal has
// one segment for each such run. It is in cdkd's format, so that each tool can roll back the other's runs
// (docs/maintainers/state-format.md#rollback-journal).
type Journal struct {
	States stackstate.Bucket
	Runs   runstore.Runs
	Clock  clock.Clock
	Live   LiveReader
	Waves  runstore.WaveReader
}

// Append adds a run's segment to the stack's rollback journal. It is idempotent. If the run already has a segment that one is kept, because
// it says what the run had done when it failed.
func (j Journal) Append(ctx context.Context, files stackstate.Writer, seg state.Segment) error {
	return writeSegment(ctx, files, seg, false)
}

// Replace is like Append, but replaces the segment that the run already has.
func (j Journal) Replace(ctx context.Context, files stackstate.Writer, seg state.Segment) error {
	return writeSegment(ctx, files, seg, true)
}

// writeSegment returns runlog.ErrFenced if another process has taken the writer's run over. A later run may then have removed the segment, and
// writing it again would offer to roll back changes that are long settled.
func writeSegment(ctx context.Context, files stackstate.Writer, seg state.Segment, replace bool) error {
	journal, etag, err := files.LoadJournal(ctx)
	if state.IsNotFound(err) {
		journal = &state.Journal{StackName: files.Name, Region: files.Region}
	} else if err != nil {
		return err
	}
	sameRun := func(old state.Segment) bool { return old.RunID == seg.RunID }
	if !replace && slices.ContainsFunc(journal.Segments, sameRun) {
		return nil
	}
	if _, err := files.CheckFence(ctx); err != nil {
		return err
	}
	journal.Segments = append(slices.DeleteFunc(journal.Segments, sameRun), seg)
	_, err = files.ReplaceJournal(ctx, journal, etag)
	return err
}

// Segment converts a run's operations to cdkd's format: those that succeeded or are unfinished, in the order in which they ended, and those
// that failed. After a complete rollback, an unfinished one counts as failed.
//
// A change of policies alone becomes an update that changes no property. The cleanup of old resources, and the operations that had nothing to
// change, are left out.
func (j Journal) Segment(ctx context.Context, h runlog.Header, of plan.Plan, initial bool, ops map[string]runlog.Op, reason string) (state.Segment, error) {
	seg := state.Segment{
		RunID: h.RunID, Timestamp: j.Clock.Now().UnixMilli(), Reason: reason, InitialDeploy: initial,
		Operations: []state.CompletedOperation{},
	}
	reverted := reason == state.ReasonRollbackClean

	var ended []runlog.Op
	byID := map[string]plan.Operation{}
	for _, planned := range of.Operations {
		byID[planned.ID] = planned
		op, ok := ops[planned.ID]
		// After a rollback, the segment needs its failure, because only then does it replace the one that the rollback began with.
		needless := op.OnlyReverts || (runstore.Stopped(op) && op.NoEffect)
		if needless && !(reverted && op.Status == runlog.OpFailed) {
			continue
		}
		if ok && !runstore.Unchanged(op) && !op.Role().Old {
			ended = append(ended, op)
		}
	}
	slices.SortFunc(ended, endedBefore)
	for _, op := range ended {
		if err := runstore.CheckEntries(op); err != nil {
			return seg, err
		}

		before := runstore.Resource(op.Before)
		if before != nil && byID[op.OpID].Failing {
			unfinished.Mark(before, provider.Unfinished{}) // No rollback returns to it.
		}
		switch {
		case op.Status == runlog.OpSucceeded, op.Unfinished && !reverted, runstore.NestedUnfinished(op): // a nested stack's own journal has its progress
			seg.Operations = append(seg.Operations, completed(op, before, byID[op.OpID]))
		case op.Status == runlog.OpFailed, runstore.NotRepeated(op) && op.Stage == retry.StageDeleted:
			failed, err := j.failed(ctx, h, op, before)
			if err != nil {
				return seg, err
			}
			seg.FailedOperations = append(seg.FailedOperations, failed)
			if op.Stage == retry.StageDeleted && before != nil {
				seg.Operations = append(seg.Operations, state.CompletedOperation{
					LogicalID: op.LogicalID, ChangeType: state.ChangeDelete, ResourceType: before.ResourceType, PreviousState: before, DeletedFirst: true,
				})
			}
		}
	}
	return seg, nil
}

func completed(op runlog.Op, before *state.Resource, planned plan.Operation) state.CompletedOperation {
	done := state.CompletedOperation{
		LogicalID: op.LogicalID, ChangeType: runstore.ChangeType(op.Action), ResourceType: op.Type,
		PhysicalID: op.PhysicalID, PreviousState: before, Overwritten: op.Overwritten,
		DeletedFirst: before != nil && (op.Stage == retry.StageDeleted || op.Role().First),
	}
	after := runstore.Resource(op.After)
	if before == nil && done.ChangeType == state.ChangeUpdate {
		done.ChangeType = state.ChangeCreate
	}
	switch {
	case after != nil:
		done.ProvisionedBy = after.ProvisionedBy
		done.Properties = after.Properties
	case before != nil:
		done.ProvisionedBy = before.ProvisionedBy
	}

	if op.Action == plan.ActionReplace && before != nil && after != nil && !done.DeletedFirst && !physical.SameID(before, after) {
		done.KeepsOld(planned.Retain)
	}
	return done
}

// failed describes a failed operation. The attempted properties come from the input of its wave. There are none if they could not be
// resolved, or if an update had no effect.
func (j Journal) failed(ctx context.Context, h runlog.Header, op runlog.Op, before *state.Resource) (state.FailedOperation, error) {
	failed := state.FailedOperation{LogicalID: op.LogicalID, ChangeType: runstore.ChangeType(op.Action), ResourceType: op.Type}
	if before != nil {
		failed.PreviousState = before
		failed.Overwritten = op.Overwritten
		failed.PhysicalID = before.PhysicalID
		failed.ProvisionedBy = before.ProvisionedBy
	}
	if op.Error != nil && op.Error.Code == runstore.CodeUnresolvable || (op.NoEffect || op.OnlyReverts) && op.Action == plan.ActionUpdate {
		return failed, nil
	}
	input, err := j.Waves.Operation(ctx, h.RunID, op.Wave, op.OpID)
	switch {
	case errors.Is(err, runstore.ErrNotInWave) || runstore.IsAbsent(err):
	case err != nil:
		return failed, err
	default:
		failed.AttemptedProperties = input.Recordable()
		if failed.AttemptedProperties == nil && failed.ChangeType != state.ChangeDelete {
			failed.AttemptedProperties = map[string]any{}
		}
	}
	return failed, nil
}

// AppendInterrupted adds the segment of an interrupted deploy. It lists only the completed operations, and is not written if there are
// none, unless the deploy has reused a resource.
func (j Journal) AppendInterrupted(ctx context.Context, files stackstate.Writer, ws *State, of plan.Plan, initial bool, ops map[string]runlog.Op) error {
	seg, err := j.Segment(ctx, files.Run, of, initial, ops, state.ReasonInterrupted)
	if err != nil {
		return err
	}
	seg.FailedOperations = nil
	if len(seg.Operations) == 0 && ws.reuses()[seriesOf(seg.RunID)] == nil {
		return nil
	}
	return j.Append(ctx, files, ws.InSeries(seg))
}

// Pop removes the segments that have been rolled back completely from the journal, and returns how many are left. It is idempotent, and
// keeps a segment that another process has added in the meantime. If only obsolete segments remain, it deletes the journal.
func (j Journal) Pop(ctx context.Context, files stackstate.Writer, ws *State, r *plan.Replay, ops map[string]runlog.Op) (int, error) {
	for range 5 {
		journal, etag, err := files.LoadJournal(ctx)
		if state.IsNotFound(err) {
			return 0, nil
		}
		if err != nil {
			return 0, err
		}
		n := len(journal.Segments)
		done := revertedSegments(journal, r, ops)
		journal.Segments = slices.DeleteFunc(journal.Segments, func(seg state.Segment) bool { return slices.Contains(done, plan.IDOf(seg)) })
		if !slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool { return !ws.Obsolete(seg) }) {
			// This write also proves that ws is current. To a delayed process, the segments of later runs would look obsolete.
			if err := ws.BeginSeries(ctx, files); err != nil {
				return 0, err
			}
			journal.Segments = nil
		}
		if len(journal.Segments) == n {
			return n, nil
		}
		_, err = files.ReplaceJournal(ctx, journal, etag)
		if err == nil || !errors.Is(err, state.ErrModified) {
			return len(journal.Segments), err
		}
	}
	return 0, fmt.Errorf("taking replayed segments out of the rollback journal of stack %s: %w", files.Name, state.ErrModified)
}

// LeavingRuns returns the runs whose segments Pop would remove.
func LeavingRuns(ctx context.Context, files stackstate.Files, r *plan.Replay, ops map[string]runlog.Op) ([]string, error) {
	journal, _, err := files.LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return collections.Map(revertedSegments(journal, r, ops), func(id plan.SegmentID) string { return id.RunID }), nil
}

// revertedSegments returns the segments that may leave the journal. They leave newest first, because the next rollback takes its target
// from the oldest one.
func revertedSegments(journal *state.Journal, r *plan.Replay, ops map[string]runlog.Op) []plan.SegmentID {
	kept := 0
	for _, entry := range r.Entries {
		if slices.ContainsFunc(entry.Operations, func(id string) bool { return ops[id].Status != runlog.OpSucceeded }) {
			kept = max(kept, entry.Segment+1)
		}
	}

	// Only a complete rollback restores the outputs of a nested stack, so the next one needs the first segment that has them.
	for _, seg := range journal.Segments {
		if at := slices.Index(r.Segments, plan.IDOf(seg)); kept > 0 && at >= 0 && seg.PreviousOutputs != nil {
			return r.Segments[max(kept, at+1):]
		}
	}
	return r.Segments[kept:]
}
