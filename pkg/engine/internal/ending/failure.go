package ending

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// journalFailure writes the rollback journal of a deploy that has failed, and was not rolled back.
func (c *closing) journalFailure(ctx context.Context) error {
	seg, err := c.segment(ctx, state.ReasonNoRollback)
	if err != nil || !c.isWorthKeeping(seg) {
		return err
	}

	if err := c.pending().Write(ctx, c.ops); err != nil {
		return err
	}
	return c.Journal.Replace(ctx, c.Files, c.ws.InSeries(seg))
}

// finishRolledBack ends a deploy whose automatic rollback has no work left. The run's segment stays in the journal as it is, unless the
// rollback has reverted everything. If that was the stack's first deploy, the stack's files are deleted.
func (c *closing) finishRolledBack(ctx context.Context) error {
	h := c.header
	clean, err := c.rollbackComplete(ctx)
	if err != nil {
		return err
	}
	if !clean { // A nested stack whose revert has not begun has no journal yet.
		return c.pending().Write(ctx, c.ops)
	}
	if len(workingstate.UnfinishedStacks(c.ops)) > 0 {
		// A nested stack may still have an imported value, and only the run's segment leads a later rollback to that stack's journal.
		return c.completeRollback(ctx, c.file.Orphans)
	}

	h.Rollback = cmp.Or(h.Rollback, runlog.RollbackComplete) // addNested has set it if a nested stack's rollback is incomplete.
	if err := c.completeRollback(ctx, c.file.Orphans, h.RunID); err != nil {
		return err
	}
	if nested.Creates(c.req) && !c.ws.HasResources() {
		return c.finishRevertedCreate(ctx)
	}
	if h.Rollback == runlog.RollbackComplete {
		if err := c.restoreTemplate(ctx); err != nil {
			return err
		}
	}
	if c.file.Initial && c.leavesNothing() {
		return c.deleteStackFiles(ctx)
	}

	// The completed operations were reverted. The failed ones stay in the journal, as in cdkd (docs/maintainers/state-format.md#rollback-journal).
	seg, err := c.segment(ctx, state.ReasonRollbackClean)
	seg.Operations = []state.CompletedOperation{}
	if err != nil || !c.isWorthKeeping(seg) {
		return err
	}
	return c.Journal.Replace(ctx, c.Files, c.ws.InSeries(seg))
}

// leavesNothing reports whether the stack has nothing that its files would have to list.
func (c *closing) leavesNothing() bool { return c.ws.Empty() && !c.ws.Group.HasLeftovers() }

// segment returns the run's segment of the rollback journal.
func (c *closing) segment(ctx context.Context, reason string) (state.Segment, error) {
	return c.Journal.Segment(ctx, *c.header, c.file.Plan, c.file.Initial, c.ops, reason)
}

// isWorthKeeping reports whether a segment belongs in the journal. A parent does not list a nested stack without state, so no later run would
// delete a journal that has only the failures of such a stack.
func (c *closing) isWorthKeeping(seg state.Segment) bool {
	unlisted := c.ws.Persisted == nil && c.header.IsNested()
	return len(seg.Operations) > 0 || (len(seg.FailedOperations) > 0 && !unlisted)
}

// completeRollback reverts the adoption of orphans, and the new imports of the reverted runs. Neither is an operation, so the rollback's
// plan has no operation for them.
func (c *closing) completeRollback(ctx context.Context, decisions []workingstate.OrphanDecision, reverted ...string) error {
	imported := c.ws.RevertImports(reverted...)
	reused := c.ws.DropReusesOf(reverted...)
	if !workingstate.RevertAdoptions(c.ws, decisions, c.Clock.Now()) && !imported && !reused {
		return nil
	}
	return c.saveInterim(ctx)
}

// saveInterim saves the state of a run that has not deployed its template.
func (c *closing) saveInterim(ctx context.Context) error {
	return c.saveGeneration(ctx, c.file.Interim(c.ws))
}

// saveGeneration saves the state with gen as its description, and notes the new versions.
func (c *closing) saveGeneration(ctx context.Context, gen state.Generation) error {
	if err := c.Save(ctx, c.ws, *c.header, gen); err != nil {
		return err
	}
	c.header.StateETag = c.ws.StateETag
	c.header.SidecarETag = c.ws.SidecarETag
	return nil
}

// rollbackComplete reports whether a rollback has reverted every change. It adds a warning for each of its operations that did not succeed.
func (c *closing) rollbackComplete(ctx context.Context) (bool, error) {
	undo, err := c.rollbackPlan(ctx)
	if err != nil {
		return false, err
	}

	clean := len(undo.Irreversible) == 0
	for _, planned := range undo.Operations {
		op := c.ops[planned.ID]
		clean = clean && op.Status == runlog.OpSucceeded
		if op.Status != runlog.OpSucceeded && op.Code != codes.UnfinishedUsesIt { // reportUnfinished has the warning for those.
			c.report(diag.Diagnostic{
				Severity: diag.Warning, Code: "rollback_incomplete", Stack: c.header.Stack.Name, LogicalID: planned.LogicalID,
				Summary: "the rollback could not revert the change of " + planned.LogicalID,
			})
		}
	}
	return clean, nil
}

// journalStoppedDeploy writes the rollback journal of a deploy that was cancelled or interrupted, so that `slipway rollback` can revert its
// changes (docs/maintainers/state-format.md#rollback-journal). A deploy that has stopped during its rollback keeps the segment that it wrote
// when the rollback began.
func (c *closing) journalStoppedDeploy(ctx context.Context) error {
	// A stack without state has nothing to roll back. It was destroyed after the run had lost its lock, or nothing was created.
	if c.ws.Persisted == nil {
		return nil
	}

	if err := c.pending().Write(ctx, c.ops); err != nil || c.rollsBack() {
		return err
	}
	return c.Journal.AppendInterrupted(ctx, c.Files, c.ws, c.file.Plan, c.file.Initial, c.ops)
}
