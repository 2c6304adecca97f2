package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// A new subscriber has to add its notifications after the bucket's owner has written the whole configuration. This file orders the two
// wherever their buckets may be the same.

// place is a resource in the plan of a stack. logicalID is "" for any resource of a stack that could not be compared.
type place struct {
	in        *Stack
	logicalID string
}

// orderSubscribers makes each new subscriber wait for the owners that may rewrite its bucket's notifications, unless those have to wait
// for it. A stack that could not be compared may have either.
func (d *deployment) orderSubscribers() {
	var owners, added []notifier
	for _, p := range withNested(d.plans) {
		owners = append(owners, d.rewritersIn(p)...)
	}
	for _, n := range d.subscribers() {
		if n.Change == request.SlotCreated {
			added = append(added, n)
		}
	}
	for _, n := range added {
		d.orderAfterOwners(n, owners)
	}

	for _, p := range withNested(d.plans) {
		if !p.changesUnseen() {
			continue
		}
		unseen := newNotifier(p, "", "")
		unseen.Change = request.SlotCreated
		d.orderAfterOwners(unseen, owners)
		for _, n := range added {
			d.orderAfterOwners(n, []notifier{unseen})
		}
	}
}

func (d *deployment) orderAfterOwners(subscriber notifier, owners []notifier) {
	for _, owner := range owners {
		if !owner.mayReach(subscriber) {
			continue
		}
		i, k := d.indexesOf(owner, subscriber)
		switch {
		case i < 0 || k < 0:
		case i != k:
			d.runAfter(k, i)
		default:
			orderInFamily(owner.at, subscriber.at)
		}
	}
}

func (d *deployment) indexesOf(owner, subscriber notifier) (int, int) {
	return d.outermostIndex(owner.account, owner.Region, owner.Stack), d.outermostIndex(subscriber.account, subscriber.Region, subscriber.Stack)
}

// inCommonStack returns the innermost stack that contains two resources of one family, and their logical IDs or those of their nested
// stacks in it.
func inCommonStack(a, b place) (common *Stack, first, second string) {
	outward := func(p place) place {
		if p.in.parent == nil {
			return place{}
		}
		return place{p.in.parent, p.in.View.Nested.LogicalID}
	}
	for ; a.in != nil; a = outward(a) {
		for other := b; other.in != nil; other = outward(other) {
			if other.in == a.in {
				return a.in, a.logicalID, other.logicalID
			}
		}
	}
	return nil, "", ""
}

// orderInFamily makes one resource wait for another of the same family of nested stacks, unless that one has to wait for it.
func orderInFamily(earlier, later place) {
	p, first, second := inCommonStack(earlier, later)
	if p == nil || p.slots.initial == nil {
		return
	}
	s := p.slots.initial
	want, stays := s.wanted[second]
	if _, precedes := s.wanted[first]; !stays || !precedes || s.dependsOn(first, second) || s.dependsOn(second, first) {
		return
	}

	want.Dependencies = append(slices.Clone(want.Dependencies), first)
	s.wanted[second] = want

	root := p.outermost()
	if root.slots.waits == nil {
		root.slots.waits = map[string][]string{}
	}
	key := waitKey(p.View.Stack, second)
	root.slots.waits[key] = append(root.slots.waits[key], first)
}

// waitKey returns a key of request.Planned.Waits.
func waitKey(stack, logicalID string) string { return stack + "/" + logicalID }

// withWaits adds the dependencies of request.Planned.Waits to the plan of a stack.
func withWaits(p plan.Plan, stack string, waits map[string][]string) plan.Plan {
	if len(waits) == 0 {
		return p
	}

	ordered := p
	ordered.Operations = slices.Clone(p.Operations)
	for i, op := range p.Operations {
		for _, on := range waits[waitKey(stack, op.ID)] {
			planned := slices.ContainsFunc(p.Operations, func(other plan.Operation) bool { return other.ID == on && other.Phase == op.Phase })
			if planned && !slices.Contains(op.DependsOn, on) {
				ordered.Operations[i].DependsOn = append(slices.Clone(ordered.Operations[i].DependsOn), on)
			}
		}
	}
	if ordered.Validate() != nil {
		return p // Only a rollback to another template can order them the other way round.
	}
	return ordered
}

// writesFirst reports whether the request of a bucket's owner precedes that of a new subscriber.
func (d *deployment) writesFirst(owner, subscriber notifier, c diff.Change) bool {
	deletes := c.Action == diff.ActionDelete
	i, k := d.indexesOf(owner, subscriber)
	if i < 0 || k < 0 {
		return true // The deployment fails anyway.
	}
	if i == k {
		p, first, second := inCommonStack(owner.at, subscriber.at)
		return !deletes && p != nil && p.slots.initial != nil && p.slots.initial.dependsOn(second, first)
	}

	order, cleanups := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
	_, deferred := cleanups[order[i].ID()]
	if resolver.DependsOn(order, order[k].ID(), order[i].ID()) {
		return !deletes || !deferred
	}
	return owner.Key != subscriber.Key && !owner.at.in.slots.initial.hasResource(owner.bucket) // An earlier stack can't use a new bucket.
}
