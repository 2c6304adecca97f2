package planner

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Several resources may declare one slot.Link, and none takes over the entry of another. The link stays while any of them declares it, so
// a resource that gives it up only omits its removal. The plan finds the other resources in the templates and in other stacks. The run
// adds those in the stack's state, whose values the plan may not have known.

// addLinks records the links that a resource keeps, gains and loses.
func (s *stackSlots) addLinks(id string) {
	was := workingstate.Entry(s.record, id)
	var before []slot.Link
	physicalID := ""
	arrival := request.SlotCreated
	if was != nil {
		before = slot.Links(s.ref.Region, was.ResourceType, was.PhysicalID, was.ResolvedProperties())
	}
	if was != nil && s.changes[id].Action != diff.ActionReplace {
		physicalID = was.PhysicalID
		arrival = request.SlotAdded
	}
	after := slot.Links(s.ref.Region, s.wanted[id].Type, physicalID, s.wanted[id].Properties)

	note := func(links []slot.Link, change request.SlotChange) {
		for _, l := range links {
			h := holdingOf(s.ref, id, l.Slot, true, nil)
			h.Change = change
			h.link = l.Rule
			h.endDeleted = slices.ContainsFunc(l.Parts, func(part string) bool { return s.deleted[part] })
			s.holdings = append(s.holdings, h)
		}
	}
	lost := slot.Missing(before, after)
	note(slot.Missing(before, lost), request.SlotKept)
	note(lost, request.SlotEmptied)
	note(slot.Missing(after, before), arrival)
}

// needsOtherEnds reports whether a change of a link depends on stacks outside the deployment. Only IAM's links commonly span stacks.
// The refusals for an event bus and an address need those stacks too.
func (s *stackSlots) needsOtherEnds(h holding) bool {
	if s.changesStatement(h) || s.losesAddress(h) {
		return true
	}
	if s.inRollback && h.Inline && h.Change == request.SlotEmptied && s.wanted[h.LogicalID].Type != "" {
		return true // The failed deploy may have moved it here.
	}
	if !h.link.InIAM || h.slot.Secret || h.endDeleted {
		return false
	}
	removes := h.Change == request.SlotEmptied && !s.changes[h.LogicalID].Retain
	return removes || (h.arrives() && h.link.IsStandalone())
}

// shareLinks finds the links and inline slots that the plan changes, and that another resource declares too. A resource that does nothing
// but declare such links is not deleted.
func (d *decision) shareLinks() {
	heldBy := map[string]string{}
	removesSome := map[string]bool{}
	for _, h := range d.holdings {
		if !h.Inline || h.Change == request.SlotKept || h.slot.IsAddress() {
			continue
		}

		others := d.owners[h.Key]
		i := slices.IndexFunc(others, func(other holding) bool { return !sameResource(h, other) && d.sharesLink(h, other) })
		if i < 0 {
			removesSome[h.LogicalID] = true
			continue
		}
		if d.Links == nil {
			d.Links = map[string][]string{}
		}
		d.Links[h.LogicalID] = append(d.Links[h.LogicalID], h.Key)
		if h.link.SkipsDelete() {
			heldBy[h.LogicalID] = d.name(others[i])
		}
	}

	for id, by := range heldBy {
		c := d.changes[id]
		if c.Action == diff.ActionDelete && !c.Retain && !removesSome[id] && resourcetype.OnlyLinks(c.Type) {
			d.HeldBy[id] = by
		}
	}
}

// sharesLink reports whether another owner needs a link to stay when h gives it up. For a link that h gains, that happens in a rollback.
func (d *decision) sharesLink(h, other holding) bool {
	_, quota := resourcetype.InlinePolicyQuota(h.slot.Kind)
	isPolicy := quota > 0
	isLink := h.link.Kind != ""
	repeatable := isLink && !h.link.FailsIfPresent

	switch {
	case other.Change == request.SlotKept && d.inRollback && h.Resource != nil && other.Resource != nil:
		return h.slot.Shared || reflect.DeepEqual(documentOf(h, h.slot), documentOf(other, h.slot))
	case other.Change == request.SlotKept:
		return h.slot.Shared // Of two owners of a policy, either may have written the content.
	case h.arrives() && !isLink:
		return other.leaves() && !d.has(other.SlotHolder) // The run finds an owner in this stack itself.
	case h.arrives():
		return (repeatable || h.Change == request.SlotAdded) && other.Change == request.SlotEmptied
	case other.arrives() && d.has(other.SlotHolder) && slices.Contains(d.wanted[other.LogicalID].Dependencies, h.LogicalID):
		return false // It adds the link afterwards. If the run failed in between, a link that had stayed would have no owner.
	case other.arrives():
		return repeatable || isPolicy || (isLink && other.Change == request.SlotAdded)
	}
	// A nested stack that is destroyed by a rollback must not rely on the rest of the deployment.
	return repeatable && !d.has(other.SlotHolder) && !d.announced[h.Key]
}

// LinkIsShared reports whether the plan has found that another resource declares a link of the resource with the given logical ID.
func (f *File) LinkIsShared(account, logicalID string, l slot.Link) bool {
	return !l.Secret && slices.Contains(f.SharedLinks[logicalID], keyOf(account, l.Slot))
}

// OwnersElsewhere returns those of the stored owners that declare a link in another stack than own. It omits an owner in the same family
// that gains the link according to the planned owners, because the family is rolled back together.
func OwnersElsewhere(own addrs.StackRef, l slot.Link, stored, planned []request.SlotHolder) (owners []request.SlotHolder) {
	key := keyOf(own.Account, l.Slot)
	for _, h := range stored {
		if h.Key != key || h.Resource == nil || (h.Stack == own.Name && h.Region == own.Region) {
			continue
		}

		inFamily := h.Region == own.Region && state.OutermostStack(h.Stack) == state.OutermostStack(own.Name)
		gains := slices.ContainsFunc(planned, func(p request.SlotHolder) bool {
			change := holding{SlotHolder: p}
			return p.Key == key && change.arrives() && sameResource(change, holding{SlotHolder: h})
		})
		if !inFamily || !gains {
			owners = append(owners, h)
		}
	}
	return owners
}

// DeclaresLink reports whether a deployed resource declares a link, with the same content if that has any.
func DeclaresLink(region string, r *state.Resource, l slot.Link) bool {
	if l.Secret || !slices.ContainsFunc(SlotsOf(region, r), l.Same) {
		return false
	}
	item, _ := l.Item.(map[string]any)
	return l.Shared || reflect.DeepEqual(item[document], r.ResolvedProperties()[document])
}
