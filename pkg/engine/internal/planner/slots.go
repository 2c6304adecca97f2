package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// wantedSlot is a resource of the template, with the data that decisions about slots need.
type wantedSlot struct {
	Type string
	// Properties are redacted. They have the values of plain SSM parameters, and a slot.Placeholder for what is not known yet.
	Properties map[string]any
	// Spelled has the dynamic references in place of those values.
	Spelled      map[string]any
	Dependencies []string
	// ConstructPath is set only for a resource that occupies slots or only declares links.
	ConstructPath string
	// ReadsNested is true if the resource depends on a nested stack that is deployed. The outputs of that stack are unknown while it is
	// updated, although they usually stay the same.
	ReadsNested bool
}

// stackSlots is the plan of one stack, seen as changes to slots.
type stackSlots struct {
	ref     addrs.StackRef
	record  *state.Record
	wanted  map[string]wantedSlot
	changes map[string]diff.Change
	// holdings are ordered by logical ID.
	holdings []holding
	// deleted has the names of the resources that the plan deletes.
	deleted map[string]bool
	// inRollback is true for a replay, and for the destroy of a nested stack whose creation is rolled back.
	inRollback bool
}

// holding is one slot of one resource.
type holding struct {
	request.SlotHolder
	slot slot.Slot
	// link is set if the slot is a resourcetype.Link. endDeleted is true if the plan deletes a resource that the link connects.
	link       resourcetype.Link
	endDeleted bool
}

func (h holding) arrives() bool {
	return h.Change == request.SlotCreated || h.Change == request.SlotAdded
}

func (h holding) leaves() bool {
	return h.Change == request.SlotRemoved || h.Change == request.SlotDropped
}

// remains reports whether the resource holds the slot after the deployment.
func (h holding) remains() bool { return h.Change == request.SlotKept || h.arrives() }

// newStackSlots derives the slot changes from a plan. record is nil for a new stack, and wanted is empty for a destroy.
func newStackSlots(ref addrs.StackRef, record *state.Record, wanted map[string]wantedSlot, changes []diff.Change) *stackSlots {
	s := &stackSlots{ref: ref, record: record, wanted: wanted, changes: map[string]diff.Change{}}
	ids := slices.Sorted(maps.Keys(wanted))
	for _, c := range changes {
		if _, stays := wanted[c.LogicalID]; c.Leftover == "" && stays != (c.Action == diff.ActionDelete) {
			s.changes[c.LogicalID] = c
		}
	}
	s.deleted = map[string]bool{}
	if record != nil {
		for id, r := range record.Resources {
			if _, stays := wanted[id]; !stays {
				ids = append(ids, id)
			}
			if c := s.changes[id]; !c.Retain && (c.Action == diff.ActionDelete || c.Action == diff.ActionReplace) {
				addNames(s.deleted, r)
			}
		}
	}
	slices.Sort(ids)
	for _, id := range ids {
		s.add(id, s.deleted)
		s.addLinks(id)
		s.addAddress(id)
	}
	return s
}

// addNames adds the names by which a slot can refer to a resource.
func addNames(to map[string]bool, r *state.Resource) {
	if slot.Occupies(r.ResourceType) || resourcetype.IsCustom(r.ResourceType) {
		return // A bucket's policy has the physical ID of the bucket, and so may the custom resource that empties it.
	}
	to[r.PhysicalID] = true
	own := []string{"Arn", r.ResourceType[strings.LastIndexByte(r.ResourceType, ':')+1:] + "Arn"}
	for _, attribute := range own {
		if arn, ok := r.Attributes[attribute].(string); ok {
			to[arn] = true
		}
	}
}

// add records the slots that a resource keeps, gains and loses. deleted has the names of the resources that the plan deletes.
func (s *stackSlots) add(id string, deleted map[string]bool) {
	was := workingstate.Entry(s.record, id)
	want, stays := s.wanted[id]
	var before []slot.Slot
	after := slot.Of(s.ref.Region, want.Type, want.Properties)
	inline := false
	switch {
	case was == nil:
	case slot.Occupies(was.ResourceType):
		before = slot.Of(s.ref.Region, was.ResourceType, was.ResolvedProperties())
	case len(after) == 0:
		before = slot.Inline(s.ref.Region, was.ResourceType, was.PhysicalID, was.ResolvedProperties())
		inline = true
		if s.changes[id].Action != diff.ActionReplace {
			after = slot.Inline(s.ref.Region, want.Type, was.PhysicalID, want.Properties)
		}
	}
	note := func(sl slot.Slot, change request.SlotChange, r *state.Resource) {
		h := holdingOf(s.ref, id, sl, inline, r)
		h.Change = change
		s.holdings = append(s.holdings, h)
	}
	for _, sl := range before {
		// A value that is not known yet may turn out to be the old one.
		undecided := slices.ContainsFunc(after, func(other slot.Slot) bool { return other.Pending && other.Kind == sl.Kind })
		switch {
		case slices.ContainsFunc(after, sl.Same):
			note(sl, request.SlotKept, was)
		case inline || len(sl.Parts) > 0 && deleted[sl.Parts[0]] || sl.Shared && slices.ContainsFunc(sl.Parts, func(p string) bool { return deleted[p] }):
			note(sl, request.SlotEmptied, was)
		case !stays:
			note(sl, request.SlotRemoved, was)
		case undecided:
			note(sl, request.SlotKept, was)
		default:
			note(sl, request.SlotDropped, was)
		}
	}
	for _, sl := range after {
		switch {
		case was == nil:
			note(sl, request.SlotCreated, nil)
		case !sl.Pending && !slices.ContainsFunc(before, sl.Same):
			note(sl, request.SlotAdded, nil)
		}
	}
}

func holdingOf(in addrs.StackRef, id string, sl slot.Slot, inline bool, r *state.Resource) holding {
	h := holding{slot: sl, SlotHolder: request.SlotHolder{
		Key: keyOf(in.Account, sl), Stack: in.Name, Region: in.Region, LogicalID: id, Inline: inline, Resource: r,
	}}
	if sl.Secret {
		h.Key = runstore.Digest(h.Key, runstore.StackID(in), id) // it can't be compared with any other
	}
	return h
}

func keyOf(account string, sl slot.Slot) string { return runstore.Digest(account, sl.Key)[:32] }

// NeedsSearch reports whether the plan depends on the owners in other stacks: it fills or empties a slot of a target that exists before
// and after it, or it may remove what they declare.
func (s *stackSlots) NeedsSearch() bool {
	return slices.ContainsFunc(s.holdings, s.concernsOthers) || slices.ContainsFunc(s.holdings, s.needsOtherEnds) || s.rewritesNotifications()
}

func (s *stackSlots) concernsOthers(h holding) bool {
	return !h.Inline && !h.slot.Pending && !h.slot.Secret && (h.arrives() || h.leaves() && !s.changes[h.LogicalID].Retain)
}

// HoldsForeignSlots reports whether the stack has an exclusive slot on a target that is not one of its own resources. Two stacks can
// hold one slot only if at least one of them does.
func (s *stackSlots) HoldsForeignSlots() bool {
	if s.record == nil || len(s.holdings) == 0 {
		return false
	}
	own := map[string]bool{}
	for _, r := range s.record.Resources {
		addNames(own, r)
	}
	return slices.ContainsFunc(s.holdings, func(h holding) bool {
		return h.Change == request.SlotKept && !h.slot.Shared && !h.slot.Secret && (len(h.slot.Parts) == 0 || !own[h.slot.Parts[0]])
	})
}

func (s *stackSlots) has(h request.SlotHolder) bool {
	return h.Stack == s.ref.Name && h.Region == s.ref.Region
}

// name returns the name of an owner for messages about this stack.
func (s *stackSlots) name(h holding) string {
	switch {
	case s.has(h.SlotHolder):
		return h.LogicalID
	case h.Region != s.ref.Region:
		return h.LogicalID + " of stack " + h.Stack + " in " + h.Region
	}
	return h.LogicalID + " of stack " + h.Stack
}

func sameResource(a, b holding) bool {
	return a.LogicalID == b.LogicalID && a.Stack == b.Stack && a.Region == b.Region
}
