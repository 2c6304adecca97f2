package planner

import (
	"context"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// If the template declares no new deployment for a changed route, the API's stages would go on serving the old one. This file replaces
// those deployments, after the routes. CloudFormation does not.

// redeployAPIs is the revision for the deployments whose snapshots are outdated, or will be.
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

// outdatedDeployments returns the deployments that have to be replaced: those that lack the routes of an earlier run, and those that can
// follow a route which this deploy changes. If the template has a new deployment of the API, the others stay as they are.
func outdatedDeployments(stacks []request.Stack, roots []*Stack) (outdated []node) {
	var g *references
	for _, a := range apiPlans(withNested(roots)) {
		if len(a.created) > 0 || a.deploysItself() {
			continue
		}
		if g == nil && len(a.routes) > 0 {
			g = newReferences(stacks, roots) // The plans are not final yet.
		}

		for _, n := range a.deployments {
			if a.lacksEarlierRoutes(n) || len(g.missedBy(n, a.routes, stacks)) < len(a.routes) {
				outdated = append(outdated, n)
			}
		}
	}
	return outdated
}

// missedBy returns those of the changed routes that a new snapshot of a deployment may lack, because it does not come after them.
func (g *references) missedBy(deployment node, routes []route, stacks []request.Stack) []route {
	if len(routes) == 0 {
		return nil
	}

	needed := g.neededBy(deployment)
	earlier := familiesBefore(deployment.plan, stacks)
	return slices.DeleteFunc(slices.Clone(routes), func(r route) bool {
		switch {
		case earlier[familyID(r.plan.ref())]:
			return true
		case r.plan == deployment.plan: // See planSnapshots, and the early deletes of package diff.
			return !r.lingers() && (needed[r.node] || !g.neededBy(r.node)[deployment])
		case r.change.Action == diff.ActionDelete || r.lingers(): // The cleanup of a family comes after all its creates.
			return false
		}
		return needed[r.node]
	})
}

// neededBy returns everything that a node waits for.
func (g *references) neededBy(n node) map[node]bool {
	needed := map[node]bool{}
	g.walk([]node{n}, func(_ node, e edge) bool {
		needed[e.to] = true
		return true
	})
	return needed
}

// familiesBefore returns the familyID of each stack that the family of p depends on, directly or not.
func familiesBefore(p *Stack, stacks []request.Stack) map[string]bool {
	earlier := map[string]bool{}
	for queue := []string{familyID(p.ref())}; len(queue) > 0; queue = queue[1:] {
		i := slices.IndexFunc(stacks, func(s request.Stack) bool { return familyID(s.StackRef) == queue[0] })
		for _, s := range stacks {
			if family := familyID(s.StackRef); !earlier[family] && slices.Contains(stacks[i].DependsOn, s.ID()) {
				earlier[family] = true
				queue = append(queue, family)
			}
		}
	}
	return earlier
}

// planSnapshots reads what the stack's APIs serve, and lets each new deployment wait for its changed routes.
func (c *comparison) planSnapshots(context.Context) (err error) {
	c.plan.file.APIs = c.withNewAPIs(c.req.Forecast.APIs[c.stack.Name])
	if c.plan.snapshots, err = c.working.APISnapshots(c.States.Of(c.stack.State())); err != nil {
		return err
	}
	if c.plan.routeDigests, err = workingstate.RouteDigests(c.working.Persisted, c.working.Masked); err != nil {
		return err
	}

	for _, change := range c.result.Changes {
		if api, known := resourcetype.APIOf(change.Type); known && takesSnapshot(api, change) {
			c.orderAfterRoutes(api, change.LogicalID)
		}
	}
	return nil
}

// orderAfterRoutes makes the operation of a deployment wait for the writes of its API's routes, except for those that wait for it.
func (c *comparison) orderAfterRoutes(api resourcetype.API, id string) {
	ops := c.plan.file.Plan.Operations
	i := slices.IndexFunc(ops, func(op plan.Operation) bool { return op.ID == id })
	if i < 0 {
		return
	}

	later := c.plan.file.Plan.WithDependents([]string{id})
	for _, op := range ops {
		writesRoute := op.ID == op.LogicalID && op.Phase == plan.PhaseForward && slices.Contains(api.Routing, op.Type)
		sameAPI := reflect.DeepEqual(c.result.Desired[op.LogicalID][api.IDProperty], c.result.Desired[id][api.IDProperty])
		if writesRoute && sameAPI && !later[op.ID] && !slices.Contains(ops[i].DependsOn, op.ID) {
			ops[i].DependsOn = append(slices.Clip(ops[i].DependsOn), op.ID)
		}
	}
}

// beginAPIs records in the working state what the APIs serve whose routes the run changes.
func (f File) beginAPIs(ws *workingstate.State) {
	for _, change := range f.APIs {
		if change.API != "" {
			ws.NoteAPISnapshot(change.API, change.Snapshot)
		}
	}
}

// redeploys reports whether the plan of the deployment has decided to replace an outdated deployment of the compared stack.
func (c *comparison) redeploys(logicalID string) bool {
	return slices.Contains(c.req.Forecast.Redeployed, crossstack.Path(c.stack.Name, logicalID))
}

// withoutRedeployed returns the changes other than those replacements.
func (c *comparison) withoutRedeployed(changes []diff.Change) []diff.Change {
	return slices.DeleteFunc(slices.Clone(changes), func(change diff.Change) bool { return c.redeploys(change.LogicalID) })
}
