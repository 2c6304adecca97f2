package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// A stage of API Gateway serves the snapshot that its deployment has taken. The CDK declares a new deployment when the template of a method
// changes, but not when only a value changes, such as the ARN of a recreated function. This file finds such changes, and warns of
// those that apis_redeploy.go does not give a new deployment.

// apiKey identifies an API that exists before the deploy.
type apiKey struct{ account, region, typeName, id string }

// apiPlan is what a deploy does with an API, in all of its stacks.
type apiPlan struct {
	// changed has the names of the changed methods and integrations. certain is false if all of them may turn out to be unchanged.
	changed []string
	certain bool
	// routes has those resources.
	routes []node
	// deployed is true if the deploy creates a deployment.
	deployed bool
	// automatic and manual say whether there are stages with and without AutoDeploy.
	automatic, manual bool
}

// keepsOldDeployment reports whether the deploy changes the API, and no stage will serve that change.
func (a apiPlan) keepsOldDeployment() bool {
	deploysItself := a.automatic && !a.manual
	return len(a.changed) > 0 && !a.deployed && !deploysItself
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
	return apiKey{p.View.Account, p.View.Region, api.Type, id}, api, known && id != ""
}

// changesRoutes reports whether a change alters what a new deployment of its API would serve.
func changesRoutes(api resourcetype.API, c diff.Change) bool {
	if c.Type == api.Type {
		return c.Action == diff.ActionUpdate && slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
			property, _, _ := strings.Cut(pc.Path, ".")
			return api.DefinesRoutes(property)
		})
	}
	switch {
	case !slices.Contains(api.Routing, c.Type):
		return false
	case c.Action == diff.ActionDelete:
		return !c.Retain && c.Leftover == ""
	}
	return c.Action == diff.ActionCreate || len(c.Changes) > 0
}

// apiPlans returns what the plans do with each API.
func apiPlans(plans []*Stack) map[apiKey]apiPlan {
	apis := map[apiKey]apiPlan{}
	for _, p := range plans {
		for _, c := range p.View.Changes {
			key, api, ok := p.apiOf(c.LogicalID, c.Type)
			if !ok {
				continue
			}
			a := apis[key]
			if changesRoutes(api, c) {
				a.changed = append(a.changed, c.Label(c.LogicalID))
				a.routes = append(a.routes, p.node(resourceNode, c.LogicalID))
				a.certain = a.certain || !c.Speculative
			}
			creates := c.Action == diff.ActionCreate || c.Action == diff.ActionReplace
			a.deployed = a.deployed || (c.Type == api.Deployment && creates)
			apis[key] = a
		}
	}
	if len(apis) == 0 {
		return nil
	}
	for _, p := range plans {
		for id, properties := range p.desired {
			if key, api, ok := p.apiOf(id, p.declared[id].Type); ok && p.declared[id].Type == api.Stage {
				a := apis[key]
				a.automatic = a.automatic || api.DeploysItself(properties)
				a.manual = a.manual || !api.DeploysItself(properties)
				apis[key] = a
			}
		}
	}
	return apis
}

// warnOfOldDeployments names each deployment that stays although the deploy changes its API and creates no other deployment of it.
func (d *deployment) warnOfOldDeployments() (diags diag.Diagnostics) {
	plans := withNested(d.plans)
	apis := apiPlans(plans)
	if len(apis) == 0 {
		return nil
	}
	for _, p := range plans {
		for _, id := range slices.Sorted(maps.Keys(p.desired)) {
			key, api, ok := p.apiOf(id, p.declared[id].Type)
			if ok && p.declared[id].Type == api.Deployment && apis[key].keepsOldDeployment() {
				diags = append(diags, p.oldDeploymentWarning(id, apis[key]))
			}
		}
	}
	return diags
}

func (p *Stack) oldDeploymentWarning(id string, a apiPlan) diag.Diagnostic {
	what := a.changed[0]
	if len(a.changed) > 1 {
		what += " and " + texts.Plural(len(a.changed)-1, "other resource")
	}
	changes := "may change "
	if a.certain {
		changes = "changes "
	}
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "api_not_deployed", Stack: p.View.Stack, LogicalID: id, Origin: p.origins.of(id),
		Summary: "the API keeps serving its old deployment " + p.origins.label(id),
		Detail:  "this deploy " + changes + what + ", and a stage serves such a change only from a new deployment",
		Next: "After this deploy, run `slipway deploy " + addrs.InCommand(addrs.Outermost(p.ref())) + " --exclusively --recreate " +
			ResourceAddress(p.View.Stack, id) + "`.",
	}
}
