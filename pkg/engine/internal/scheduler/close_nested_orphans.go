package scheduler

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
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
func (c Closer) finishRevertedCreate(ctx context.Context, h *runlog.Header, ws *workingstate.State) error {
	if ws.Empty() && !ws.Group.HasLeftovers() {
		return c.deleteStackFiles(ctx, h, ws)
	}
	warnOfNestedOrphans(h, ws)
	return c.keepEmptyState(ctx, h, ws)
}

// warnOfNestedOrphans reports the orphans of such a stack now, because no plan will if the app drops the stack.
func warnOfNestedOrphans(h *runlog.Header, ws *workingstate.State) {
	if len(ws.Record.Orphans) == 0 || ws.Group.Preview {
		return
	}
	h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
		Severity: diag.Warning, Code: "nested_stack_has_orphans", Stack: h.Stack.Name,
		Summary: "the rollback has left " + texts.Plural(len(ws.Record.Orphans), "retained resource") + " of the nested stack in AWS",
		Detail:  "the next deploy that creates the nested stack uses its retained resources again, where it can",
		Next:    "If you drop the nested stack, release them with " + addrs.RemoveCommand(h.Stack, "--force") + ", and delete them by hand.",
	})
}

// keepRetainedAsOrphans makes orphans of the resources that the destroy of a nested stack has retained, as its own rollback would.
func (c Closer) keepRetainedAsOrphans(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	addRetainedAsOrphans(file, ops, ws)
	if !ws.Changed {
		return nil
	}
	return c.saveInterim(ctx, h, file, ws)
}

// addRetainedAsOrphans is keepRetainedAsOrphans without the save. It includes the resources that keepIfNeeded has kept.
func addRetainedAsOrphans(file planner.File, ops map[string]runlog.Op, ws *workingstate.State) {
	for _, planned := range file.Plan.Operations {
		op := ops[planned.ID]
		if op.Action != plan.ActionForget || planned.Role().Old || op.Status != runlog.OpSucceeded {
			continue
		}
		was := runstore.Resource(op.Before)
		if was != nil && (diff.Retained(was.DeletionPolicy) || planned.Action == plan.ActionDelete) {
			ws.AddOrphan(planned.LogicalID, was, op.FinishedAt)
		}
	}
}

// keepNestedOfPreview records the nested stacks of a preview that could not be created and still have state. The preview's destroy then
// deletes what they have retained.
func (c Closer) keepNestedOfPreview(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	if !ws.Group.Preview {
		return nil
	}
	found := false
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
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
			ws.NoteLeftover(op.LogicalID, &state.Resource{
				ResourceType: op.Type, PhysicalID: nested.PhysicalID(h.Stack, op.LogicalID), Properties: map[string]any{},
				ProvisionedBy: string(provider.RouteSDK),
			})
		}
	}
	if !found {
		return nil
	}
	return c.saveInterim(ctx, h, file, ws)
}
