package scheduler

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// warnOfOutdated adds a warning for each resource and output that has the former value of an attribute which a reverted update has not
// brought back. It quotes no value, because an attribute may be confidential.
func warnOfOutdated(h *runlog.Header, file planner.File, ops map[string]runlog.Op, rec *state.Record) error {
	warned := map[string]bool{}
	warn := func(logicalID, reader, attribute, next string) {
		if warned[reader+" "+attribute] {
			return
		}
		warned[reader+" "+attribute] = true
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: "attribute_outdated", Stack: h.Stack.Name, LogicalID: logicalID, Origin: file.Display.Origins[logicalID],
			Summary: reader + " still has the former value of " + attribute,
			Detail:  "reverting the update has given that attribute a new value, and the former one may no longer work",
			Next:    next,
		})
	}
	var readers map[string][]string
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if !writesInRollback(op) || op.Action != plan.ActionUpdate {
			continue
		}
		was := returnedTo(op, ops)
		if readers == nil {
			readers = dependentsIn(rec)
		}
		changes := physical.ChangedValues(was, workingstate.Entry(rec, op.LogicalID))
		for _, name := range slices.Sorted(maps.Keys(changes)) {
			attribute := file.Display.Label(op.LogicalID) + "." + name
			for _, reader := range readers[op.LogicalID] {
				if changes[name].Outdates(rec.Resources[reader].Properties) {
					warn(reader, file.Display.Label(reader), attribute, "Deploy the previous version of the app, or a corrected one. That gives it the new value.")
				}
			}
			for _, output := range slices.Sorted(maps.Keys(rec.Outputs)) {
				if changes[name].Outdates(rec.Outputs[output]) {
					warn(op.LogicalID, "the output "+output, attribute, "Deploy this stack again, together with the stacks that read the output.")
				}
			}
		}
	}
	return nil
}

// dependentsIn returns the sorted logical IDs of the direct dependents of each resource.
func dependentsIn(rec *state.Record) map[string][]string {
	dependents := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		for _, used := range rec.Resources[id].Dependencies {
			dependents[used] = append(dependents[used], id)
		}
	}
	return dependents
}
