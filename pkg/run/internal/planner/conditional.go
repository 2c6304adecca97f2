package planner

import (
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
)

// serviceDecides reports whether a resource is updated by CloudFormation's handlers. Those can answer the change of a conditionally
// create-only property with NotUpdatable. An SDK provider makes such a change in place.
func (c *comparison) serviceDecides(id string, desired map[string]any) bool {
	if c.Providers == nil {
		return false
	}
	typeName := c.template.Resources[id].Type
	route, _ := c.route(c.req.Options, c.facts.Types, c.working.Persisted, id, typeName, desired)
	// Cloud Control sends the additions, even if the resource stays with its SDK provider.
	handedOver := route != "" && len(unhandledAdditions(c.facts.Types, typeName, workingstate.Entry(c.working.Persisted, id), desired)) > 0
	return handedOver || route == provider.RouteCloudControl || route == provider.RouteCloudFormation
}

// worstCase turns an update that may need a new resource into a speculative replacement, for which the scheduler tries the update first. It
// leaves a custom resource as it is, because its handler replaces it within the update.
func worstCase(c diff.Change) diff.Change {
	if c.MayReplace && !provider.IsCustom(c.Type) {
		c.Action = diff.ActionReplace
		c.MayReplace = false
		c.Speculative = true
		c.Retain = c.UpdateReplacePolicy == "Retain" && !c.DeleteFirst
	}
	return c
}
