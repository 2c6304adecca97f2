package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Package stability decides which operations a run awaits. This file describes the plans to it, and applies its verdicts.

// awaitInStack judges the stack alone, and marks the operations that need a full wait. postponed is stability.Stack.Postponed.
func (c *comparison) awaitInStack(postponed map[string]bool) stability.Decision {
	ops := c.plan.file.Plan.Operations
	mode := c.req.Options.Wait

	// Record is what is deployed. The state that was compared differs from it: there, reused resources have replaced the current ones.
	c.plan.stability = stability.Stack{
		Desired: c.result.Desired, Deployed: c.working.Record, Unseen: slices.Sorted(maps.Keys(c.plan.unseen)), Postponed: postponed,
		HandlerWaits: map[string]bool{}, DropsImports: c.plan.dropsImports, Watch: c.req.Watch, Iterates: c.req.Watch || c.req.Hotswap,
	}
	s := c.plan.stability
	s.Operations = ops
	if !s.NeedsDecision() {
		return stability.Decision{}
	}

	takenOver := map[string]bool{}
	for _, change := range c.result.Changes {
		takenOver[change.LogicalID] = change.Unfinished && stability.UnfinishedMode(mode, c.req.Watch) != provider.WaitNone
	}
	s.Awaited = func(id string) bool { return takenOver[id] || c.req.Forecast.Awaits(crossstack.Path(c.stack.Name, id)) }
	for _, op := range ops {
		s.HandlerWaits[op.ID] = s.Late(op) && c.handlerWaits(op)
	}

	decision := stability.Alone(mode, &s, c.result.Dependencies).Decide()
	for i, op := range ops {
		ops[i].Await = decision.Await[stability.Node{Name: op.ID}]
	}
	return decision
}

// handlerWaits reports whether an operation goes through CloudFormation, or through Cloud Control, whose handlers wait as long.
func (c *comparison) handlerWaits(op plan.Operation) bool {
	route, _ := c.route(c.req.Options, c.facts.Types, c.working.Persisted, op.LogicalID, op.Type, c.result.Desired[op.LogicalID])
	return route == provider.RouteCloudControl || route == provider.RouteCloudFormation
}

// wholeStack is the logical ID of the operation that stands for an outermost stack whose changes are unknown.
const wholeStack = ""

// awaitAcrossStacks judges all stacks of a deploy together. It tells their runs in the forecast what they have to await and to postpone.
func (d *deployment) awaitAcrossStacks() {
	all := withNested(d.plans)
	if len(all) < 2 || d.at.command != runlog.CommandDeploy {
		return
	}
	stacks := describeStacks(all)
	if !slices.ContainsFunc(stacks, (*stability.Stack).NeedsDecision) {
		return
	}

	prunes := deployedCount(d.req.Stacks) < len(d.req.Stacks)
	whole := stability.Deployment{
		Mode: d.req.Options.Wait, Stacks: stacks, Needs: d.references().needs(), Follows: d.cleanupOrder(all), CannotPostpone: prunes,
	}
	decision := whole.Decide()
	d.postponeAcrossStacks(all, decision, whole.Follows)

	for i, p := range all {
		s := stacks[i]
		root := p.outermost()
		for _, op := range s.Operations {
			switch {
			case !decision.Await[stability.Node{Stack: s.ID, Name: op.ID}]:
			case op.LogicalID == wholeStack:
				root.Forecast.Awaited = append(root.Forecast.Awaited, p.View.Stack)
			default:
				root.Forecast.Awaited = append(root.Forecast.Awaited, crossstack.Path(p.View.Stack, op.LogicalID))
			}
		}
		for k, op := range p.file.Plan.Operations { // A rehearsal plays these operations.
			p.file.Plan.Operations[k].Await = op.Await || decision.Await[stability.Node{Stack: s.ID, Name: op.ID}]
		}
	}
	for _, root := range d.plans {
		slices.Sort(root.Forecast.Awaited)
	}
}

// cleanupOrder returns stability.Deployment.Follows. A cleanup follows its own outermost stack, the stacks that are deployed before that,
// and the readers for which it is deferred. No other stack is ordered, so no wait could protect it.
func (d *deployment) cleanupOrder(all []*Stack) func(stack, other string) bool {
	order, cleanups := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
	outermost := map[string]string{}
	for _, p := range all {
		outermost[runstore.StackID(p.ref())] = d.req.Stacks[slices.Index(d.plans, p.outermost())].ID()
	}

	before := map[string]map[string]bool{}
	return func(stack, other string) bool {
		id := outermost[stack]
		if before[id] == nil {
			before[id] = resolver.DependenciesOf(order, append([]string{id}, cleanups[id]...)...)
		}
		return before[id][outermost[other]]
	}
}

// needs returns the dependencies of all resources, and of the values between them.
func (g *references) needs() map[stability.Node][]stability.Node {
	ids := map[*Stack]string{}
	var resources []node
	for _, p := range g.plans {
		ids[p] = runstore.StackID(p.ref())
		resources = append(resources, p.node(resourceNode, wholeStack))
		for id := range p.desired {
			resources = append(resources, p.node(resourceNode, id))
		}
	}
	describe := func(n node) stability.Node {
		switch {
		case n.plan == nil:
			return stability.Node{Stack: string(n.kind) + " " + n.scope, Name: n.name}
		case n.kind != resourceNode: // A name with a space is not a logical ID.
			return stability.Node{Stack: ids[n.plan], Name: string(n.kind) + " " + n.name}
		}
		return stability.Node{Stack: ids[n.plan], Name: n.name}
	}
	needs := map[stability.Node][]stability.Node{}
	g.walk(resources, func(from node, e edge) bool {
		user := describe(from)
		needs[user] = append(needs[user], describe(e.to))
		return true
	})
	return needs
}

func (p *Stack) outermost() *Stack {
	for p.parent != nil {
		p = p.parent
	}
	return p
}

// opaqueStack describes an outermost stack by a single operation.
func opaqueStack(p *Stack, action plan.Action) *stability.Stack {
	return &stability.Stack{
		ID: runstore.StackID(p.ref()), Operations: []plan.Operation{{LogicalID: wholeStack, Action: action}}, Opaque: map[string]bool{wholeStack: true},
	}
}

// describeStacks describes each of the plans, among which a nested stack follows its parent.
func describeStacks(all []*Stack) (stacks []*stability.Stack) {
	described := map[*Stack]*stability.Stack{}
	for _, p := range all {
		s := new(p.stability)
		switch {
		case p.View.Undecided != "" && p.isNew:
			s = opaqueStack(p, plan.ActionCreate)
		case p.View.Undecided != "":
			s = opaqueStack(p, plan.ActionUpdate)
		default:
			s.ID = runstore.StackID(p.ref())
			s.Operations = p.expectedOperations()
			s.Opaque = map[string]bool{}
		}
		if s.Deployed == nil {
			s.Deployed = p.current
		}
		if p.parent != nil {
			described[p.parent].Opaque[p.View.Nested.LogicalID] = p.isUndecided()
		}
		described[p] = s
		stacks = append(stacks, s)
	}
	return stacks
}

// expectedOperations returns the operations of a plan, without those that the prediction has found to do nothing, and without the cleanups
// of nested stacks, which have plans of their own.
func (p *Stack) expectedOperations() []plan.Operation {
	changes := map[string]bool{}
	for _, c := range p.View.Changes {
		changes[c.LogicalID] = changes[c.LogicalID] || c.Action != diff.ActionNone
	}
	return slices.DeleteFunc(slices.Clone(p.file.Plan.Operations), func(op plan.Operation) bool {
		nestedCleanup := isCleanup(op) && resourcetype.IsStack(op.Type)
		return op.Speculative && (nestedCleanup || !changes[op.LogicalID])
	})
}
