package ending

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nameRetained adds a warning for each resource that the run has left in AWS and that no state has any longer.
func (c *closing) nameRetained() {
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		retains := slices.Contains(c.file.Retained, op.LogicalID) && op.Action != plan.ActionDelete
		if op.Role().Undo {
			retains = op.Action == plan.ActionForget
		}

		// The operation that releases the old resource of a replacement has the warning.
		releasedLater := op.Action == plan.ActionReplace && c.ops[operation.OldID(id)].Action == plan.ActionForget
		if !retains || releasedLater || op.Status != runlog.OpSucceeded {
			continue
		}
		if was := runstore.Resource(op.Before); was != nil {
			c.warnIfReleased(op.LogicalID, was)
		}
	}
}

// warnIfReleased adds the warning for a resource that a logical ID has had, unless the stack still tracks it.
func (c *closing) warnIfReleased(logicalID string, was *state.Resource) {
	if physical.SameID(c.ws.Record.Resources[logicalID], was) || len(c.ws.Unused(was.PhysicalID)) > 0 {
		return
	}
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: codes.ResourceRetained, Stack: c.header.Stack.Name, LogicalID: logicalID, Origin: c.file.Display.Origins[logicalID],
		Summary: was.ResourceType + " " + was.PhysicalID + " stays in AWS, and Slipway no longer manages it",
	})
}
