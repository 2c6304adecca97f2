package scheduler

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nameRetained adds a warning for each resource that the run has left in AWS and that no state has any longer.
func nameRetained(h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		retains := slices.Contains(file.Retained, op.LogicalID) && op.Action != plan.ActionDelete
		if operation.RoleOf(id).Undo {
			retains = op.Action == plan.ActionForget
		}
		released := op.Action == plan.ActionReplace && ops[operation.OldID(id)].Action == plan.ActionForget
		if released { // The operation that releases the old resource has the warning.
			continue
		}
		if !retains || op.Status != runlog.OpSucceeded {
			continue
		}
		was := runstore.Resource(op.Before)
		if was == nil {
			continue
		}
		warnIfReleased(h, file, ws, op.LogicalID, was)
	}
}

// warnIfReleased adds the warning for a resource that a logical ID has had, unless the stack still tracks it.
func warnIfReleased(h *runlog.Header, file planner.File, ws *workingstate.State, logicalID string, was *state.Resource) {
	if physical.SameID(ws.Record.Resources[logicalID], was) || len(ws.Unused(was.PhysicalID)) > 0 {
		return
	}
	h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ResourceRetained, Stack: h.Stack.Name, LogicalID: logicalID, Origin: file.Display.Origins[logicalID],
		Summary: was.ResourceType + " " + was.PhysicalID + " stays in AWS, and Slipway no longer manages it",
	})
}
