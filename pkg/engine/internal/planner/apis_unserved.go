package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// This file tells the run of each stack what to remember about the deployments of its APIs, and which routes no deployment will serve.

// routesOfRemovedStack is a state.APISnapshot.Routes that no state matches. The parent of a removed stack remembers that stack's routes.
const routesOfRemovedStack = "removed"

// forecastAPIs sets Forecast.APIs. The plans must be final.
func (d *deployment) forecastAPIs(ctx context.Context) error {
	plans := withNested(d.plans)
	apis := apiPlans(plans)
	if err := d.findUnselected(ctx, apis); err != nil {
		return err
	}

	for _, a := range apis {
		if a.deploysItself() {
			continue
		}

		missed := d.missedRoutes(a)
		for _, p := range plans {
			change, found := a.changeFor(p, missed)
			if !found {
				continue
			}

			p.file.APIs = append(p.file.APIs, change)
			root := p.outermost()
			root.Forecast.APIs = collections.Merge(root.Forecast.APIs, map[string][]crossstack.APIChange{p.View.Stack: p.file.APIs})
			for forced := p; forced.parent != nil; forced = forced.parent {
				forced.mustRun = true
			}
		}
	}
	return nil
}

// missedRoutes returns the changed routes of an API that its deployments will not serve after this deploy.
func (d *deployment) missedRoutes(a *apiPlan) (missed []route) {
	if len(a.created) == 0 && len(a.deployments) > 0 {
		return a.routes
	}
	for _, n := range a.created {
		missed = append(missed, d.references().missedBy(n, a.routes, d.req.Stacks)...)
	}
	return missed
}

// changeFor returns what the run of a stack has to know about the API, or false if there is nothing.
func (a *apiPlan) changeFor(p *Stack, missed []route) (crossstack.APIChange, bool) {
	elsewhere := func(r route) bool { return r.keeper() != p }
	routes := slices.DeleteFunc(slices.Clone(a.routes), elsewhere)
	missed = slices.DeleteFunc(slices.Clone(missed), elsewhere)
	earlier, outdated := a.outdatedBy(p)
	learnsDeployments := outdated && earlier.Any && len(a.deployments) > 0
	stillUnserved := outdated && !earlier.Any && len(a.unselected.ids) > 0
	if len(routes) == 0 && !learnsDeployments && !stillUnserved {
		return crossstack.APIChange{}, false
	}

	snapshot := state.APISnapshot{Routes: p.routeDigests[a.id]}
	switch {
	case slices.ContainsFunc(routes, func(r route) bool { return r.plan != p }):
		snapshot.Routes = routesOfRemovedStack
	case outdated:
		snapshot.Routes = earlier.Routes
	}

	// The deployments may be unknown, or be created before the routes change.
	snapshot.Any = len(a.deployments)+len(a.unselected.ids) == 0 || (len(missed) > 0 && len(a.created) > 0)
	if !snapshot.Any {
		snapshot.Deployments = a.supersededIDs()
	}

	change := crossstack.APIChange{API: a.id, Snapshot: snapshot}
	if len(missed) > 0 {
		change.Certain = slices.ContainsFunc(missed, func(r route) bool { return !r.change.Speculative })
		change.Unserved = unservedWarning(p, slices.Concat(a.created, a.deployments)[0], missed)
	}
	if len(a.unselected.ids) > 0 || a.unselected.denied {
		// If the routes were outdated already, this deploy may restore those that are served.
		change.Certain = !outdated && slices.ContainsFunc(routes, func(r route) bool { return !r.change.Speculative })
		change.Unserved = a.unselectedWarning(p)
	}
	return change, true
}

// keeper returns the stack whose sidecar remembers the change of a route. That is its own, unless the deploy removes it.
func (r route) keeper() *Stack {
	p := r.plan
	for p.input.Template == nil && p.parent != nil {
		p = p.parent
	}
	return p
}

func unservedWarning(p *Stack, deployment node, missed []route) *diag.Diagnostic {
	names := collections.SortUnique(collections.Map(missed, func(r route) string { return r.change.Label(r.name) }))
	return &diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotInForce, Stack: p.View.Stack,
		Summary: "the API does not serve the change of " + texts.FirstFew(names, 3),
		Detail: "a stage serves it only from a new deployment, and " + deployment.plan.View.Stack + "/" + deployment.plan.origins.label(deployment.name) +
			" can't be created after it in the same deploy",
		Next: "Deploy the same stacks again. That replaces the deployment.",
	}
}

// warnOfUnservedRoutes announces the routes for which a stack's run will end as PARTIAL.
func (d *deployment) warnOfUnservedRoutes() (diags diag.Diagnostics) {
	for _, p := range withNested(d.plans) {
		for _, change := range p.file.APIs {
			if change.Unserved == nil {
				continue
			}

			warning := *change.Unserved
			warning.Code = "api_not_deployed"
			warning.Summary = "the API keeps serving its old deployment until a second deploy"
			warning.Next = "If the routes change, this deploy ends as PARTIAL. " + warning.Next
			diags = append(diags, warning)
		}
	}
	return diags
}
