package ending

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recordHold holds a stack that a person's revert has changed. A deploy of the app that gets here has had consent or has changed nothing,
// so it ends the hold.
func (d *finishedDeploy) recordHold() {
	switch {
	case d.req.Cleanup:
	case !planner.Reverts(d.req):
		d.ws.SetHeldBy("")
	case d.header.Counts.Changes(), d.req.DeferCleanup && len(d.file.Pending) > 0:
		planner.Hold(d.ws, d.req)
	}
}

// restoreHold gives a stack its former hold after its revert has been rolled back completely.
func (c *closing) restoreHold(ctx context.Context) error {
	if c.req.Options.Revert == nil || c.header.Rollback != runlog.RollbackComplete || !c.ws.HasResources() {
		return nil
	}
	if !c.ws.SetHeldBy(c.file.FormerHold) {
		return nil
	}
	return c.saveGeneration(ctx, *c.ws.Generation)
}

// keepRetainedByRevert makes orphans of the resources that a revert has left in AWS, so that the corrected deploy adopts them.
func (c *closing) keepRetainedByRevert(ctx context.Context) error {
	if c.req.Options.Revert == nil || c.rollsBack() {
		return nil
	}

	orphans := len(c.ws.Record.Orphans)
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		releases := op.Action == plan.ActionForget || op.Action == plan.ActionReplace
		was := runstore.Resource(op.Before)
		if !releases || op.Status != runlog.OpSucceeded || was == nil || resourcetype.IsStack(was.ResourceType) {
			continue
		}

		retained := revert.Retains(was) && op.Action == plan.ActionForget
		tracked := physical.SameID(c.ws.Record.Resources[op.LogicalID], was) || len(c.ws.Unused(was.PhysicalID)) > 0
		if (retained || slices.Contains(c.file.Retained, op.LogicalID)) && !tracked {
			c.ws.AddOrphan(op.LogicalID, was, op.FinishedAt)
		}
	}

	if len(c.ws.Record.Orphans) == orphans || c.result != runlog.ResultFailed {
		return nil // finishSuccess saves them.
	}
	return c.saveInterim(ctx)
}
