package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file ends a run that replays the rollback journal. No later rollback sees a segment that has left the journal. So whatever belongs
// to a segment and is not an operation is reverted before the segment leaves, however the run has ended.

// FinishInterruptedReplay is finishReplay for the recovery of a rollback. The Closer must be attached, and ws must have the run's results.
func (c Closer) FinishInterruptedReplay(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	if err := c.reportUnrestored(ctx, h, file, ops, ws); err != nil {
		return err
	}
	if h.LockLost { // A later run may have changed the stack, so only the journal and its reuses are brought up to date.
		_, err := c.popReverted(ctx, h, file, ops, ws)
		return err
	}

	var req request.Request
	if err := runstore.Get(ctx, c.Objects, runstore.RequestKey(h.RunID), &req); err != nil {
		return err
	}
	_, err := c.finishReplay(ctx, h, req, file, ops, ws, runlog.ResultFailed)
	return err
}

// finishReplay removes the reverted operations from the rollback journal. If they were those of the stack's first deploy and the stack is
// now empty, it deletes the state too.
func (c Closer) finishReplay(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, ws *workingstate.State, result runlog.Result) (runlog.Result, error) {
	// A run that is cancelled or killed after its last operation has reverted everything too.
	revertedAll := result == runlog.ResultSucceeded ||
		!slices.ContainsFunc(file.Plan.Operations, func(op plan.Operation) bool { return ops[op.ID].Status != runlog.OpSucceeded })
	reversible := len(file.Plan.Irreversible) == 0
	if !reversible && result == runlog.ResultSucceeded {
		result = runlog.ResultPartial
	}
	if revertedAll && reversible {
		if err := c.completeReplay(ctx, h, req, file, ws); err != nil {
			return result, err
		}
	}

	left, err := c.popReverted(ctx, h, file, ops, ws)
	if err != nil || left > 0 || !file.Replay.Initial || ws.HasResources() {
		return result, err
	}

	switch {
	case nested.RevertsSeveral(req): // The parent lists the stack until its own delete, which destroys what is left.
		return result, nil
	case req.Stacks[0].Passed != nil:
		err = c.finishRevertedCreate(ctx, h, ws)
	case ws.Empty() && !ws.Group.HasLeftovers():
		err = c.deleteStackFiles(ctx, h, ws)
	default:
		return result, nil
	}
	if err != nil {
		return result, err
	}
	c.indexExports(ctx, h, req, nil)
	return result, nil
}

// completeReplay restores what a rollback's plan has no operation for.
func (c Closer) completeReplay(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ws *workingstate.State) error {
	if err := c.completeRollback(ctx, h, file, file.Reverted, ws, file.RevertedRuns(h.RunID)...); err != nil {
		return err
	}
	if err := c.restorePublished(ctx, h, req, file, ws); err != nil {
		return err
	}
	if err := c.restoreTemplate(ctx, h, file, ws); err != nil {
		return err
	}
	return c.restoreIgnoredTags(ctx, h, req, file, ws)
}

// popReverted removes the segments whose operations are reverted from the journal, and returns how many are left.
func (c Closer) popReverted(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) (int, error) {
	if ws.Sidecar.Extensions.Reuses != "" {
		if err := c.revertLeavingReuses(ctx, h, file, ops, ws); err != nil {
			return 0, err
		}
	}

	left, err := c.Journal.Pop(ctx, c.Files, ws, file.Replay, ops)
	h.SidecarETag = ws.SidecarETag
	h.Footprint.LeavesJournal = h.Provenance != nil && left > 0
	return left, err
}

// revertLeavingReuses reverts the reuses of the segments that are about to leave the journal of an incomplete rollback.
func (c Closer) revertLeavingReuses(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	leaving, err := workingstate.LeavingRuns(ctx, c.Files.Files, file.Replay, ops)
	if err != nil {
		return err
	}
	if err := c.completeRollback(ctx, h, file, ws.ReusesOf(leaving, file.Reverted), ws); err != nil {
		return err
	}

	// The sidecar is written before the state. It forgets the reuses in a second save, so that a repeat after a crash still finds them.
	if !ws.DropReusesOf(leaving...) {
		return nil
	}
	return c.saveInterim(ctx, h, file, ws)
}
