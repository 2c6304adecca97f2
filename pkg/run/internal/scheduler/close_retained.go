package scheduler

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// nameRetained adds a warning for each resource that the run has left in AWS and that no state has any longer.
func nameRetained(h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		retains := slices.Contains(file.Retained, op.LogicalID) && op.Action != string(plan.ActionDelete)
		if plan.RoleOf(id).Undo {
			retains = op.Action == string(plan.ActionForget)
		}
		if !retains || op.Status != runlog.OpSucceeded {
			continue
		}
		was, err := workingstate.DecodeResource(op.Before)
		if err != nil || was == nil {
			continue // Applying the result has already decoded it.
		}
		if physical.SameID(ws.Record.Resources[op.LogicalID], was) || len(ws.Unused(was.PhysicalID)) > 0 {
			continue
		}
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ResourceRetained, Stack: h.Stack.Name, LogicalID: op.LogicalID, Origin: file.Display.Origins[op.LogicalID],
			Summary: was.ResourceType + " " + was.PhysicalID + " stays in AWS, and Slipway no longer manages it",
		})
	}
}
