package ending

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nameUnstable lists the resources of a stack and its nested stacks that were not stable when their last operation ended.
func (c *closing) nameUnstable() {
	last := map[string]runlog.Op{}
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		current := workingstate.Entry(c.ws.Record, op.LogicalID)
		written := op.Status == runlog.OpSucceeded && current != nil && current.PhysicalID == op.PhysicalID && op.Action != plan.ActionRecord
		if (written || op.ChildRun != "") && !operation.RoleOf(id).Old && !op.FinishedAt.Before(last[op.LogicalID].FinishedAt) {
			last[op.LogicalID] = op
		}
	}

	c.header.Unstable = nil
	for _, id := range slices.Sorted(maps.Keys(last)) {
		switch op := last[id]; {
		case op.ChildRun != "":
			c.header.Unstable = append(c.header.Unstable, c.nestedUnstable[op.ChildRun]...)
		case op.Unstable:
			c.header.Unstable = append(c.header.Unstable, runlog.Unstable{Stack: c.header.Stack.Name, LogicalID: id, Type: op.Type, Origin: c.file.Display.Origins[id]})
		}
	}
}
