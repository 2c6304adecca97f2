package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/planrisk"
	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
)

// A stack releases a retained store when it stops tracking it. That waits for the readers in other stacks, as a delete does, so that an
// earlier template gets the store back while they use it. Until then the store is on the sidecar's cleanup list as state.OldHalf.Retained.
// It is never deleted from there, and it has no owner, so another stack may import it.

// releasesStore reports whether a change takes a store out of use and leaves it in AWS, or may do so.
func releasesStore(c diff.Change) bool {
	leaves := c.Action == diff.ActionDelete || c.Action == diff.ActionReplace || c.MayReplace
	return leaves && !mayDelete(c) && !c.DeleteFirst && c.OldType == "" && c.HeldBy == "" && planrisk.IsStore(c.Type)
}

// postponeReleases marks the operations whose retained store may still have readers when they end.
func (c *comparison) postponeReleases(importers []resolver.ExportUser) {
	ops := c.plan.file.Plan.Operations
	for _, change := range c.result.Changes {
		path := crossstack.Path(c.stack.Name, change.LogicalID)
		read := slices.ContainsFunc(importers, func(u resolver.ExportUser) bool { return u.Export.Protects(path) })
		if !releasesStore(change) || (!read && !c.req.DeferCleanup) {
			continue
		}
		if i := slices.IndexFunc(ops, func(op plan.Operation) bool { return op.ID == change.LogicalID }); i >= 0 {
			ops[i].TracksRetained = true
		}
	}
}

// finishesRelease reports whether an operation releases a store that is on the cleanup list.
func finishesRelease(op plan.Operation) bool {
	return op.Action == plan.ActionForget && plan.RoleOf(op.ID).Old && planrisk.IsStore(op.Type)
}

// skipTakenOver keeps a deploy from using a retained store again that has another owner by now.
func (c *comparison) skipTakenOver(ctx context.Context, owners *ownerSearch, adoption *workingstate.OrphanAdoption) error {
	for _, old := range c.working.Cleanup {
		if !old.Retained || !adoption.MaySwap(old.LogicalID, old.Resource, c.replaceable()) {
			continue
		}
		obstacle, err := owners.obstacle(ctx, old.Resource)
		if err != nil {
			return err
		}
		if obstacle != "" {
			adoption.Skip(old.Resource)
			adoption.Diags = append(adoption.Diags, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.ResourceRetained, LogicalID: old.LogicalID,
				Summary: "the retained " + old.Resource.PhysicalID + " is not used again, and the deploy creates an empty resource", Detail: obstacle,
			})
		}
	}
	return nil
}
