package scheduler

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nameUnstable lists in h the resources of a stack and its nested stacks that were not stable when their last operation ended.
// nested has those of the child runs, by run ID.
func nameUnstable(h *runlog.Header, file planner.File, ops map[string]runlog.Op, rec *state.Record, nested map[string][]runlog.Unstable) {
	last := map[string]runlog.Op{}
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		current := workingstate.Entry(rec, op.LogicalID)
		written := op.Status == runlog.OpSucceeded && current != nil && current.PhysicalID == op.PhysicalID && op.Action != plan.ActionRecord
		if (written || op.ChildRun != "") && !operation.RoleOf(id).Old && !op.FinishedAt.Before(last[op.LogicalID].FinishedAt) {
			last[op.LogicalID] = op
		}
	}
	h.Unstable = nil
	for _, id := range slices.Sorted(maps.Keys(last)) {
		switch op := last[id]; {
		case op.ChildRun != "":
			h.Unstable = append(h.Unstable, nested[op.ChildRun]...)
		case op.Unstable:
			h.Unstable = append(h.Unstable, runlog.Unstable{Stack: h.Stack.Name, LogicalID: id, Type: op.Type, Origin: file.Display.Origins[id]})
		}
	}
}
