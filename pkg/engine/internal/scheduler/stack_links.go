package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// sharedLinks returns runstore.OperationInput.SharedLinks for an operation that is otherwise resolved.
func (s *StackTurn) sharedLinks(planned plan.Operation, in runstore.OperationInput) (keys []string) {
	if in.Operation.Action != plan.ActionUpdate && !resourcetype.OnlyLinks(planned.Type) {
		return nil // A link can't outlive one of its ends.
	}

	var before []slot.Link
	physicalID := ""
	if was := s.before(planned); was != nil && !in.Creates() {
		physicalID = was.PhysicalID
		before = append(s.linksOf(was), slot.LinksAndInline(s.Header.Stack.Region, planned.Type, physicalID, in.Attempted)...)
	}
	after := slot.LinksAndInline(s.Header.Stack.Region, planned.Type, physicalID, in.Properties)

	for _, l := range slot.Missing(before, after) {
		if s.linkStays(planned, l) {
			keys = append(keys, l.Key)
		}
	}
	for _, l := range slot.Missing(after, before) {
		if s.declaredByAnother(planned, l, func(string) bool { return true }) {
			keys = append(keys, l.Key)
		}
	}

	if in.Operation.Action == plan.ActionUpdate && len(before)+len(after) > 0 {
		keys = append(keys, s.othersLinks(planned, physicalID, slices.Concat(before, after))...)
	}
	return keys
}

// othersLinks returns the sorted keys of the links that only other entries of the state declare on a resource. An update that finds one of
// them in AWS then knows that it is not an old item of its own.
func (s *StackTurn) othersLinks(planned plan.Operation, physicalID string, own []slot.Link) (keys []string) {
	for id, r := range s.working.Record.Resources {
		for _, sl := range planner.SlotsOf(s.Header.Stack.Region, r) {
			isOwn := id == planned.LogicalID || slices.ContainsFunc(own, func(l slot.Link) bool { return l.Same(sl) })
			if !isOwn && !sl.IsHidden() && slices.Contains(sl.Parts, physicalID) {
				keys = append(keys, sl.Key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

func (s *StackTurn) linksOf(r *state.Resource) []slot.Link {
	return slot.LinksAndInline(s.Header.Stack.Region, r.ResourceType, r.PhysicalID, r.ResolvedProperties())
}

// linksStay reports whether a resource does nothing but declare links, all of which other resources declare too, and so needs no
// delete request.
func (s *StackTurn) linksStay(planned plan.Operation, deleted *state.Resource) bool {
	if !resourcetype.OnlyLinks(deleted.ResourceType) {
		return false
	}
	links := s.linksOf(deleted)
	return len(links) > 0 && !slices.ContainsFunc(links, func(l slot.Link) bool { return !l.Rule.SkipsDelete() || !s.linkStays(planned, l) })
}

// linkStays reports whether an operation has to leave a link that its resource gives up. An entry whose own operation is still to come
// does not count, because it may give up the link too.
func (s *StackTurn) linkStays(planned plan.Operation, l slot.Link) bool {
	return s.declaredByAnother(planned, l, func(id string) bool {
		if planned.Phase == plan.PhaseRollback {
			id += plan.UndoSuffix
		}
		other, changes := s.byID[id]
		return !changes || (other.Action != plan.ActionDelete && s.Ops[id].Status.Ended())
	})
}

// declaredByAnother reports whether the plan, or an entry of the state that counts, shows another resource that declares a link.
func (s *StackTurn) declaredByAnother(planned plan.Operation, l slot.Link, counts func(id string) bool) bool {
	if s.File.LinkIsShared(s.Header.Stack.Account, planned.LogicalID, l) {
		return true
	}
	for id, r := range s.working.Record.Resources {
		if id != planned.LogicalID && counts(id) && planner.DeclaresLink(s.Header.Stack.Region, r, l) {
			return true
		}
	}
	return false
}
