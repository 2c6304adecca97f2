package ending

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// warnOfOutdated adds a warning for each resource and output that has the former value of an attribute which a reverted update has not
// brought back. It quotes no value, because an attribute may be confidential.
func (c *closing) warnOfOutdated() {
	rec := c.ws.Record
	warned := map[string]bool{}
	warn := func(logicalID, reader, attribute, next string) {
		if warned[reader+" "+attribute] {
			return
		}
		warned[reader+" "+attribute] = true
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: "attribute_outdated", Stack: c.header.Stack.Name, LogicalID: logicalID, Origin: c.file.Display.Origins[logicalID],
			Summary: reader + " still has the former value of " + attribute,
			Detail:  "reverting the update has given that attribute a new value, and the former one may no longer work",
			Next:    next,
		})
	}

	var readers map[string][]string
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		if !workingstate.WritesInRollback(op) || op.Action != plan.ActionUpdate {
			continue
		}
		was := workingstate.ReturnedTo(op, c.ops)
		if readers == nil {
			readers = dependentsIn(rec)
		}
		changes := physical.ChangedValues(was, workingstate.Entry(rec, op.LogicalID))
		for _, name := range slices.Sorted(maps.Keys(changes)) {
			attribute := c.file.Display.Label(op.LogicalID) + "." + name
			for _, reader := range readers[op.LogicalID] {
				if changes[name].Outdates(rec.Resources[reader].Properties) {
					warn(reader, c.file.Display.Label(reader), attribute, "Deploy the previous version of the app, or a corrected one. That gives it the new value.")
				}
			}
			for _, output := range slices.Sorted(maps.Keys(rec.Outputs)) {
				if changes[name].Outdates(rec.Outputs[output]) {
					warn(op.LogicalID, "the output "+output, attribute, "Deploy this stack again, together with the stacks that read the output.")
				}
			}
		}
	}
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
