package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file tells the run of each stack what to remember about the deployments of its APIs, and which routes no deployment will serve.

// routesOfRemovedStack is a state.APISnapshot.Routes that no state matches. The parent of a removed stack remembers that stack's routes.
const routesOfRemovedStack = "removed"

// codeAPINotDeployed is the code of the warnings about routes that make no run PARTIAL.
const codeAPINotDeployed = "api_not_deployed"

// forecastAPIs sets Forecast.APIs. The plans must be final.
func (d *deployment) forecastAPIs(ctx context.Context) error {
	plans := withNested(d.plans)
	apis := apiPlans(plans)
	if err := d.findUnselected(ctx, apis); err != nil {
		return err
	}

	for _, a := range apis {
		if a.deploysItself() || a.deleted {
			continue
		}

		missed := d.missedRoutes(a)
		for _, p := range plans {
			if p.outermost().isDestroyed() {
				a.forecastDestroy(p)
			} else if change, found := a.changeFor(p, missed); found {
				p.forecastAPI(change)
			}
		}
	}
	d.forecastNewAPIs()
	return nil
}

// forecastAPI passes a change on to the run of a stack.
func (p *Stack) forecastAPI(change crossstack.APIChange) {
	p.file.APIs = append(p.file.APIs, change)
	root := p.outermost()
	root.Forecast.APIs = collections.Merge(root.Forecast.APIs, map[string][]crossstack.APIChange{p.View.Stack: p.file.APIs})
	for forced := p; forced.parent != nil; forced = forced.parent {
		forced.mustRun = true
	}
}

func (p *Stack) isDestroyed() bool {
	return p.destroyedLast || p.View.Command == string(runlog.CommandDestroy)
}

// forecastDestroy makes the destroy of an outermost stack PARTIAL if a stage goes on serving its routes. No sidecar is left to remember
// them, so the advice names the deployment.
func (a *apiPlan) forecastDestroy(p *Stack) {
	routes := slices.DeleteFunc(slices.Clone(a.routes), func(r route) bool { return r.plan.outermost() != p })
	addresses := slices.Clone(a.unselected.addresses)
	for _, n := range a.deployments {
		addresses = append(addresses, recreateAddress(n.plan.View.Stack, n.name))
	}
	goesWithItsStage := len(addresses) == 0 && len(a.leaving) > 0
	if len(routes) == 0 || goesWithItsStage {
		return
	}

	warning := a.foreignWarning(p, routes)
	if len(addresses) > 0 {
		stack, _, _ := strings.Cut(addresses[0], "/")
		redeploy := diag.Slipway("deploy").On(addrs.StackRef{Account: a.account, Region: a.region, Name: stack}).Option("--recreate", addresses[0])
		warning = new(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.NotInForce, Stack: p.View.Stack, Summary: "the API " + a.id + " still serves " + namesOfRoutes(routes),
			Detail: "the stack is destroyed, but a stage serves its routes until it gets a new deployment",
		}.WithNext("Run ", redeploy, "."))
	}
	p.forecastAPI(crossstack.APIChange{API: a.id, Unserved: warning, Certain: true})
}

// foreignWarning returns the warning for the routes of an API whose deployment is in no state. It makes a run PARTIAL only if a route of
// a REST API is changed or removed. An API with only new routes may have no stage yet, and the stage of an HTTP API may deploy itself.
func (a *apiPlan) foreignWarning(p *Stack, routes []route) *diag.Diagnostic {
	api, _ := resourcetype.APIOf(routes[0].change.Type)
	warning := &diag.Diagnostic{
		Severity: diag.Warning, Code: codeAPINotDeployed, Stack: p.View.Stack,
		Summary: "the API " + a.id + " may not serve the change of " + namesOfRoutes(routes),
		Detail:  "a stage serves it only from a new deployment, and no stack of Slipway has a deployment of that API",
		Next:    "Create a deployment with the tool that manages the API's stages, or declare one in the app.",
	}

	changesExisting := slices.ContainsFunc(routes, func(r route) bool { return r.change.Action != diff.ActionCreate })
	if changesExisting && !api.HasAutoDeploy {
		warning.Code = codes.NotInForce
		warning.Summary = "the API " + a.id + " does not serve the change of " + namesOfRoutes(routes)
	}
	return warning
}

func namesOfRoutes(routes []route) string {
	return texts.FirstFew(collections.SortUnique(collections.Map(routes, func(r route) string { return r.change.Label(r.name) })), 3)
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
	} else if len(a.deployments)+len(a.leaving) == 0 && len(routes) > 0 {
		change.Unserved = a.foreignWarning(p, routes)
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
	return &diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotInForce, Stack: p.View.Stack,
		Summary: "the API does not serve the change of " + namesOfRoutes(missed),
		Detail: "a stage serves it only from a new deployment, and " + deployment.plan.View.Stack + "/" + deployment.plan.origins.label(deployment.name) +
			" can't be created after it in the same deploy",
		Next: "Deploy the same stacks again. That replaces the deployment.",
	}
}

// warnOfUnservedRoutes announces the routes for which a stack's run will end as PARTIAL.
func (d *deployment) warnOfUnservedRoutes() (diags diag.Diagnostics) {
	for _, p := range withNested(d.plans) {
		for _, change := range p.file.APIs {
			if change.Unserved == nil || change.Unserved.Code != codes.NotInForce {
				continue
			}

			warning := *change.Unserved
			warning.Code = codeAPINotDeployed
			warning.Summary = "the API keeps serving its old deployment until a second deploy"
			warning.Next = "If the routes change, this " + string(d.at.command) + " ends as PARTIAL. " + warning.Next
			if p.isDestroyed() {
				warning.Detail = "a stage serves the routes of a destroyed stack until it gets a new deployment"
			}
			diags = append(diags, warning)
		}
	}
	return diags
}
