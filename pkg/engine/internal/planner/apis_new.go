package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// An API that the deployment creates has no ID yet, so this file finds its routes and deployments by their references.

// forecastNewAPIs tells each stack whose routes come too late for the first deployment of a new API. Its run ends as PARTIAL and remembers
// them, so that the next deploy replaces that deployment.
func (d *deployment) forecastNewAPIs() {
	plans := withNested(d.plans)
	if len(plans) < 2 {
		return // See orderAfterRoutes.
	}

	owners, apis := d.newAPIs(plans)
	for _, owner := range owners {
		a := apis[owner]
		if a.deploysItself() {
			continue
		}

		// The routes of the API's own stack are created together with it.
		missed := slices.DeleteFunc(d.missedRoutes(a), func(r route) bool { return r.plan == owner.plan })
		for _, p := range plans {
			own := slices.DeleteFunc(slices.Clone(missed), func(r route) bool { return r.plan != p })
			if len(own) == 0 {
				continue
			}

			warning := unservedWarning(p, a.created[0], own)
			if p.contains(owner.plan) { // Its run begins before the API has an ID, under which it could remember the routes.
				redeploy := diag.Slipway("deploy").On(a.created[0].plan.outermost().ref())
				*warning = warning.WithNext("Run ", redeploy.Option("--recreate", recreateAddress(a.created[0].plan.View.Stack, a.created[0].name)), ".")
			}
			p.forecastAPI(crossstack.APIChange{Route: own[0].name, Snapshot: state.APISnapshot{Any: true}, Unserved: warning, Certain: true})
		}
	}
}

// newAPIs returns the new APIs that some resources belong to, in the order of the plans, and what the plans do with each.
func (d *deployment) newAPIs(plans []*Stack) (owners []node, apis map[node]*apiPlan) {
	apis = map[node]*apiPlan{}
	for _, p := range plans {
		for _, c := range p.View.Changes {
			api, known := resourcetype.APIOf(c.Type)
			if !known || !startsEmpty(c) || p.declared[c.LogicalID] == nil {
				continue
			}
			owner, found := d.references().newAPI(p, api, p.desired[c.LogicalID][api.IDProperty])
			if !found {
				continue
			}

			if apis[owner] == nil {
				apis[owner] = &apiPlan{}
				owners = append(owners, owner)
			}
			n := p.node(resourceNode, c.LogicalID)
			apis[owner].addChange(api, n, c)
			apis[owner].addDeclared(api, n)
		}
	}
	return owners, apis
}

// newAPI returns the API that an unknown ID of a plan stands for, if the deployment creates it.
func (g *references) newAPI(p *Stack, api resourcetype.API, id any) (owner node, found bool) {
	seen := map[node]bool{}
	for refs := intrinsic.HasUnknown(id); len(refs) == 1; refs = intrinsic.HasUnknown(owner.planned()) {
		if owner, _ = g.awaitedBy(p, refs[0]); owner.plan == nil || seen[owner] {
			break
		}
		if owner.kind == resourceNode {
			creates := func(c diff.Change) bool { return c.LogicalID == owner.name && c.Type == api.Type && startsEmpty(c) }
			return owner, slices.ContainsFunc(owner.plan.View.Changes, creates)
		}

		seen[owner] = true
		p = owner.evaluatedIn()
	}
	return node{}, false
}

// contains reports whether another stack is nested in this one, at any depth.
func (p *Stack) contains(other *Stack) bool {
	return other.parent != nil && (other.parent == p || p.contains(other.parent))
}

// withNewAPIs gives the changes of a stack's own run the IDs of the APIs that earlier stacks have created.
func (c *comparison) withNewAPIs(changes []crossstack.APIChange) []crossstack.APIChange {
	changes = slices.Clone(changes)
	for i, change := range changes {
		if declared := c.template.Resources[change.Route]; declared != nil {
			api, _ := resourcetype.APIOf(declared.Type)
			changes[i].API, _ = c.result.Desired[change.Route][api.IDProperty].(string)
		}
	}
	return changes
}
