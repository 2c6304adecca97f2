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
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/needs"
	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// checkPermissions returns what a stack needs for its whole life, and warnings for what its plan needs and its role lacks. s is the
// outermost stack.
func (planner Planner) checkPermissions(ctx context.Context, req request.Request, s request.Stack, p *Stack) ([]plan.Need, diag.Diagnostics) {
	facts := p.file.Facts
	described := needs.Stack{
		Name: p.View.Stack, Account: p.View.Account, Region: p.View.Region, Resources: planner.resourcesOf(req.Options, p),
		Zones: len(facts.Zones) > 0, Imports: len(facts.Imports) > 0, Macros: p.Binding.Macros != "", PrivateTypes: len(facts.Types) > 0,
		Signals: len(p.file.Signals) > 0, Parameters: facts.WrittenSSM(), Preview: req.Options.Group.Preview,
		TwoPartNames: p.file.Identity.TwoPartNames,
	}
	for _, key := range slices.Sorted(maps.Keys(facts.Outside)) {
		if restore.IsSSMKey(key) {
			described.Parameters = append(described.Parameters, key)
		}
	}
	for i, key := range described.Parameters {
		described.Parameters[i] = strings.TrimPrefix(key, restore.SSMKey(""))
	}
	for _, n := range p.nested {
		if n.url != "" {
			described.Templates = append(described.Templates, n.url)
		}
	}
	if p.parent == nil {
		req.Stacks = []request.Stack{s}
		for _, d := range destinationsOf(ctx, req) {
			described.Storage = append(described.Storage, needs.Storage(d.target))
		}
	}
	var missing diag.Diagnostics
	if checker := planner.Facts.Lookups.Permissions; checker != nil && len(p.View.Changes) > 0 {
		missing = checker.MissingPermissions(ctx, needs.Planned(described))
	}
	return needs.WholeLife(described), missing.InStack(p.View.Stack)
}

// resourcesOf lists the resources of a plan's template and state, without nested stacks. A resource that takes two routes is
// listed for each.
func (planner Planner) resourcesOf(o request.Options, p *Stack) []needs.Resource {
	var all []needs.Resource
	actions := map[string]diff.Action{}
	changes := map[string]diff.Change{}
	for _, c := range p.View.Changes {
		if c.Leftover == "" && c.Action != diff.ActionNone && !(c.Retain && c.Action == diff.ActionDelete) {
			actions[c.LogicalID] = worstCase(c).Action
			changes[c.LogicalID] = c
		}
	}
	existing := func(id string, r *state.Resource, action diff.Action) {
		route, _ := planner.route(o, nil, &state.Record{Resources: map[string]*state.Resource{id: r}}, id, r.ResourceType, nil) // Without one, the handlers' actions count.
		all = append(all, needs.Resource{
			LogicalID: id, Type: r.ResourceType, Route: route, PhysicalID: r.PhysicalID, Properties: r.Properties, Dependencies: r.Dependencies, Action: action,
		})
	}
	for _, id := range collections.UnionKeys(p.wanted, cmp.Or(p.current, &state.Record{}).Resources) {
		if properties, wanted := p.unresolved[id]; wanted {
			declared := p.input.Template.Resources[id]
			route, _ := planner.route(o, p.file.Facts.Types, p.current, id, declared.Type, properties)
			if actions[id] == diff.ActionUpdate && editOf(p.input, id, properties).ReshardsOnline() {
				route = provider.RouteCloudFormation
			}
			resource := needs.Resource{
				LogicalID: id, Type: declared.Type, Route: route, Properties: properties, Dependencies: p.file.Dependencies[id], Action: actions[id],
				Shifted: declared.UpdatePolicy != nil, Refreshed: resourcepolicy.MayRefresh(declared.UpdatePolicy),
				PendingSecrets: pendingSecrets(declared, properties),
			}
			all = append(all, resource)

			if route == provider.RouteSDK && p.alsoUsesCloudControl(resource, changes[id]) {
				resource.Route = provider.RouteCloudControl
				resource.Action = changes[id].Action // If an update turns into a replacement, the SDK provider makes that.
				all = append(all, resource)
			}
		}
		if r := workingstate.Entry(p.current, id); r != nil {
			existing(id, r, actions[id])
		}
	}
	for _, old := range p.unused {
		existing(old.LogicalID, old.Resource, diff.ActionDelete)
	}
	return slices.DeleteFunc(all, func(r needs.Resource) bool { return resourcetype.IsStack(r.Type) || resourcetype.IsMetadata(r.Type) })
}

// alsoUsesCloudControl reports whether Cloud Control writes a resource whose route is an SDK provider. It does so if the resource has or had
// a property that the provider can't send, and if the provider passes the planned change on. change is empty if the plan has none.
func (p *Stack) alsoUsesCloudControl(r needs.Resource, change diff.Change) bool {
	if t, known := p.file.Facts.Types.Lookup(r.Type); !known || !t.Provisionable {
		return false
	}

	edit := editOf(p.input, r.LogicalID, r.Properties)
	given := provider.Given(r.Type, r.Properties)
	updates := change.Action == diff.ActionUpdate || change.Speculative
	if updates {
		given = append(given, provider.Given(r.Type, edit.Before)...)
	}

	additions := unhandledAdditions(p.file.Facts.Types, r.Type, workingstate.Entry(p.current, r.LogicalID), r.Properties)
	if len(additions) > 0 || len(coverage.Load().Unhandled(r.Type, given)) > 0 {
		return true
	}
	return updates && slices.ContainsFunc(change.Properties(), edit.PassedOn)
}

// pendingSecrets returns the unknown values whose expressions build a dynamic reference to Secrets Manager.
func pendingSecrets(declared *template.Resource, resolved map[string]any) []any {
	var pending []any
	jsonvalue.Walk(resolved, nil, func(at []string, leaf any) {
		if _, unknown := leaf.(intrinsic.Unknown); !unknown {
			return
		}
		expression, found := jsonvalue.At(declared.Properties, at)
		if !found { // The path leads through a function.
			expression = declared.Properties[at[0]]
		}
		if jsonvalue.Contains(expression, "{{resolve:secretsmanager:") {
			pending = append(pending, leaf)
		}
	})
	return pending
}
