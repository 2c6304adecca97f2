package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// serviceDecides reports whether a resource is updated by CloudFormation's handlers. Those can answer the change of a conditionally
// create-only property with NotUpdatable. An SDK provider makes such a change in place, unless it has a resourcetype.Outcome.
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

// editOf describes the update of a resource for package resourcetype. It is empty if the resource is new, or changes its type. A policy that
// can't be resolved is left out, and another rule reports the error.
func editOf(in diff.Input, id string, desired map[string]any) resourcetype.Edit {
	res := in.Template.Resources[id]
	before := workingstate.Entry(in.Record, id)
	if res == nil || before == nil || before.ResourceType != res.Type {
		return resourcetype.Edit{}
	}

	edit := resourcetype.Edit{Type: res.Type, Before: before.Properties, After: desired}
	if resourcetype.HasShards(res.Type) {
		edit.UpdatePolicy, _ = intrinsic.NewResolver(in.Scope).Resolve(res.UpdatePolicy, "UpdatePolicy")
	}
	return edit
}

// editOf describes the update of a resource by its values.
func (c *comparison) editOf(id string) resourcetype.Edit {
	was, desired := c.result.Judged(id, workingstate.Entry(c.in.Record, id), c.result.Desired[id])
	edit := editOf(c.in, id, desired)
	if edit.Type != "" {
		edit.Before = was.Properties
	}
	return edit
}

// reshards reports whether a change takes the last resort, because only CloudFormation can change a cache's shards in place.
func (c *comparison) reshards(change diff.Change) bool {
	return change.Action == diff.ActionUpdate && c.editOf(change.LogicalID).ReshardsOnline()
}

// worstCase returns a copy of a change in which a possible replacement is a speculative one.
func worstCase(c diff.Change) diff.Change {
	c.Revise(diff.WorstCase)
	return c
}
