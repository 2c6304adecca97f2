package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A deploy can't replace a deployment in a stack that is not selected. This file finds such deployments in the states of the API's region.

// unselectedDeployments are the deployments of an API in the stacks that are not selected.
type unselectedDeployments struct {
	// ids has their physical IDs, and stacks has the names of their outermost stacks.
	ids, stacks []string
	// addresses has them as --recreate takes them.
	addresses []string
	// denied is true if the states could not be read.
	denied bool
}

// findUnselected adds the deployments and stages of other stacks to the APIs. It reads nothing for an API whose deployment is selected.
func (d *deployment) findUnselected(ctx context.Context, apis []*apiPlan) error {
	byPlace := map[addrs.StackRef][]*apiPlan{}
	for _, a := range apis {
		if len(a.deployments) == 0 && !a.deploysItself() && !a.deleted && (len(a.routes) > 0 || a.mayLackEarlierRoutes()) {
			place := addrs.StackRef{Account: a.account, Region: partition.Region(a.region)}
			byPlace[place] = append(byPlace[place], a)
		}
	}

	for place, apis := range byPlace {
		stacks, found, err := inspectUnselected(ctx, d, place, deploymentsAndStages)
		denied := awscall.Denied(err)
		if err != nil && !denied {
			return err
		}

		for _, a := range apis {
			a.unselected.denied = denied
			for i, at := range stacks {
				a.addUnselected(at.Name, found[i][a.id])
			}
		}
	}
	return nil
}

// mayLackEarlierRoutes reports whether an earlier run has changed routes after a known deployment, which may still exist.
func (a *apiPlan) mayLackEarlierRoutes() bool {
	return slices.ContainsFunc(a.remembering, func(p *Stack) bool {
		snapshot := p.snapshots[a.id]
		return len(snapshot.Deployments) > 0 && snapshot.Routes != p.routeDigests[a.id]
	})
}

// deploymentsAndStages returns those resources of a state by the ID of their API, and then by logical ID.
func deploymentsAndStages(rec *state.Record) map[string]map[string]*state.Resource {
	found := map[string]map[string]*state.Resource{}
	for logicalID, r := range rec.Resources {
		if api, known := resourcetype.APIOf(r.ResourceType); known && (r.ResourceType == api.Deployment || r.ResourceType == api.Stage) {
			id, _ := r.Properties[api.IDProperty].(string)
			found[id] = collections.Merge(found[id], map[string]*state.Resource{logicalID: r})
		}
	}
	return found
}

func (a *apiPlan) addUnselected(stack string, resources map[string]*state.Resource) {
	for _, logicalID := range slices.Sorted(maps.Keys(resources)) {
		r := resources[logicalID]
		api, _ := resourcetype.APIOf(r.ResourceType)
		if r.ResourceType == api.Stage {
			a.addStage(api, r.Properties)
			continue
		}

		a.unselected.ids = append(a.unselected.ids, r.PhysicalID)
		a.unselected.stacks = append(a.unselected.stacks, state.OutermostStack(stack))
		a.unselected.addresses = append(a.unselected.addresses, recreateAddress(stack, logicalID))
	}
}

func (a *apiPlan) unselectedWarning(p *Stack) *diag.Diagnostic {
	own := p.outermost().View.Stack
	if len(a.unselected.ids) == 0 {
		return &diag.Diagnostic{
			Severity: diag.Warning, Code: codes.NotInForce, Stack: p.View.Stack,
			Summary: "the API " + a.id + " may not serve the changed routes",
			Detail:  "no selected stack has a deployment of it, and reading the states of the other stacks was denied",
			Next:    "Deploy " + own + " together with the stack that has the API's stage.",
		}
	}

	others := texts.FirstFew(collections.SortUnique(slices.Clone(a.unselected.stacks)), 3)
	return &diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotInForce, Stack: p.View.Stack,
		Summary: "the API " + a.id + " does not serve the changed routes",
		Detail:  "a stage serves them only from a new deployment, and you have not selected " + others + ", which has the deployment",
		Next:    "Deploy " + own + " together with " + others + ". If another app has the deployment, deploy that app with --recreate for it.",
	}
}

// recreateAddress returns the value of --recreate for a resource of a stack or a nested stack.
func recreateAddress(stack, logicalID string) string {
	return state.OutermostStack(stack) + "/" + ResourceAddress(stack, logicalID)
}
