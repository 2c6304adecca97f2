package ending

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// adviseImport adds a warning with the way back to the stores and keys that a run has released, if the run has not finished its work. People
// then often deploy the earlier app, which would create new ones. The outermost stack warns for its nested stacks.
func (c *closing) adviseImport(ctx context.Context) error {
	h := c.header
	deployFailed := h.Command == runlog.CommandDeploy && c.result == runlog.ResultFailed
	stackRemains := h.Command == runlog.CommandDestroy && c.result != runlog.ResultSucceeded
	if h.IsNested() || (!deployFailed && !stackRemains) || !c.hasBegunCleanup() {
		return nil
	}

	released := map[addrs.StackRef][]tasks.Finding{}
	if err := c.findReleased(ctx, h.Stack, c.ops, released); err != nil || len(released) == 0 {
		return err
	}

	var names []string
	for stack, resources := range released {
		for _, r := range resources {
			names = append(names, addrs.InStack(stack.Name, r.LogicalID, ""))
		}
	}
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ResourceRetained, Stack: h.Stack.Name,
		Summary: "the run has released " + texts.FirstFew(collections.SortUnique(names), maxNamed) + " before it ended",
	}.WithNext(planner.AdviceForReleased(released)))
	return nil
}

// findReleased adds the stores and keys whose logical IDs some operations have removed from a stack, or from its nested stacks, without
// a delete. What a rollback retains is an orphan, and needs no import.
func (c *closing) findReleased(ctx context.Context, stack addrs.StackRef, ops map[string]runlog.Op, found map[addrs.StackRef][]tasks.Finding) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		role := operation.RoleOf(id)

		if op.ChildRun != "" && !role.Undo {
			inner, err := c.Runs.Operations(ctx, op.ChildRun)
			if err != nil && !errors.Is(err, runlog.ErrNotFound) {
				return err
			}
			if err := c.findReleased(ctx, nested.RefOf(stack, op.LogicalID), inner, found); err != nil {
				return err
			}
		}

		released := op.Action == plan.ActionForget && op.Status == runlog.OpSucceeded && role == operation.Role{}
		if released && planner.KeepsData(op.Type) {
			found[stack] = append(found[stack], tasks.Finding{LogicalID: op.LogicalID, PhysicalID: op.PhysicalID})
		}
	}
	return nil
}
