package planner

import (
	"context"
	"path"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// ResourceAddress returns the name of a resource within its outermost stack: the logical IDs of the enclosing nested stacks and its own,
// joined with slashes.
func ResourceAddress(stack, id string) string {
	return strings.Join(append(strings.Split(stack, "~")[1:], id), "/")
}

// toRecreate returns diff.Input.Recreate: the resources that the user asks to replace, each with its new route or "", and the
// outdated deployments of APIs.
func (c *comparison) toRecreate() (map[string]string, diag.Diagnostics) {
	routes, diags := c.recreated(c.req.Options.RecreateVia, c.template, c.working.Persisted)
	if c.req.Cleanup {
		return routes, diags // The first run has replaced them.
	}
	for id := range c.template.Resources {
		if _, requested := routes[id]; !requested && c.redeploys(id) {
			routes[id] = ""
		}
	}
	for _, address := range c.req.Options.Recreate {
		id := path.Base(address)
		before := workingstate.Entry(c.working.Persisted, id)
		switch {
		case before == nil || ResourceAddress(c.stack.Name, id) != address || routes[id] != "":
		case resourcetype.IsStack(before.ResourceType):
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "recreate_refused", LogicalID: id, Summary: "a nested stack can't be recreated as a whole", Next: "Name its resources: --recreate " + address + "/ID.",
			})
		case provider.IsCustom(before.ResourceType) && !c.req.Options.ForceStatefulRecreation:
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: codes.DataLoss, LogicalID: id, Summary: "recreating the custom resource " + id + " may lose data",
				Detail: "its handler gets a Delete and then a Create, and may delete the data that it manages",
				Next:   "Pass --force-stateful-recreation if that is meant.",
			})
		default:
			routes[id] = ""
		}
	}
	return routes, diags
}

// heldByReplacement is the diff.Change.HeldBy of a resource whose replacement fills the same slot.
const heldByReplacement = "its replacement"

// orderRecreations deletes a resource before it is recreated if both would be one thing in AWS. That applies to the owner of a slot, and to
// a custom resource, where a later Delete would remove what the Create has set up.
func (c *comparison) orderRecreations(context.Context) error {
	for i := range c.result.Changes {
		change := &c.result.Changes[i]
		switch {
		case !c.recreatesInPlace(*change):
		case provider.IsCustom(change.Type):
			change.DeleteFirst = !change.Retain
		case change.HeldBy != heldByReplacement:
		case c.req.Options.Replace && change.UpdateReplacePolicy != "Retain":
			change.DeleteFirst = true
			change.Retain = false
			change.HeldBy = ""
		}
	}
	return nil
}

// recreatesInPlace reports whether the user has asked to replace a resource without changing its route.
func (c *comparison) recreatesInPlace(change diff.Change) bool {
	route, requested := c.in.Recreate[change.LogicalID]
	return requested && route == "" && change.Action == diff.ActionReplace
}

// checkRecreations refuses to recreate the owner of a slot unless orderRecreations has been allowed to delete it first.
func (c *comparison) checkRecreations() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		if c.recreatesInPlace(change) && !provider.IsCustom(change.Type) && change.HeldBy == heldByReplacement {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: change.LogicalID, Summary: change.LogicalID + " has to be deleted before it can be recreated",
				Detail: "its target can have only one such " + change.Type + ", and has none in between",
				Next:   "Allow that with --replace. Its UpdateReplacePolicy must not be Retain.",
			})
		}
	}
	return diags
}
