package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// finishFailure keeps what a failed deploy has left, with the journal that tells how to undo it.
func (c Closer) finishFailure(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, l *workingstate.State, rolledBack bool) error {
	reason := state.ReasonNoRollback
	if rolledBack {
		clean, err := c.undone(ctx, h, ops)
		if err != nil || !clean {
			return err
		}
		if err := c.revertOrphans(ctx, h, file, file.Orphans, l); err != nil {
			return err
		}
		reason = state.ReasonRollbackClean
	}
	seg, err := c.Journal.Segment(ctx, *h, file.Plan, file.Initial, ops, reason)
	if err != nil {
		return err
	}
	if rolledBack {
		// What was done has been undone; what failed is kept, as cdkd keeps it (docs/state-format.md#rollback-journal).
		seg.Operations = []state.CompletedOperation{}
	}
	if rolledBack && file.Initial && l.Empty() {
		// A first deploy that was undone altogether leaves nothing.
		return c.forget(ctx, h, l)
	}
	if len(seg.Operations)+len(seg.FailedOperations) == 0 {
		return nil
	}
	if !rolledBack {
		if err := c.pending().Leave(ctx, ops); err != nil {
			return err
		}
	}
	return c.States.Of(h.State()).AppendSegment(ctx, seg)
}

// revertOrphans completes a rollback. No operation adopts an orphan, so no operation of the rollback reverts that.
func (c Closer) revertOrphans(ctx context.Context, h *runlog.Header, file planner.File, fates []workingstate.OrphanDecision, l *workingstate.State) error {
	if !workingstate.RevertAdoptions(l, fates, c.Clock.Now()) {
		return nil
	}
	if err := c.Save(ctx, l, *h, file.Interim(l)); err != nil {
		return err
	}
	h.StateETag, h.SidecarETag = l.StateETag, l.SidecarETag
	return nil
}

// undone reports whether a rollback has undone everything, and warns of what it has not.
func (c Closer) undone(ctx context.Context, h *runlog.Header, ops map[string]runlog.Op) (bool, error) {
	var undo plan.Plan
	if err := runstore.Get(ctx, c.Objects, runstore.RollbackKey(h.RunID), &undo); err != nil {
		return false, err
	}
	clean := len(undo.Irreversible) == 0
	for _, planned := range undo.Operations {
		if ops[planned.ID].Status != runlog.OpSucceeded {
			clean = false
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Stack: h.Stack.Name, LogicalID: planned.LogicalID,
				Summary: "the rollback could not revert the change of " + planned.LogicalID,
			})
		}
	}
	return clean, nil
}

// finishCancelled leaves the journal of a deploy that was cancelled: what it has done can be undone by a rollback,
// and is gone on with by the next deploy (docs/state-format.md#rollback-journal). A rollback that was cut short keeps the
// journal that it began with.
func (c Closer) finishCancelled(ctx context.Context, h runlog.Header, file planner.File, ops map[string]runlog.Op) error {
	if plan.Phase(h.Phase) == plan.PhaseRollback {
		return nil
	}
	if err := c.pending().Leave(ctx, ops); err != nil {
		return err
	}
	return c.Journal.AppendInterrupted(ctx, h, file.Plan, file.Initial, ops)
}
