package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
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
		if s.linkStays(planned, l) || s.arrivesElsewhere(planned, l) {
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

// leaveLinksOfOtherStacks keeps the revert of an update from removing a link that another stack declares too. The plan of a deploy does not
// search for the owners of most links that it adds, because only a rollback needs them.
func (s *StackTurn) leaveLinksOfOtherStacks(ctx context.Context, planned plan.Operation, in *runstore.OperationInput) error {
	was := s.before(planned)
	if planned.Phase != plan.PhaseRollback || in.Operation.Action != plan.ActionUpdate || was == nil {
		return nil
	}

	own := s.Header.Stack
	before := append(s.linksOf(was), slot.LinksAndInline(own.Region, planned.Type, was.PhysicalID, in.Attempted)...)
	for _, l := range slot.Missing(before, slot.LinksAndInline(own.Region, planned.Type, was.PhysicalID, in.Properties)) {
		if l.Secret || slices.Contains(in.SharedLinks, l.Key) {
			continue
		}
		if err := s.searchOwners(ctx); err != nil {
			return err
		}

		for _, owner := range planner.OwnersElsewhere(own, l, s.owners, s.Request.Slots) {
			in.SharedLinks = append(in.SharedLinks, l.Key)
			if !planner.DeclaresLink(owner.Region, owner.Resource, l) {
				at := addrs.StackRef{Account: own.Account, Region: owner.Region, Name: owner.Stack}
				next := diag.Say("Run ", tasks.DriftCommand(at, "--revert"), " to restore that policy.")
				in.Unrestored = in.Unrestored.And(&provider.NotInForce{
					Reason: "the failed deploy may have overwritten the policy of " + owner.LogicalID + " of stack " + owner.Stack,
					Next:   next.Plain, Advised: next.Advised,
				})
			}
		}
	}
	return nil
}

// searchOwners sets s.owners, once in a turn. It warns of each state that can't be searched.
func (s *StackTurn) searchOwners(ctx context.Context) error {
	if s.owners != nil {
		return nil
	}
	owners, warnings, err := planner.SearchOwners(ctx, s.States, s.Header.Stack.Account)
	if err != nil {
		return err
	}

	s.owners = append([]request.SlotHolder{}, owners...)
	for _, d := range warnings.InStack(s.Header.Stack.Name) {
		if !slices.ContainsFunc(s.Header.Diagnostics, func(known diag.Diagnostic) bool { return known.Summary == d.Summary }) {
			s.Header.Diagnostics = append(s.Header.Diagnostics, d)
		}
	}
	return nil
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
			id = operation.UndoID(id)
		}
		other, changes := s.byID[id]
		return !changes || (other.Action != plan.ActionDelete && s.Ops[id].Status.Ended())
	})
}

// arrivesElsewhere reports whether another operation that has not ended declares a link. The plan can't know that if two resources swap
// their links through unknown values, and the removal by one could then follow the addition by the other.
func (s *StackTurn) arrivesElsewhere(planned plan.Operation, l slot.Link) bool {
	if l.Rule.FailsIfPresent {
		return false // The addition would fail.
	}

	for _, other := range s.byID {
		if slices.Contains(other.DependsOn, planned.ID) {
			continue // It adds the link after the removal.
		}

		mayDeclare := slices.ContainsFunc(resourcetype.LinksOf(other.Type), func(r resourcetype.Link) bool { return r.Kind == l.Kind })
		writes := other.Phase == planned.Phase && other.Action != plan.ActionDelete && other.Action != plan.ActionForget
		if !mayDeclare || !writes || other.LogicalID == planned.LogicalID || s.Ops[other.ID].Status.Ended() {
			continue
		}
		if r := s.entryAfter(other); r != nil && planner.DeclaresLink(s.Header.Stack.Region, r, l) {
			return true
		}
	}
	return false
}

// entryAfter returns the resource that an operation will write, as far as its values are known by now, or nil.
func (s *StackTurn) entryAfter(op plan.Operation) *state.Resource {
	if op.Role().Undo {
		return runstore.Resource(s.Ops[op.Undoes].Before)
	}
	if s.resolves == nil || s.tmpl.Resources[op.LogicalID] == nil {
		return nil
	}

	properties, _, err := s.resolves.ResolvePropertiesMarked(s.tmpl.Resources[op.LogicalID].Properties, "Properties")
	if err != nil {
		return nil // Its own operation reports that.
	}
	r := &state.Resource{ResourceType: op.Type, Properties: properties}
	if was := s.before(op); was != nil && op.Action == plan.ActionUpdate {
		r.PhysicalID = was.PhysicalID
	}
	return r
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
