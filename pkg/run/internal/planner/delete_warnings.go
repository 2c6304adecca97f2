package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
)

// warnOfDeletes names the deletes that will fail after others have succeeded, and those that make retained data unreadable.
func (c *planning) warnOfDeletes() (diags diag.Diagnostics) {
	ws := c.working
	deleted := map[string]bool{}
	retained := map[string]bool{}
	for _, change := range c.plan.View.Changes {
		removes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace
		if removes && change.Leftover == "" && !change.Speculative {
			deleted[change.LogicalID] = !change.Retain
			retained[change.LogicalID] = change.Retain
		}
	}
	for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
		r := ws.Record.Resources[id]
		for _, name := range slices.Sorted(maps.Keys(r.Properties)) {
			if _, on := resourcetype.Unprotected(r.Properties[name]); on && deleted[id] && !ws.Group.Preview && resourcetype.MayProtect(r.ResourceType, name) {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Warning, LogicalID: id, Path: "Properties." + name, Summary: id + " was deployed with deletion protection",
					Detail: "its delete fails after the resources that use it are gone", Next: "Deploy it without the protection first.",
				})
			}
		}
		for _, used := range r.Dependencies {
			if retained[id] && deleted[used] && diff.Stateful(r) && resourcetype.IsEncryptionKey(ws.Record.Resources[used].ResourceType) {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Warning, Code: "key_of_retained_data", LogicalID: used, Summary: "the key " + used + " is deleted, and the retained " + id + " uses it",
					Detail: "its data can't be read without the key", Next: "Deploy the key with RemovalPolicy.RETAIN first.",
				})
			}
		}
	}
	return diags
}
