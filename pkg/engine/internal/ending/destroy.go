package ending

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// finishNestedDestroy removes the files of a nested stack whose destroy has lost its lock after its last operation. The run may have sent the
// delete of the state already. If that arrived after the recovery, the parent would list a nested stack that has no state.
func (c *closing) finishNestedDestroy(ctx context.Context) error {
	emptied := c.progress.Done && c.ws.Persisted != nil && !c.ws.HasResources()
	if !c.header.IsNested() || !emptied || c.overtaken {
		return nil
	}
	return c.finishDestroy(ctx)
}

// finishDestroy removes a destroyed stack's files and exports. It does nothing while the stack still has resources.
func (c *closing) finishDestroy(ctx context.Context) error {
	if nested.DestroysInRollback(c.req) {
		if err := c.keepRetainedAsOrphans(ctx); err != nil {
			return err
		}
	}
	if c.ws.HasResources() {
		return nil
	}

	c.reportDestroyed(ctx, c.retained())
	if err := c.finishEmptyStack(ctx); err != nil {
		return err
	}
	if nested.DestroysInRollback(c.req) {
		c.warnOfNestedOrphans()
	}
	c.indexExports(ctx, nil)
	return c.leaveGroup(ctx, c.file.Group.Leaves)
}

// finishEmptyStack deletes the files of a stack that has no resources. If the stack has orphans, it keeps a state that lists them.
func (c *closing) finishEmptyStack(ctx context.Context) error {
	if c.ws.Empty() {
		return c.deleteStackFiles(ctx)
	}
	return c.keepEmptyState(ctx)
}

// keepEmptyState saves the state of a stack without resources. It drops the stack's outputs, its imports and its rollback journal.
func (c *closing) keepEmptyState(ctx context.Context) error {
	if len(c.ws.Record.Outputs) != 0 || len(c.ws.Record.Imports) != 0 || len(c.ws.Record.OutputReads) != 0 {
		c.ws.Record.Outputs = map[string]any{}
		c.ws.Record.Imports = nil
		c.ws.Record.OutputReads = nil
		c.ws.Changed = true
	}

	gen := state.Generation{Account: c.header.Stack.Account}
	if c.ws.Generation != nil {
		gen = *c.ws.Generation
	}
	if err := c.saveGeneration(ctx, gen); err != nil {
		return err
	}
	return c.retireJournal(ctx)
}

// deleteStackFiles deletes the rollback journal, the state and the sidecar of an empty stack, in that order. A journal does not name its
// account, so one that outlived the other two would be taken for the journal of the next stack at this address.
func (c *closing) deleteStackFiles(ctx context.Context) error {
	if err := c.ws.SaveRetainedAssets(ctx, c.Files); err != nil {
		return err
	}
	if err := c.deleteInstanceFiles(ctx); err != nil {
		return err
	}
	if err := c.dropJournal(ctx); err != nil {
		return err
	}
	if c.ws.Persisted != nil {
		if err := c.Files.Delete(ctx, c.ws.StateETag); err != nil {
			return err
		}
		c.ws.StateETag = ""
	}
	if c.ws.SidecarETag == "" {
		return nil
	}
	return c.Files.DeleteSidecar(ctx, c.ws.SidecarETag)
}

// deleteInstanceFiles deletes the token and instance files that cdkd stores next to a state. It runs before the state is deleted.
func (c *closing) deleteInstanceFiles(ctx context.Context) error {
	if c.ws.Persisted == nil {
		return nil
	}
	var both errgroup.Group
	both.Go(func() error { return c.Files.DeleteTokens(ctx) })
	if c.ws.Persisted.StackInstanceID != "" {
		both.Go(func() error { return c.Files.DeleteInstance(ctx) })
	}
	return both.Wait()
}

// retireJournal is dropJournal for a stack that keeps its sidecar. It first makes the journal's segments obsolete, in case a delayed write
// brings one back.
func (c *closing) retireJournal(ctx context.Context) error {
	if c.ws.JournalETag == "" {
		return nil
	}
	if err := c.ws.BeginSeries(ctx, c.Files); err != nil {
		return err
	}
	return c.dropJournal(ctx)
}

// dropJournal deletes the rollback journal that existed when the close began. The delete is conditional on the ETag, so it never removes
// the journal of a later run.
func (c *closing) dropJournal(ctx context.Context) error {
	if c.ws.JournalETag == "" {
		return nil
	}
	if err := c.dropNested(ctx, c.header.State(), c.ws.Record); err != nil {
		return err
	}
	return c.Files.DeleteJournal(ctx, c.ws.JournalETag)
}

// retained returns the resources that a destroy has retained.
func (c *closing) retained() []state.Retained {
	var kept []state.Retained
	for _, planned := range c.file.Plan.Operations {
		op := c.ops[planned.ID]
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
func (c *closing) reportDestroyed(ctx context.Context, kept []state.Retained) {
	if c.ws.Persisted == nil {
		return
	}
	problems := []error{c.Files.Unregister(ctx)}
	if c.ws.Persisted.StackInstanceID != "" && (len(kept) > 0 || !c.ws.Group.Preview) {
		problems = append(problems, c.Files.KeepRetained(ctx, kept))
	}
	for _, err := range problems {
		if err != nil {
			c.report(diag.Diagnostic{
				Severity: diag.Warning, Code: "cdkd_files_outdated", Stack: c.header.Stack.Name,
				Summary: "the stack could not be removed from cdkd's files", Detail: err.Error(),
			})
		}
	}
}

// leaveGroup removes a destroyed stack from the index of groups.
func (c *closing) leaveGroup(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	return stackgroup.Index{Objects: c.Objects, States: c.States}.Update(ctx, func(all stackgroup.Groups) error {
		all.Remove(name, c.header.Stack)
		// The lock is confirmed after the index is read, so that a suspended process can't remove the entry of a later deploy.
		return c.Files.Confirm(ctx)
	})
}
