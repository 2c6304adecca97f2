package scheduler

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// FinishInterruptedDestroy removes the files of a nested stack whose destroy was interrupted after its last operation. The dead run may have
// sent the delete of the state already. If that arrived after the recovery, the parent would list a nested stack that has no state.
func (c Closer) FinishInterruptedDestroy(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	isNested := h.Stack.Name != state.OutermostStack(h.Stack.Name)
	if !isNested || ws.Persisted == nil || ws.HasResources() {
		return nil
	}
	if done, err := WorkDone(ctx, c.Objects, *h); err != nil || !done {
		return err
	}

	var req request.Request
	err := runstore.Get(ctx, c.Objects, runstore.RequestKey(h.RunID), &req)
	if err != nil {
		return err
	}
	if _, ws.JournalETag, err = c.States.Of(h.State()).LoadJournal(ctx); err != nil && !state.IsNotFound(err) {
		return err
	}
	return c.finishDestroy(ctx, h, req, file, ops, ws)
}

// finishDestroy removes a destroyed stack's files and exports. It does nothing while the stack still has resources.
func (c Closer) finishDestroy(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	if nested.DestroysInRollback(req) {
		if err := c.keepRetainedAsOrphans(ctx, h, file, ops, ws); err != nil {
			return err
		}
	}
	if ws.HasResources() {
		return nil
	}
	c.reportDestroyed(ctx, h, ws, c.retained(file, ops))
	if err := c.finishEmptyStack(ctx, h, ws); err != nil {
		return err
	}
	if nested.DestroysInRollback(req) {
		warnOfNestedOrphans(h, ws)
	}
	c.indexExports(ctx, h, req, nil)
	return c.leaveGroup(ctx, *h, file.Group.Leaves)
}

// finishEmptyStack deletes the files of a stack that has no resources. If the stack has orphans, it keeps a state that lists them.
func (c Closer) finishEmptyStack(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if ws.Empty() {
		return c.deleteStackFiles(ctx, h, ws)
	}
	return c.keepEmptyState(ctx, h, ws)
}

// keepEmptyState saves the state of a stack without resources. It drops the stack's outputs, its imports and its rollback journal.
func (c Closer) keepEmptyState(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if len(ws.Record.Outputs) != 0 || len(ws.Record.Imports) != 0 || len(ws.Record.OutputReads) != 0 {
		ws.Record.Outputs = map[string]any{}
		ws.Record.Imports = nil
		ws.Record.OutputReads = nil
		ws.Changed = true
	}
	gen := state.Generation{Account: h.Stack.Account}
	if ws.Generation != nil {
		gen = *ws.Generation
	}
	if err := c.Save(ctx, ws, *h, gen); err != nil {
		return err
	}
	h.StateETag = ws.StateETag
	h.SidecarETag = ws.SidecarETag
	return c.retireJournal(ctx, h, ws)
}

// deleteStackFiles deletes the rollback journal, the state and the sidecar of an empty stack, in that order. A journal does not name its
// account, so one that outlived the other two would be taken for the journal of the next stack at this address.
func (c Closer) deleteStackFiles(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if err := ws.SaveRetainedAssets(ctx, c.Files); err != nil {
		return err
	}
	if err := c.deleteInstanceFiles(ctx, ws); err != nil {
		return err
	}
	if err := c.dropJournal(ctx, h, ws); err != nil {
		return err
	}
	if ws.Persisted != nil {
		if err := c.Files.Delete(ctx, ws.StateETag); err != nil {
			return err
		}
		ws.StateETag = ""
	}
	if ws.SidecarETag == "" {
		return nil
	}
	return c.Files.DeleteSidecar(ctx, ws.SidecarETag)
}

// deleteInstanceFiles deletes the token and instance files that cdkd stores next to a state. It runs before the state is deleted.
func (c Closer) deleteInstanceFiles(ctx context.Context, ws *workingstate.State) error {
	if ws.Persisted == nil {
		return nil
	}
	var both errgroup.Group
	both.Go(func() error { return c.Files.DeleteTokens(ctx) })
	if ws.Persisted.StackInstanceID != "" {
		both.Go(func() error { return c.Files.DeleteInstance(ctx) })
	}
	return both.Wait()
}

// retireJournal is dropJournal for a stack that keeps its sidecar. It first makes the journal's segments obsolete, in case a delayed write
// brings one back.
func (c Closer) retireJournal(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if ws.JournalETag == "" {
		return nil
	}
	if err := ws.BeginSeries(ctx, c.Files); err != nil {
		return err
	}
	h.SidecarETag = ws.SidecarETag
	return c.dropJournal(ctx, h, ws)
}

// dropJournal deletes the rollback journal that existed when the close began. The delete is conditional on the ETag, so it never removes
// the journal of a later run.
func (c Closer) dropJournal(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if ws.JournalETag == "" {
		return nil
	}
	if err := c.dropNested(ctx, h.State(), ws.Record); err != nil {
		return err
	}
	return c.Files.DeleteJournal(ctx, ws.JournalETag)
}

// retained returns the resources that a destroy has retained.
func (c Closer) retained(file planner.File, ops map[string]runlog.Op) []state.Retained {
	var kept []state.Retained
	for _, planned := range file.Plan.Operations {
		op := ops[planned.ID]
		if planned.Action != plan.ActionForget || op.Status != runlog.OpSucceeded {
			continue
		}
		was := runstore.Resource(op.Before)
		if was != nil {
			kept = append(kept, state.Retained{
				LogicalID: planned.LogicalID, ResourceType: was.ResourceType, PhysicalID: was.PhysicalID, KeptAt: c.Clock.Now().UnixMilli(),
				AssetsRecorded: true,
			})
		}
	}
	return kept
}

// reportDestroyed updates cdkd's files after a destroy: it frees the stack's name and lists the retained resources. cdkd uses both only to
// check names, so an error is only a warning.
func (c Closer) reportDestroyed(ctx context.Context, h *runlog.Header, ws *workingstate.State, kept []state.Retained) {
	if ws.Persisted == nil {
		return
	}
	problems := []error{c.Files.Unregister(ctx)}
	if ws.Persisted.StackInstanceID != "" && (len(kept) > 0 || !ws.Group.Preview) {
		problems = append(problems, c.Files.KeepRetained(ctx, kept))
	}
	for _, err := range problems {
		if err != nil {
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Code: "cdkd_files_outdated", Stack: h.Stack.Name,
				Summary: "the stack could not be removed from cdkd's files", Detail: err.Error(),
			})
		}
	}
}
