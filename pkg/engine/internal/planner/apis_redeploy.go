package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// If a function is recreated without a change of the template, the CDK declares no new deployment, and the API's stages would go on
// calling the deleted function. This file replaces those deployments in the same deploy. CloudFormation has no such case.

// functionInARN matches the name of a function in its ARN, also within the URI of an integration.
var functionInARN = lazy.Regexp(`:function:([\w-]+)`)

// redeployAPIs is the revision for the deployments whose snapshots call a recreated function.
func (d *deployment) redeployAPIs(context.Context) (revised bool, _ error) {
	if d.at.command != runlog.CommandDeploy || d.diags.HasErrors() {
		return false, nil
	}

	for _, n := range outdatedDeployments(d.req.Stacks, d.plans) {
		family := familyID(n.plan.ref())
		path := crossstack.Path(n.plan.View.Stack, n.name)
		if !slices.Contains(d.redeployed[family], path) {
			d.redeployed = collections.Merge(d.redeployed, map[string][]string{family: collections.SortUnique(append(d.redeployed[family], path))})
			revised = true
		}
	}

	if revised {
		d.forgetPrediction()
	}
	return revised, nil
}

// outdatedDeployments returns the deployments that have to be replaced, because their API gets a recreated function. It leaves out one
// that does not wait for the changed methods, whose new snapshot might have the old function again. warnOfOldDeployments names that one.
func outdatedDeployments(stacks []request.Stack, roots []*Stack) (outdated []node) {
	plans := withNested(roots)
	apis := apiPlans(plans)
	var g *references

	for _, p := range plans {
		for id := range p.desired {
			key, api, ok := p.apiOf(id, p.declared[id].Type)
			if !ok || p.declared[id].Type != api.Deployment || !apis[key].keepsOldDeployment() {
				continue
			}
			if g == nil {
				g = newReferences(stacks, roots) // The plans are not final yet.
			}

			n := p.node(resourceNode, id)
			callers := slices.DeleteFunc(slices.Clone(apis[key].routes), func(route node) bool { return !g.getsRecreatedFunction(route) })
			if len(callers) > 0 && g.waitsForAll(n, callers, stacks) {
				outdated = append(outdated, n)
			}
		}
	}
	return outdated
}

// getsRecreatedFunction reports whether an existing method, integration, authorizer or OpenAPI document refers to a recreated function.
func (g *references) getsRecreatedFunction(route node) bool {
	deployed := workingstate.Entry(route.plan.current, route.name)
	functions := g.functionsOf(route)
	if deployed == nil || len(functions) == 0 {
		return false
	}

	requested := func(function node) bool {
		_, found := function.plan.input.Recreate[function.name]
		return found
	}
	if slices.ContainsFunc(functions, requested) {
		return true
	}

	// The function was removed from the state after its deletion, or an earlier run has replaced it and then stopped.
	for _, text := range jsonvalue.Texts(deployed.Properties) {
		for _, match := range functionInARN().FindAllStringSubmatch(text, -1) {
			if !physical.Mentions(route.plan.desired[route.name], match[1:]) && !g.tracksFunction(match[1]) {
				return true
			}
		}
	}
	return false
}

// functionsOf returns the functions whose values reach a resource, directly or through their aliases and versions.
func (g *references) functionsOf(reader node) (functions []node) {
	g.walk([]node{reader}, func(_ node, e edge) bool {
		if e.kind == orderEdge || e.to.kind != resourceNode {
			return e.kind != orderEdge
		}

		declared := e.to.plan.declared[e.to.name]
		if declared == nil {
			return false
		}
		if resourcetype.Of(declared.Type).IsFunction {
			functions = append(functions, e.to)
		}
		return slices.Contains(resourcetype.WholeProperties(declared.Type), "FunctionName")
	})
	return functions
}

// tracksFunction reports whether the state of a planned stack has a function with the name.
func (g *references) tracksFunction(name string) bool {
	for _, p := range g.plans {
		if p.current == nil {
			continue
		}
		for _, r := range p.current.Resources {
			if resourcetype.Of(r.ResourceType).IsFunction && physical.Mentions(r.PhysicalID, []string{name}) {
				return true
			}
		}
	}
	return false
}

// waitsForAll reports whether a resource is deployed after each of some others, for its own dependencies or for those of its stack.
func (g *references) waitsForAll(n node, others []node, stacks []request.Stack) bool {
	needed := map[node]bool{}
	g.walk([]node{n}, func(_ node, e edge) bool {
		needed[e.to] = true
		return true
	})

	rootOf := func(n node) request.Stack {
		return stacks[slices.IndexFunc(stacks, func(s request.Stack) bool { return familyID(s.StackRef) == familyID(n.plan.ref()) })]
	}
	return !slices.ContainsFunc(others, func(other node) bool {
		return !needed[other] && !slices.Contains(rootOf(n).DependsOn, rootOf(other).ID())
	})
}

// redeploys reports whether the plan of the deployment has decided to replace a resource of the compared stack for a recreated function.
func (c *comparison) redeploys(logicalID string) bool {
	return slices.Contains(c.req.Forecast.Redeployed, crossstack.Path(c.stack.Name, logicalID))
}

// withoutRedeployed returns the changes other than those replacements.
func (c *comparison) withoutRedeployed(changes []diff.Change) []diff.Change {
	return slices.DeleteFunc(slices.Clone(changes), func(change diff.Change) bool { return c.redeploys(change.LogicalID) })
}
