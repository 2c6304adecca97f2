package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/stability"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Package stability decides which operations a run awaits. This file describes the plans to it, and applies its verdicts.

// awaitInStack marks the operations that need a full wait, and removes the resources that the run awaits from earlier. It returns the
// deletes that the other operations block, by the logical ID of the user.
func (c *comparison) awaitInStack(earlier map[string][]plan.Operation) map[string][]plan.Operation {
	ops := c.plan.file.Plan.Operations
	mode := c.req.Options.Wait
	// Record is what is deployed. The state that was compared differs from it: there, reused resources have replaced the current ones.
	c.plan.stability = stability.Stack{Desired: c.result.Desired, Deployed: c.working.Record, Earlier: collections.Merge(earlier), DropsImports: c.plan.dropsImports}
	c.plan.stability.Watch = c.req.Watch
	s := c.plan.stability
	s.Operations = ops
	takenOver := map[string]bool{}
	for _, change := range c.result.Changes {
		takenOver[change.LogicalID] = change.Unfinished && stability.UnfinishedMode(mode, c.req.Watch) != provider.WaitNone
	}
	s.Awaited = func(id string) bool { return takenOver[id] || c.req.Forecast.Awaits(crossstack.Path(c.stack.Name, id)) }

	var verdicts map[stability.Node]stability.Verdict
	if s.HasLate() {
		verdicts = stability.Alone(mode, &s, c.result.Dependencies).Decide()
	}

	held := map[string][]plan.Operation{}
	for i, op := range ops {
		v := verdicts[stability.Node{Name: op.ID}]
		ops[i].Await = v.Await
		waits := !s.Late(op) || v.Await || mode == provider.WaitFull || c.handlerWaits(op)
		switch {
		case waits && c.finishesCutOff(op):
			delete(earlier, op.LogicalID)
		case !s.Late(op) || !s.ServesOldConfiguration(op):
		case waits:
			if !op.Speculative {
				delete(earlier, op.LogicalID)
			}
		case len(v.Postponed) > 0:
			held[op.LogicalID] = v.Postponed
			if stability.WorthWaiting(v.Postponed) {
				c.warnPostponed(op.LogicalID, v.Postponed, whyNotAwaited(mode, op.LogicalID))
			}
		}
	}
	return held
}

// finishesCutOff reports whether an operation sends an update again that was cut off, in a run that waits for unfinished resources.
func (c *comparison) finishesCutOff(op plan.Operation) bool {
	entry := workingstate.Entry(c.working.Record, op.LogicalID)
	cutOff := unfinished.Of(entry) != nil && !unfinished.Awaits(entry)
	waits := stability.UnfinishedMode(c.req.Options.Wait, c.req.Watch) != provider.WaitNone
	return op.Action == plan.ActionUpdate && cutOff && waits
}

func whyNotAwaited(mode provider.WaitMode, logicalID string) string {
	if mode == provider.WaitNone {
		return "--no-wait does not wait for the update of " + logicalID
	}
	return "watch does not wait for " + logicalID + ", which is unfinished"
}

// skipsUnfinished reports whether --no-wait or watch may leave a resource unfinished, which may then still use the values that it has imported.
func (c *comparison) skipsUnfinished() bool {
	mode := stability.UnfinishedMode(c.req.Options.Wait, c.req.Watch)
	return mode == provider.WaitNone && slices.ContainsFunc(c.plan.file.Plan.Operations, func(op plan.Operation) bool {
		return op.Action == plan.ActionUpdate && !op.Await && unfinished.Awaits(workingstate.Entry(c.working.Record, op.LogicalID))
	})
}

// handlerWaits reports whether an operation goes through CloudFormation, or through Cloud Control, whose handlers wait as long.
func (c *comparison) handlerWaits(op plan.Operation) bool {
	route, _ := c.route(c.req.Options, c.facts.Types, c.working.Persisted, op.LogicalID, op.Type, c.result.Desired[op.LogicalID])
	return route == provider.RouteCloudControl || route == provider.RouteCloudFormation
}

// wholeStack is the logical ID of the operation that stands for an outermost stack whose changes are unknown.
const wholeStack = ""

// awaitAcrossStacks judges all stacks of a deploy together. It tells their runs in the forecast what they have to await.
func (d *deployment) awaitAcrossStacks() {
	all := withNested(d.plans)
	if len(all) < 2 || d.at.command != runlog.CommandDeploy || d.req.Options.Wait == provider.WaitFull {
		return
	}
	stacks := describeStacks(all)
	if !slices.ContainsFunc(stacks, (*stability.Stack).HasLate) {
		return
	}
	users := d.usersOfDeleted()
	for i, p := range all {
		stacks[i].UsesDeleted = users[p.outermost()]
	}
	verdicts := stability.Deployment{Mode: d.req.Options.Wait, Stacks: stacks, Needs: d.references().needs()}.Decide()
	for i, p := range all {
		s := stacks[i]
		root := p.outermost()
		for _, op := range s.Operations {
			switch {
			case !verdicts[stability.Node{Stack: s.ID, Name: op.ID}].Await:
			case op.LogicalID == wholeStack:
				root.Forecast.Awaited = append(root.Forecast.Awaited, p.View.Stack)
			default:
				root.Forecast.Awaited = append(root.Forecast.Awaited, crossstack.Path(p.View.Stack, op.LogicalID))
			}
		}
		for k, op := range p.file.Plan.Operations { // A rehearsal plays these operations.
			p.file.Plan.Operations[k].Await = op.Await || verdicts[stability.Node{Stack: s.ID, Name: op.ID}].Await
		}
	}
	for _, root := range d.plans {
		slices.Sort(root.Forecast.Awaited)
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
			s.Parent = described[p.parent]
			s.LogicalID = p.View.Nested.LogicalID
			s.Parent.Opaque[s.LogicalID] = p.isUndecided()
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

// usersOfDeleted returns the outermost stacks that a deferred cleanup or a prune waits for. The state does not say which of their resources
// have used the other stack.
func (d *deployment) usersOfDeleted() map[*Stack]bool {
	prunes := deployedCount(d.req.Stacks) < len(d.req.Stacks)
	_, cleanups := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
	readers := map[string]bool{}
	for _, ids := range cleanups {
		for _, id := range ids {
			readers[id] = true
		}
	}
	users := map[*Stack]bool{}
	for i, p := range d.plans {
		users[p] = prunes || readers[d.req.Stacks[i].ID()]
	}
	return users
}
