package ending

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// When the creation of a nested stack is rolled back, its parent no longer lists it. If it has retained resources, it keeps a state that
// has only those orphans, and the run that creates it again adopts them. This file leaves that state.

// finishRevertedCreate ends a nested stack whose creation has been rolled back. No later run of its parent would delete its rollback
// journal, or release its exports and imports.
func (c *closing) finishRevertedCreate(ctx context.Context) error {
	if c.leavesNothing() {
		return c.deleteStackFiles(ctx)
	}
	c.warnOfNestedOrphans()
	return c.keepEmptyState(ctx)
}

// warnOfNestedOrphans reports the orphans of such a stack now, because no plan will if the app drops the stack.
func (c *closing) warnOfNestedOrphans() {
	if len(c.ws.Record.Orphans) == 0 || c.ws.Group.Preview {
		return
	}
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: "nested_stack_has_orphans", Stack: c.header.Stack.Name,
		Summary: "the rollback has left " + texts.Plural(len(c.ws.Record.Orphans), "retained resource") + " of the nested stack in AWS",
		Detail:  "the next deploy that creates the nested stack uses its retained resources again, where it can",
	}.WithNext("If you drop the nested stack, release them with ", addrs.RemoveCommand(c.header.Stack).Flags("--force"), ", and delete them by hand."))
}

// keepRetainedAsOrphans makes orphans of the resources that the destroy of a nested stack has retained, as its own rollback would.
func (c *closing) keepRetainedAsOrphans(ctx context.Context) error {
	c.file.AddRetainedAsOrphans(c.ops, c.ws)
	if !c.ws.Changed {
		return nil
	}
	return c.saveInterim(ctx)
}

// keepNestedOfPreview records the nested stacks of a preview that could not be created and still have state. The preview's destroy then
// deletes what they have retained.
func (c *closing) keepNestedOfPreview(ctx context.Context) error {
	if !c.ws.Group.Preview {
		return nil
	}
	found := false
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		failedCreate := op.Status == runlog.OpFailed && op.Action == plan.ActionCreate
		if !failedCreate || !resourcetype.IsStack(op.Type) || op.ChildRun == "" {
			continue
		}
		child, err := c.Runs.Header(ctx, op.ChildRun)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return err
		}
		if child.StateETag != "" {
			found = true
			c.ws.NoteLeftover(op.LogicalID, &state.Resource{
				ResourceType: op.Type, PhysicalID: nested.PhysicalID(c.header.Stack, op.LogicalID), Properties: map[string]any{},
				ProvisionedBy: string(provider.RouteSDK),
			})
		}
	}
	if !found {
		return nil
	}
	return c.saveInterim(ctx)
}
