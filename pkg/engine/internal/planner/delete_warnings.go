package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// removals returns the logical IDs of the resources in use that the plan is certain to delete, and of those that it retains.
func (c *planning) removals() (deleted, retained map[string]bool) {
	deleted = map[string]bool{}
	retained = map[string]bool{}
	for _, change := range c.plan.View.Changes {
		removes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace
		if removes && change.Leftover == "" && !change.Speculative {
			deleted[change.LogicalID] = !change.Retain
			retained[change.LogicalID] = change.Retain
		}
	}
	return deleted, retained
}

// warnOfDeletedKeys names the deletes that make retained data unreadable.
func (c *planning) warnOfDeletedKeys() (diags diag.Diagnostics) {
	ws := c.working
	deleted, retained := c.removals()
	for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
		r := ws.Record.Resources[id]
		for _, used := range r.Dependencies {
			if retained[id] && deleted[used] && diff.Stateful(r) && resourcetype.IsEncryptionKey(ws.Record.Resources[used].ResourceType) {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Warning, LogicalID: used, Summary: "the key " + used + " is deleted, and the retained " + id + " uses it",
					Detail: "its data can't be read without the key", Next: "Deploy the key with RemovalPolicy.RETAIN first.",
				})
			}
		}
	}
	return diags
}
