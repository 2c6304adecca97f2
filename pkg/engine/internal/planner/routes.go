package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// recreated returns the new route of each resource that the user asks to recreate with another provider, by logical ID. It reports an error
// if that provider can't create the resource or already manages it.
func (planner Planner) recreated(via map[string]provider.Route, t *template.Template, rec *state.Record) (map[string]string, diag.Diagnostics) {
	var diags diag.Diagnostics
	out := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(via)) {
		res := t.Resources[id]
		before := workingstate.Entry(rec, id)
		if res == nil || before == nil {
			continue // it may be in another stack; checkRecreateTargets reports it otherwise
		}
		refuse := func(summary, detail string) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Code: "recreate_refused", LogicalID: id, Summary: summary, Detail: detail, Next: "Leave " + id + " out of the resources to recreate.",
			})
		}
		_, route, err := planner.Providers.For(res.Type, via[id], provider.Given(res.Type, res.Properties))
		switch {
		case provider.IsCustom(res.Type):
			refuse(id+" can't be recreated with another provider", "only its handler can create a custom resource")
		case provider.Route(before.ProvisionedBy) == via[id] && ownstack.Of(before) == nil:
			refuse(id+" already has that provider", "its state says "+before.ProvisionedBy)
		case err != nil || route != via[id]:
			refuse(id+" can't be recreated with that provider", "there is no "+routeNames[via[id]]+" for "+res.Type)
		default:
			out[id] = string(via[id])
		}
	}
	return out, diags
}

// routeNames has the names that messages use for the two routes.
var routeNames = map[provider.Route]string{provider.RouteSDK: "SDK provider", provider.RouteCloudControl: "Cloud Control handler"}

// checkRecreateTargets reports an error for each resource to recreate that no planned stack has in both its template and its state.
func (d *deployment) checkRecreateTargets() diag.Diagnostics {
	o := d.req.Options
	var diags diag.Diagnostics
	for _, id := range collections.UnionKeys(o.RecreateVia, collections.Set(o.Recreate)) {
		found := slices.ContainsFunc(withNested(d.plans), func(p *Stack) bool {
			return slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool {
				return ResourceAddress(p.View.Stack, c.LogicalID) == id && c.Action == diff.ActionReplace
			})
		})
		if !found {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: id, Summary: "there is no " + id + " to recreate",
				Detail: "no selected stack has a resource with this logical ID in its template and in its state",
			}.WithNext(diag.Slipway("state show", "STACK"), " lists the logical IDs."))
		}
	}
	return diags
}

// PrefersCloudControl reports whether the options send a resource through Cloud Control.
func PrefersCloudControl(o request.Options, logicalID, typeName string) bool {
	chosen := o.CloudControl.Match(typeName) || o.RecreateVia[logicalID] == provider.RouteCloudControl && resourcetype.LeavesCloudControl(typeName)
	if !chosen || o.RecreateVia[logicalID] == provider.RouteSDK {
		return false
	}
	t, known := schema.Lookup(typeName)
	return known && t.Provisionable && !resourcetype.IsStack(typeName) && !provider.IsCustom(typeName) && !resourcetype.HandlersOf(typeName).NeedsSDK
}

// route returns the route through which a resource with the given properties is created or updated.
func (planner Planner) route(
	o request.Options, types schema.Registered, rec *state.Record, id, typeName string, properties map[string]any,
) (provider.Route, error) {
	var recorded provider.Route
	before := workingstate.Entry(rec, id)
	if before != nil && before.ResourceType == typeName {
		recorded = cmp.Or(o.RecreateVia[id], provider.Route(before.ProvisionedBy))
	}
	if recorded == provider.RouteCloudControl && resourcetype.LeavesCloudControl(typeName) {
		recorded = provider.RouteSDK
	}
	given := append(provider.Given(typeName, properties), unhandledAdditions(types, typeName, before, properties)...)
	_, route, err := planner.Providers.For(typeName, recorded, given)
	unrouted := err != nil || planner.onlySimulated(typeName)
	unpatchable := recorded != "" && o.RecreateVia[id] == "" && resourcetype.Unpatchable(typeName, properties)
	if unrouted && ownstack.Eligible(typeName) || unpatchable || PrefersOwnStack(o, id, typeName, before) {
		if _, _, missing := planner.Providers.For(typeName, provider.RouteCloudFormation, given); missing != nil {
			return "", cmp.Or(err, missing)
		}
		return provider.RouteCloudFormation, nil
	}
	if err == nil && PrefersCloudControl(o, id, typeName) {
		return provider.RouteCloudControl, nil
	}
	return route, err
}

// onlySimulated reports whether the sandbox provisions a type that would take the last resort on AWS.
func (planner Planner) onlySimulated(typeName string) bool {
	t, embedded := schema.Lookup(typeName)
	return planner.Closed && embedded && !t.Provisionable && !slices.Contains(coverage.Load().Types(), typeName)
}

// routedChange is a create, an update or a replacement with the route that it takes. unrouted says why it has none.
type routedChange struct {
	*comparison
	change   diff.Change
	via      provider.Route
	unrouted error
}

// judgeEachChange judges the changes that a provider has to make.
func (c *comparison) judgeEachChange(ctx context.Context) error {
	for _, change := range c.result.Changes {
		sends := change.Action == diff.ActionCreate || change.Action == diff.ActionUpdate || change.Action == diff.ActionReplace
		if c.Providers == nil || change.RecordOnly || !sends {
			continue
		}
		routed := routedChange{comparison: c, change: change}
		routed.via, routed.unrouted = c.route(c.req.Options, c.facts.Types, c.working.Persisted, change.LogicalID, change.Type, c.result.Desired[change.LogicalID])
		if c.reshards(change) || len(c.unpatched(change)) > 0 {
			_, routed.via, routed.unrouted = c.Providers.For(change.Type, provider.RouteCloudFormation, nil)
		}
		var found diag.Diagnostics
		if err := ofEachChange.judge(ctx, c.at, routed, &found); err != nil {
			return err
		}
		for _, d := range found {
			d.LogicalID = change.LogicalID
			c.diags = append(c.diags, d)
		}
	}
	return nil
}

// checkRoute refuses a change that no provider can make.
func (c routedChange) checkRoute() diag.Diagnostics { return diag.From(c.unrouted) }

// checkImmutableProperties reports an update that would fail because no provider can change one of its properties.
func (c routedChange) checkImmutableProperties() (diags diag.Diagnostics) {
	if c.via == provider.RouteCloudFormation {
		return nil
	}
	change := c.change
	edit := c.editOf(change.LogicalID)
	next := "Revert the change, or give the resource a new logical ID, which creates a new resource and deletes this one."
	if planrisk.IsStateful(change.Type) {
		next = "Revert the change. With a new logical ID you would get a new resource, without the data of this one."
	}
	refused := map[string]bool{}
	for _, pc := range change.Changes {
		property, _, _ := strings.Cut(pc.Path, ".")
		fixed := provider.Fixed(change.Type, property) || edit.Outcome(property) == resourcetype.AlwaysFails
		if change.Action == diff.ActionUpdate && !change.Speculative && fixed && !refused[property] {
			refused[property] = true
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, Path: "Properties." + property, Summary: property + " of " + change.Type + " can't be updated", Next: next,
			})
		}
	}
	return diags
}
