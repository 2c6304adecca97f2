package planner

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A stage of API Gateway serves the snapshot that its deployment has taken. The CDK declares a new deployment when the template of a method
// changes, but not when only a value changes, such as a parameter or the ARN of a recreated function. This file finds such changes.

// apiKey identifies an API that exists before the deploy.
type apiKey struct{ account, region, id string }

// apiPlan is what a deploy does with an API, in all of its stacks.
type apiPlan struct {
	apiKey
	routes []route
	// deployments are those that the templates declare, and created are those of them that the deploy creates or replaces.
	deployments, created []node
	// leaving has the physical IDs of the deployments that the deploy removes or replaces.
	leaving []string
	// remembering are the stacks whose sidecars record what the API serves.
	remembering []*Stack
	// automatic and manual say whether there are stages with and without AutoDeploy.
	automatic, manual bool
	// deleted is true if the deployment deletes the API itself.
	deleted bool
	// unselected has the deployments in other stacks. It is set only by findUnselected.
	unselected unselectedDeployments
}

// route is a change of anything that a deployment's snapshot has, such as a method or the API's policy.
type route struct {
	node
	change diff.Change
}

// lingers reports whether the old resource of a replacement still answers requests until the cleanup.
func (r route) lingers() bool {
	certain := func(pc diff.PropertyChange) bool { return pc.Replacement == schema.ReplaceAlways && !pc.Unknown }
	c := r.change
	return c.Action == diff.ActionReplace && !c.DeleteFirst && !c.Retain && resourcetype.Of(c.Type).PublishedBy != "" && slices.ContainsFunc(c.Changes, certain)
}

// deploysItself reports whether AWS gives all stages of the API a new deployment after each change.
func (a *apiPlan) deploysItself() bool { return a.automatic && !a.manual }

// supersededIDs returns the sorted physical IDs of the deployments that must not outlast a change of the routes. One that stays beside a
// new deployment is pinned on purpose.
func (a *apiPlan) supersededIDs() []string {
	if len(a.created) > 0 {
		return collections.SortUnique(slices.Clone(a.leaving))
	}
	return collections.SortUnique(append(a.deployedIDs(), a.leaving...))
}

// deployedIDs returns the physical IDs that the declared and the unselected deployments have before the deploy.
func (a *apiPlan) deployedIDs() []string {
	ids := slices.Clone(a.unselected.ids)
	for _, n := range a.deployments {
		if deployed := workingstate.Entry(n.plan.current, n.name); deployed != nil {
			ids = append(ids, deployed.PhysicalID)
		}
	}
	return ids
}

// outdatedBy returns what a stack remembers of the API, and reports whether an earlier run has changed its routes without a deployment.
func (a *apiPlan) outdatedBy(p *Stack) (state.APISnapshot, bool) {
	snapshot, found := p.snapshots[a.id]
	if !found || snapshot.Routes == p.routeDigests[a.id] {
		return snapshot, false
	}

	stillExists := func(id string) bool { return slices.Contains(snapshot.Deployments, id) }
	return snapshot, snapshot.Any || slices.ContainsFunc(append(a.deployedIDs(), a.leaving...), stillExists)
}

// lacksEarlierRoutes reports whether an existing deployment is older than the routes that an earlier run has written.
func (a *apiPlan) lacksEarlierRoutes(n node) bool {
	deployed := workingstate.Entry(n.plan.current, n.name)
	return deployed != nil && slices.ContainsFunc(a.remembering, func(p *Stack) bool {
		snapshot, outdated := a.outdatedBy(p)
		return outdated && (snapshot.Any || slices.Contains(snapshot.Deployments, deployed.PhysicalID))
	})
}

// apiOf returns the API that a resource of the plan is, or belongs to. It returns false for other resources, and for a new API.
func (p *Stack) apiOf(logicalID, typeName string) (apiKey, resourcetype.API, bool) {
	api, known := resourcetype.APIOf(typeName)
	deployed := workingstate.Entry(p.current, logicalID)
	id, isText := p.desired[logicalID][api.IDProperty].(string)
	if !isText && deployed != nil {
		// The resource is removed, or it gets the ID from a nested stack or a custom resource that is updated.
		id, _ = deployed.Properties[api.IDProperty].(string)
	}
	if typeName == api.Type && deployed != nil {
		id = deployed.PhysicalID
	}
	return apiKey{p.View.Account, p.View.Region, id}, api, known && id != ""
}

// changesRoutes reports whether a change alters what a new deployment of its API would serve.
func changesRoutes(api resourcetype.API, c diff.Change) bool {
	if c.Type == api.Type {
		return c.Action == diff.ActionUpdate && slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
			property, _, _ := strings.Cut(pc.Path, ".")
			return api.Serves(property)
		})
	}
	switch {
	case !slices.Contains(api.Routing, c.Type):
		return false
	case c.Action == diff.ActionDelete: // The other types have an effect only through a route, which changes too.
		return !c.Retain && c.Leftover == "" && resourcetype.Of(c.Type).PublishedBy != ""
	}
	return c.Action == diff.ActionCreate || len(c.Changes) > 0
}

// takesSnapshot reports whether a change creates a deployment.
func takesSnapshot(api resourcetype.API, c diff.Change) bool {
	return c.Type == api.Deployment && (c.Action == diff.ActionCreate || c.Action == diff.ActionReplace)
}

// apiPlans returns what the plans do with each API, sorted by the API's ID.
func apiPlans(plans []*Stack) []*apiPlan {
	apis := map[apiKey]*apiPlan{}
	of := func(key apiKey) *apiPlan {
		apis[key] = cmp.Or(apis[key], &apiPlan{apiKey: key})
		return apis[key]
	}

	for _, p := range plans {
		for id := range p.snapshots {
			a := of(apiKey{p.View.Account, p.View.Region, id})
			a.remembering = append(a.remembering, p)
		}
		for _, c := range p.View.Changes {
			if key, api, ok := p.apiOf(c.LogicalID, c.Type); ok {
				of(key).addChange(api, p.node(resourceNode, c.LogicalID), c)
			}
		}
	}
	if len(apis) == 0 {
		return nil
	}

	for _, p := range plans {
		for _, id := range slices.Sorted(maps.Keys(p.desired)) {
			if key, api, ok := p.apiOf(id, p.declared[id].Type); ok && apis[key] != nil {
				apis[key].addDeclared(api, p.node(resourceNode, id))
			}
		}
	}
	return slices.SortedFunc(maps.Values(apis), func(a, b *apiPlan) int { return cmp.Compare(a.id, b.id) })
}

func (a *apiPlan) addChange(api resourcetype.API, n node, c diff.Change) {
	switch {
	case changesRoutes(api, c):
		a.routes = append(a.routes, route{n, c})
	case takesSnapshot(api, c):
		a.created = append(a.created, n)
	}

	a.deleted = a.deleted || (c.Type == api.Type && c.Action == diff.ActionDelete && c.Leftover == "" && !c.Retain)

	// No stage serves a deployment whose delete an earlier deploy has postponed.
	leaves := c.Action == diff.ActionReplace || (c.Action == diff.ActionDelete && c.Leftover == "" && !c.Postponed)
	if deployed := workingstate.Entry(n.plan.current, n.name); c.Type == api.Deployment && leaves && deployed != nil {
		a.leaving = append(a.leaving, deployed.PhysicalID)
	}
}

func (a *apiPlan) addDeclared(api resourcetype.API, n node) {
	switch n.plan.declared[n.name].Type {
	case api.Deployment:
		a.deployments = append(a.deployments, n)
	case api.Stage:
		a.addStage(api, n.plan.desired[n.name])
	}
}

func (a *apiPlan) addStage(api resourcetype.API, properties map[string]any) {
	automatic := api.DeploysItself(properties)
	a.automatic = a.automatic || automatic
	a.manual = a.manual || !automatic
}
