package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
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

// notifier is a resource that writes the notifications of a bucket.
type notifier struct {
	request.SlotHolder
	account string
	// at is the zero value for a stack outside the deployment.
	at place
	// bucket is the result of bucketOf. It is not set for a stack outside the deployment.
	bucket string
}

func newNotifier(p *Stack, id, bucket string) notifier {
	ref := p.ref()
	h := request.SlotHolder{Key: subscriberKey(ref.Account, bucket), Stack: ref.Name, Region: ref.Region, LogicalID: id}
	return notifier{SlotHolder: h, account: ref.Account, at: place{p, id}, bucket: bucket}
}

// mayReach reports whether a request of n may concern the bucket of a subscriber.
func (n notifier) mayReach(subscriber notifier) bool {
	if subscriber.Change == request.SlotCreated && (n.bucket == "" || subscriber.bucket == "") {
		return n.account == subscriber.account
	}
	return n.bucket != "" && n.Key == subscriber.Key
}

// bucketOf returns the name of the bucket in the properties of a notifier, or "" if it may be any. A new bucket whose name is generated
// gets a name from its logical ID.
func (d *deployment) bucketOf(p *Stack, typeName string, properties map[string]any) (bucket string, managed bool) {
	bucket, managed = resourcetype.NotifyingBucket(typeName, properties)
	sources := d.newResourcesIn(p, intrinsic.HasUnknown(properties[bucketName]))
	if len(sources) == 1 && sources[0].in.desired[sources[0].logicalID][bucketName] == nil {
		bucket = sources[0].logicalID + " of stack " + sources[0].in.View.Stack
	}
	return bucket, managed
}

// bucketName is the property that names the bucket, in a notifier and in the bucket itself.
const bucketName = "BucketName"

// senderOf returns the notifier that sends the request of a change. ok is false if the change sends no such request.
func (d *deployment) senderOf(p *Stack, c diff.Change) (n notifier, managed, ok bool) {
	if !resourcetype.IsBucketNotifications(c.Type) || !sendsRequest(c) || c.Leftover != "" || p.slots.initial == nil {
		return n, false, false
	}

	properties := d.bestKnown(p, c.LogicalID)
	if c.Action == diff.ActionDelete {
		properties = p.slots.initial.propertiesSent(c)
	}
	bucket, managed := d.bucketOf(p, c.Type, properties)
	return newNotifier(p, c.LogicalID, bucket), managed, true
}

// rewritersIn returns the resources of a stack that write the whole notification configuration of their bucket.
func (d *deployment) rewritersIn(p *Stack) (owners []notifier) {
	for _, c := range p.View.Changes {
		if n, managed, ok := d.senderOf(p, c); ok && managed {
			owners = append(owners, n)
		}
	}
	return owners
}

// subscribers returns those that exist after the deployment. Those that may be new to their bucket have the change request.SlotCreated.
func (d *deployment) subscribers() (all []notifier) {
	for _, p := range withNested(d.plans) {
		if p.slots.initial == nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(p.slots.initial.wanted)) {
			all = append(all, d.subscriptionsOf(p, id)...)
		}
	}

	planned := d.initialSlots()
	for _, account := range slices.Sorted(maps.Keys(d.owners.found)) {
		for _, h := range d.owners.found[account] {
			if !slices.ContainsFunc(planned, func(s *stackSlots) bool { return s.ref.Account == account && s.has(h) }) {
				all = append(all, notifier{SlotHolder: h, account: account})
			}
		}
	}
	return all
}

// subscriptionsOf returns a resource as a subscriber, if it is one. One whose bucket may or may not change is returned for both cases.
func (d *deployment) subscriptionsOf(p *Stack, id string) []notifier {
	typeName := p.slots.initial.wanted[id].Type
	if !resourcetype.IsBucketNotifications(typeName) {
		return nil
	}
	properties := d.bestKnown(p, id)
	bucket, managed := d.bucketOf(p, typeName, properties)
	if managed {
		return nil
	}

	added := newNotifier(p, id, bucket)
	added.Change = request.SlotCreated
	was := workingstate.Entry(p.slots.initial.record, id)
	if was == nil {
		return []notifier{added}
	}

	deployed, _ := resourcetype.NotifyingBucket(was.ResourceType, was.ResolvedProperties())
	kept := newNotifier(p, id, deployed)
	switch {
	case bucket == "" && intrinsic.HasUnknown(properties[bucketName]) != nil:
		return []notifier{kept, added}
	case bucket == deployed:
		return []notifier{kept}
	}
	return []notifier{added}
}

// outermostIndex returns the index of the plan that has a stack of an account, or -1. It is also -1 if a stack has errors.
func (d *deployment) outermostIndex(account, region, name string) int {
	if len(d.plans) != len(d.req.Stacks) {
		return -1
	}
	root := addrs.Outermost(addrs.StackRef{Account: account, Region: region, Name: name})
	return slices.IndexFunc(d.req.Stacks, func(s request.Stack) bool { return s.Account == account && s.Region == region && s.Name == root.Name })
}

// hasResource reports whether the state has a resource with the given physical ID.
func (s *stackSlots) hasResource(physicalID string) bool {
	if s.record == nil {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(s.record.Resources)), func(r *state.Resource) bool { return r.PhysicalID == physicalID })
}

// checkNotifications refuses the requests that would erase the notifications of a subscriber.
func (d *deployment) checkNotifications() (diags diag.Diagnostics) {
	subscribers := d.subscribers()
	for _, p := range withNested(d.plans) {
		for _, c := range p.View.Changes {
			diags = append(diags, d.refuseErasure(p, c, subscribers)...)
		}
	}
	return diags
}

func (d *deployment) refuseErasure(p *Stack, c diff.Change, subscribers []notifier) diag.Diagnostics {
	s := p.slots.initial
	deletes := c.Action == diff.ActionDelete
	sender, managed, ok := d.senderOf(p, c)
	if !ok || (!managed && !deletes) || s.deleted[sender.bucket] {
		return nil
	}

	i := slices.IndexFunc(subscribers, func(other notifier) bool {
		switch {
		case !sender.mayReach(other):
			return false
		case !managed:
			return s.has(other.SlotHolder)
		}
		return other.Change != request.SlotCreated || !d.writesFirst(sender, other, c)
	})
	if i < 0 {
		return nil
	}
	return s.erasure(c, sender, subscribers[i], managed)
}

// erasure returns the error for a request that would erase the notifications of a subscriber.
func (s *stackSlots) erasure(c diff.Change, sender, subscriber notifier, managed bool) diag.Diagnostics {
	other := s.name(holding{SlotHolder: subscriber.SlotHolder})
	bucket := cmp.Or(sender.bucket, "that it names")
	d := diag.Diagnostic{
		Severity: diag.Error, Stack: s.ref.Name, LogicalID: c.LogicalID,
		Summary: c.LogicalID + " would erase the notifications of " + other,
		Detail:  "its handler writes the whole notification configuration of the bucket " + bucket,
		Next:    "Set the context key @aws-cdk/aws-s3:keepNotificationInImportedBucket to true in cdk.json. The handler then keeps the other notifications.",
	}
	switch {
	case !managed:
		d.Detail = "at a Delete, its handler removes all notifications that this stack has added to the bucket " + bucket
		d = d.WithNext("If it was only renamed, run ", diag.Slipway("refactor").Flags("--write"), " first. Otherwise remove both in one deploy, and add ",
			other, " again in the next.")
	case c.Action == diff.ActionDelete:
		d.Next += " Deploy that while " + c.LogicalID + " is still in the app, and remove it afterwards."
	}
	if sender.bucket == "" || sender.Key != subscriber.Key {
		d.Summary = c.LogicalID + " might erase the notifications of " + other
		d.Detail += ", and the plan can't tell whether " + other + " uses the same bucket"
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
