package scheduler

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// finishFailure writes the rollback journal of a failed deploy. If a rollback has reverted the stack's first deploy completely, it deletes
// the stack's files instead.
func (c Closer) finishFailure(
	ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, ws *workingstate.State, rolledBack bool,
) error {
	reason := state.ReasonNoRollback
	if rolledBack {
		clean, err := c.rollbackComplete(ctx, h, ops)
		if err != nil {
			return err
		}
		if !clean { // A nested stack whose revert has not begun has no journal yet.
			return c.pending().Write(ctx, ops)
		}
		if len(unfinishedStacks(ops)) > 0 {
			// A nested stack may still have an imported value, and only the run's segment leads a later rollback to that stack's journal.
			return c.completeRollback(ctx, h, file, file.Orphans, ws)
		}
		h.Rollback = cmp.Or(h.Rollback, runlog.RollbackComplete) // addNested has set it if a nested stack's rollback is incomplete.
		if err := c.completeRollback(ctx, h, file, file.Orphans, ws, h.RunID); err != nil {
			return err
		}
		if nested.Creates(req) && !ws.HasResources() {
			return c.finishRevertedCreate(ctx, h, ws)
		}
		if h.Rollback == runlog.RollbackComplete {
			if err := c.restoreTemplate(ctx, h, file, ws); err != nil {
				return err
			}
		}
		reason = state.ReasonRollbackClean
	}
	seg, err := c.Journal.Segment(ctx, *h, file.Plan, file.Initial, ops, reason)
	if err != nil {
		return err
	}
	if rolledBack {
		// The completed operations were reverted. The failed ones stay in the journal, as in cdkd (docs/maintainers/state-format.md#rollback-journal).
		seg.Operations = []state.CompletedOperation{}
	}
	if rolledBack && file.Initial && ws.Empty() && !ws.Group.HasLeftovers() {
		// A first deploy that was rolled back completely leaves no files.
		return c.deleteStackFiles(ctx, h, ws)
	}
	if len(seg.Operations)+len(seg.FailedOperations) == 0 {
		return nil
	}
	if len(seg.Operations) == 0 && ws.Persisted == nil && h.Stack.Name != state.OutermostStack(h.Stack.Name) {
		return nil // The parent's state does not list a nested stack without state, so no later run would delete this journal.
	}
	if !rolledBack {
		if err := c.pending().Write(ctx, ops); err != nil {
			return err
		}
	}
	return c.Journal.Replace(ctx, c.Files, ws.InSeries(seg))
}

// completeRollback reverts the adoption of orphans, and the new imports of the reverted runs. Neither is an operation, so the rollback's
// plan has no operation for them.
func (c Closer) completeRollback(ctx context.Context, h *runlog.Header, file planner.File, decisions []workingstate.OrphanDecision, ws *workingstate.State, reverted ...string) error {
	imported := ws.RevertImports(reverted...)
	reused := ws.DropReusesOf(reverted...)
	if !workingstate.RevertAdoptions(ws, decisions, c.Clock.Now()) && !imported && !reused {
		return nil
	}
	return c.saveInterim(ctx, h, file, ws)
}

// saveInterim saves the state of a run that has not deployed its template.
func (c Closer) saveInterim(ctx context.Context, h *runlog.Header, file planner.File, ws *workingstate.State) error {
	return c.saveGeneration(ctx, h, ws, file.Interim(ws))
}

// saveGeneration saves the state with gen as its description, and notes the new versions in h.
func (c Closer) saveGeneration(ctx context.Context, h *runlog.Header, ws *workingstate.State, gen state.Generation) error {
	if err := c.Save(ctx, ws, *h, gen); err != nil {
		return err
	}
	h.StateETag = ws.StateETag
	h.SidecarETag = ws.SidecarETag
	return nil
}

// rollbackComplete reports whether a rollback has reverted every change. It adds a warning for each of its operations that did not succeed.
func (c Closer) rollbackComplete(ctx context.Context, h *runlog.Header, ops map[string]runlog.Op) (bool, error) {
	var undo plan.Plan
	if err := runstore.Get(ctx, c.Objects, runstore.RollbackKey(h.RunID), &undo); err != nil {
		return false, err
	}
	clean := len(undo.Irreversible) == 0
	for _, planned := range undo.Operations {
		op := ops[planned.ID]
		clean = clean && op.Status == runlog.OpSucceeded
		if op.Status != runlog.OpSucceeded && op.Code != codes.UnfinishedUsesIt { // ReportUnfinished has the warning for those.
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Code: "rollback_incomplete", Stack: h.Stack.Name, LogicalID: planned.LogicalID,
				Summary: "the rollback could not revert the change of " + planned.LogicalID,
			})
		}
	}
	return clean, nil
}

// finishCancelled writes the rollback journal of a cancelled deploy, so that `slipway rollback` can revert its changes or the next deploy
// can continue from them (docs/maintainers/state-format.md#rollback-journal). A deploy that was cancelled during its rollback keeps the journal that it
// wrote when the rollback began.
func (c Closer) finishCancelled(ctx context.Context, h runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	if err := c.pending().Write(ctx, ops); err != nil || h.Phase == plan.PhaseRollback {
		return err
	}
	return c.Journal.AppendInterrupted(ctx, c.Files, ws, file.Plan, file.Initial, ops)
}
