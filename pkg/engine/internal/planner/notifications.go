package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// The CDK's handler for the notifications of a bucket clears more than its resource has written. For a bucket that its stack owns, each
// request writes the whole configuration. For an imported bucket, a Delete removes the entries of all resources of its stack. This file
// refuses such a request if it would erase the entries of a subscriber, which is a resource of the second kind.

// subscriberKey returns the request.SlotHolder.Key of a bucket's subscribers.
func subscriberKey(account, bucket string) string {
	return runstore.Digest(account, "subscriber", bucket)[:32]
}

// subscriberOf returns a resource as a subscriber. The result is false if it is not one, or if its bucket is not known.
func subscriberOf(in addrs.StackRef, id, typeName string, properties map[string]any) (request.SlotHolder, bool) {
	bucket, managed := resourcetype.NotifyingBucket(typeName, properties)
	if bucket == "" || managed {
		return request.SlotHolder{}, false
	}
	return request.SlotHolder{Key: subscriberKey(in.Account, bucket), Stack: in.Name, Region: in.Region, LogicalID: id}, true
}

func sendsRequest(c diff.Change) bool {
	return c.Action != diff.ActionNone && !c.RecordOnly && (c.Action != diff.ActionDelete || !c.Retain)
}

// propertiesSent returns the properties that a handler gets for a change.
func (s *stackSlots) propertiesSent(c diff.Change) map[string]any {
	if was := workingstate.Entry(s.record, c.LogicalID); was != nil && c.Action == diff.ActionDelete {
		return was.ResolvedProperties()
	}
	return s.wanted[c.LogicalID].Properties
}

// rewritesNotifications reports whether the plan updates the whole notification configuration of an existing bucket.
func (s *stackSlots) rewritesNotifications() bool {
	for id, c := range s.changes {
		if bucket, managed := resourcetype.NotifyingBucket(c.Type, s.wanted[id].Properties); bucket != "" && managed && sendsRequest(c) {
			return true
		}
	}
	return false
}

// subscribers returns those that exist after the deployment. The new ones have the change request.SlotCreated.
func (d *deployment) subscribers() (all []request.SlotHolder) {
	planned := d.initialSlots()
	for _, s := range planned {
		for _, id := range slices.Sorted(maps.Keys(s.wanted)) {
			h, subscribes := subscriberOf(s.ref, id, s.wanted[id].Type, s.wanted[id].Properties)
			if !subscribes {
				continue
			}
			if workingstate.Entry(s.record, id) == nil {
				h.Change = request.SlotCreated
			}
			all = append(all, h)
		}
	}

	for _, account := range slices.Sorted(maps.Keys(d.owners.found)) {
		for _, h := range d.owners.found[account] {
			if !slices.ContainsFunc(planned, func(s *stackSlots) bool { return s.ref.Account == account && s.has(h) }) {
				all = append(all, h)
			}
		}
	}
	return all
}

// outermostIndex returns the index of the plan that has a stack of an account, or -1. It is also -1 if a stack has errors.
func (d *deployment) outermostIndex(account, region, name string) int {
	if len(d.plans) != len(d.req.Stacks) {
		return -1
	}
	root := addrs.Outermost(addrs.StackRef{Account: account, Region: region, Name: name})
	return slices.IndexFunc(d.req.Stacks, func(s request.Stack) bool { return s.Account == account && s.Region == region && s.Name == root.Name })
}

// orderSubscribers makes the stack of a new subscriber wait for the stack that rewrites the bucket's notifications, unless that one has to
// wait for it.
func (d *deployment) orderSubscribers() {
	for _, h := range d.subscribers() {
		for _, s := range d.initialSlots() {
			if h.Change != request.SlotCreated || !s.rewrites(h.Key) {
				continue
			}
			owner := d.outermostIndex(s.ref.Account, s.ref.Region, s.ref.Name)
			subscriber := d.outermostIndex(s.ref.Account, h.Region, h.Stack)
			if owner < 0 || subscriber < 0 || owner == subscriber {
				continue
			}

			order, _ := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
			ownerID := order[owner].ID()
			subscriberID := order[subscriber].ID()
			if !resolver.DependsOn(order, ownerID, subscriberID) && !resolver.DependsOn(order, subscriberID, ownerID) {
				d.plans[subscriber].Reads = append(d.plans[subscriber].Reads, ownerID)
			}
		}
	}
}

// rewrites reports whether the plan writes the whole notification configuration of the bucket with the given subscriberKey.
func (s *stackSlots) rewrites(key string) bool {
	for _, c := range s.changes {
		bucket, managed := resourcetype.NotifyingBucket(c.Type, s.propertiesSent(c))
		if managed && sendsRequest(c) && subscriberKey(s.ref.Account, bucket) == key {
			return true
		}
	}
	return false
}

// writeOrder reports whether the request of a bucket's owner, which may be a delete, precedes that of a new subscriber in another stack.
type writeOrder func(owner addrs.StackRef, subscriber request.SlotHolder, deletes bool) bool

// writesFirst is the writeOrder of the deployment.
func (d *deployment) writesFirst(owner addrs.StackRef, subscriber request.SlotHolder, deletes bool) bool {
	i := d.outermostIndex(owner.Account, owner.Region, owner.Name)
	k := d.outermostIndex(owner.Account, subscriber.Region, subscriber.Stack)
	if i < 0 || k < 0 || i == k {
		return true // The deployment fails anyway, or the template orders its nested stacks.
	}

	order, cleanups := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
	_, deferred := cleanups[order[i].ID()]
	return resolver.DependsOn(order, order[k].ID(), order[i].ID()) && (!deletes || !deferred)
}

// checkNotifications refuses the requests that would erase the notifications of a subscriber.
func (d *deployment) checkNotifications() (diags diag.Diagnostics) {
	subscribers := d.subscribers()
	for _, p := range withNested(d.plans) {
		if p.slots.initial == nil {
			continue
		}
		for _, c := range p.View.Changes {
			if sendsRequest(c) && c.Leftover == "" {
				diags = append(diags, p.slots.initial.refuseErasure(c, subscribers, d.writesFirst)...)
			}
		}
	}
	return diags
}

func (s *stackSlots) refuseErasure(c diff.Change, subscribers []request.SlotHolder, first writeOrder) diag.Diagnostics {
	deletes := c.Action == diff.ActionDelete
	bucket, managed := resourcetype.NotifyingBucket(c.Type, s.propertiesSent(c))
	if bucket == "" || (!managed && !deletes) || s.deleted[bucket] {
		return nil
	}

	key := subscriberKey(s.ref.Account, bucket)
	i := slices.IndexFunc(subscribers, func(other request.SlotHolder) bool {
		switch {
		case other.Key != key:
			return false
		case !s.has(other):
			return managed && (other.Change != request.SlotCreated || !first(s.ref, other, deletes))
		}
		comesLater := !deletes && other.Change == request.SlotCreated && s.dependsOn(other.LogicalID, c.LogicalID)
		return !comesLater
	})
	if i < 0 {
		return nil
	}

	other := s.name(holding{SlotHolder: subscribers[i]})
	d := diag.Diagnostic{
		Severity: diag.Error, Stack: s.ref.Name, LogicalID: c.LogicalID,
		Summary: c.LogicalID + " would erase the notifications of " + other,
		Detail:  "its handler writes the whole notification configuration of the bucket " + bucket,
		Next:    "Set the context key @aws-cdk/aws-s3:keepNotificationInImportedBucket to true in cdk.json. The handler then keeps the other notifications.",
	}
	switch {
	case !managed:
		d.Detail = "at a Delete, its handler removes all notifications that this stack has added to the bucket " + bucket
		d.Next = "If it was only renamed, run `slipway refactor --write` first. Otherwise remove both in one deploy, and add " + other + " again in the next."
	case deletes:
		d.Next += " Deploy that while " + c.LogicalID + " is still in the app, and remove it afterwards."
	}
	return diag.Diagnostics{d}
}

// dependsOn reports whether one resource of the template depends on another, directly or not.
func (s *stackSlots) dependsOn(id, on string) bool {
	seen := map[string]bool{}
	for open := []string{id}; len(open) > 0; open = open[1:] {
		if !seen[open[0]] {
			seen[open[0]] = true
			open = append(open, s.wanted[open[0]].Dependencies...)
		}
	}
	return seen[on]
}
