package planner

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A link may be moving to a resource of another stack whose values the plan does not know. The stack that gives it up then waits for the
// other one, and its run looks for the link in the state of all stacks. That is impossible in one family of nested stacks, where the run
// that removes the link is planned before the other one ends. Such a move is refused.

// possibleMove is a link that one stack gives up, and that another may declare.
type possibleMove struct {
	from, to *Stack
	old      holding
	// logicalID is the resource that may declare the link. It is "" if its stack could not be compared.
	logicalID string
}

// loadUnseenLinks sets slotPlan.unseen. It reads a state only for a stack that could not be compared.
func (d *deployment) loadUnseenLinks(ctx context.Context) error {
	all := withNested(d.plans)
	if d.at.command != runlog.CommandDeploy || len(all) == 1 {
		return nil
	}

	for _, p := range all {
		root := d.outermostIndex(p.View.Account, p.View.Region, p.View.Stack)
		if root < 0 || !p.changesUnseen() {
			continue
		}

		rec, err := d.States.Of(d.req.Stacks[root].State().Named(p.View.Stack)).Look(ctx)
		if state.IsNotFound(err) {
			continue
		}
		if err != nil {
			return err
		}
		p.slots.unseen = newStackSlots(p.ref(), rec, nil, nil)
	}
	return nil
}

// possibleMoves returns the moves of links that the plans can neither show nor rule out.
func (d *deployment) possibleMoves() (moves []possibleMove) {
	if d.at.command != runlog.CommandDeploy {
		return nil
	}

	all := withNested(d.plans)
	for _, from := range all {
		for _, old := range d.linksGivenUp(from) {
			for _, to := range all {
				if to == from || to.View.Account != from.View.Account || (!old.link.InIAM && to.View.Region != from.View.Region) {
					continue
				}
				for _, id := range d.possibleOwners(to, old, from.slots.unseen != nil) {
					moves = append(moves, possibleMove{from, to, old, id})
				}
			}
		}
	}
	return moves
}

// linksGivenUp returns the links that a stack may remove.
func (d *deployment) linksGivenUp(p *Stack) []holding {
	if s := p.slots.unseen; s != nil {
		return slices.DeleteFunc(slices.Clone(s.holdings), func(h holding) bool { return h.link.Kind == "" })
	}

	s := p.slots.initial
	if s == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(s.holdings), func(h holding) bool {
		if h.link.Kind == "" || h.Change != request.SlotEmptied || h.endDeleted || s.changes[h.LogicalID].Retain {
			return true
		}
		physicalID := workingstate.Entry(s.record, h.LogicalID).PhysicalID
		predicted := slot.Links(s.ref.Region, s.wanted[h.LogicalID].Type, physicalID, d.bestKnown(p, h.LogicalID))
		return slices.ContainsFunc(predicted, func(l slot.Link) bool { return l.Same(h.slot) })
	})
}

// possibleOwners returns the values of possibleMove.logicalID in a stack. unseen is true if no plan shows the removal of the link, so that
// even a known new owner is not accounted for.
func (d *deployment) possibleOwners(p *Stack, link holding, unseen bool) (ids []string) {
	if p.changesUnseen() {
		return []string{""}
	}
	s := p.slots.initial
	if s == nil {
		return nil
	}

	for _, id := range slices.Sorted(maps.Keys(s.changes)) {
		if !sendsRequest(s.changes[id]) || !d.mayDeclare(p, id, link.slot) {
			continue
		}

		accountedFor := func(h holding) bool {
			return h.LogicalID == id && h.Key == link.Key && (h.Change == request.SlotKept || (h.arrives() && !unseen))
		}
		if !slices.ContainsFunc(s.holdings, accountedFor) {
			ids = append(ids, id)
		}
	}
	return ids
}

// mayDeclare reports whether a resource may declare a deployed link after the deployment.
func (d *deployment) mayDeclare(p *Stack, id string, link slot.Slot) bool {
	s := p.slots.initial
	rules := resourcetype.LinksOf(s.wanted[id].Type)
	if !slices.ContainsFunc(rules, func(r resourcetype.Link) bool { return r.Kind == link.Kind }) {
		return false
	}

	properties := map[string]any{}
	for name, value := range d.bestKnown(p, id) {
		isList := slices.ContainsFunc(rules, func(r resourcetype.Link) bool { return r.List == name && !r.Single })
		if unknown, whole := value.(intrinsic.Unknown); whole && isList {
			properties[name] = draftedList(unknown)
			continue
		}
		properties[name] = jsonvalue.Map(value, func(leaf any) any { return d.comparableValue(p, leaf) })
	}

	physicalID := ""
	if was := workingstate.Entry(s.record, id); was != nil {
		physicalID = was.PhysicalID
	}
	return slot.MayDeclare(s.wanted[id].Type, physicalID, properties, link)
}

// anyValue may turn out to be equal to any value.
const anyValue = slot.Placeholder("")

// comparableValue replaces an unknown value with anyValue, or with a text that equals no deployed value.
func (d *deployment) comparableValue(p *Stack, value any) any {
	unknown, isUnknown := value.(intrinsic.Unknown)
	switch {
	case !isUnknown:
		return value
	case d.newResourcesIn(p, unknown.Refs) != nil:
		return "\x00new"
	}
	return anyValue
}

// draftedList returns what is known of a list in JSON text. A manifest usually has known names, even if another value in it is unknown.
func draftedList(list intrinsic.Unknown) any {
	var items []any
	if json.Unmarshal([]byte(list.Draft), &items) != nil {
		return anyValue
	}
	return jsonvalue.Map(items, func(leaf any) any {
		if text, _ := leaf.(string); diff.HasUnknownPart(text) {
			return anyValue
		}
		return leaf
	})
}

// orderPossibleMoves orders the stacks of each possible move, and tells the run that gives up the link to look for other owners.
func (d *deployment) orderPossibleMoves() {
	for _, m := range d.possibleMoves() {
		from := d.outermostIndex(m.from.View.Account, m.from.View.Region, m.from.View.Stack)
		to := d.outermostIndex(m.to.View.Account, m.to.View.Region, m.to.View.Stack)
		if from < 0 || to < 0 || from == to {
			continue
		}

		// The other resource only seems to give up the link, if it has that already.
		d.req.Slots = slices.DeleteFunc(slices.Clone(d.req.Slots), func(h request.SlotHolder) bool {
			return h.Key == m.old.Key && h.LogicalID == m.logicalID && h.Stack == m.to.View.Stack && h.Region == m.to.View.Region
		})
		if !slices.Contains(d.req.Slots, m.old.SlotHolder) {
			d.req.Slots = append(d.req.Slots, m.old.SlotHolder)
		}

		if m.old.link.FailsIfPresent {
			d.runAfter(to, from)
		} else if !d.runAfter(from, to) {
			// At least its deletes can wait.
			deletes := len(m.from.deletions()) > 0
			m.from.importers = append(m.from.importers, resolver.Importer{ID: d.req.Stacks[to].ID(), UsesLeftover: deletes})
		}
	}
}

// runAfter makes the stack at one index wait for that at another. It returns false if the other one has to wait for it.
func (d *deployment) runAfter(later, earlier int) bool {
	order, _ := resolver.OrderByExports(d.req.Stacks, exchanges(d.plans))
	laterID := order[later].ID()
	earlierID := order[earlier].ID()
	if resolver.DependsOn(order, earlierID, laterID) {
		return false
	}

	if !resolver.DependsOn(order, laterID, earlierID) {
		d.plans[later].Reads = append(d.plans[later].Reads, earlierID)
	}
	return true
}

// givesUpAnnouncedLink reports whether the stack gives up a link that concerns another stack, according to the deployment's plan.
func (s *stackSlots) givesUpAnnouncedLink(planned []request.SlotHolder) bool {
	return slices.ContainsFunc(s.holdings, func(h holding) bool {
		return h.link.Kind != "" && h.Change == request.SlotEmptied && slices.Contains(planned, h.SlotHolder)
	})
}

// shareUnknownLinks adds to File.SharedLinks the links that other stacks give up, for each resource that may turn out to declare one.
// Its request then accepts that the link exists, and its rollback leaves the link.
func (s *stackSlots) shareUnknownLinks(shared map[string][]string, planned []request.SlotHolder) map[string][]string {
	isUnknown := func(leaf any) bool {
		_, pending := leaf.(slot.Placeholder)
		return pending || intrinsic.HasUnknown(leaf) != nil
	}
	repeatable := func(r resourcetype.Link) bool { return !r.FailsIfPresent }

	for _, other := range planned {
		if !other.Inline || other.Change != request.SlotEmptied || s.has(other) {
			continue
		}
		for id, want := range s.wanted {
			if !slices.ContainsFunc(resourcetype.LinksOf(want.Type), repeatable) || !jsonvalue.Any(want.Properties, isUnknown) {
				continue
			}
			if !slices.ContainsFunc(s.holdings, func(h holding) bool { return h.LogicalID == id && h.Key == other.Key }) {
				shared = collections.Merge(shared, map[string][]string{id: append(shared[id], other.Key)})
			}
		}
	}
	return shared
}

// refusePossibleMoves reports the possible moves within a family of nested stacks.
func (d *deployment) refusePossibleMoves() (diags diag.Diagnostics) {
	for _, m := range d.possibleMoves() {
		if m.from.outermost() != m.to.outermost() || d.deletesAnEnd(m.old.slot) || m.noDeclarationChanges() {
			continue
		}

		old := m.old.LogicalID + " of stack " + m.old.Stack
		added := m.logicalID
		if added == "" {
			added = "stack " + m.to.View.Stack
		}
		detail := "it gives up the " + m.old.slot.String() + ", and the values of " + added + " are not known before the deploy"
		if m.from.slots.unseen != nil {
			detail = "it has the " + m.old.slot.String() + ", and its stack can't be compared before the deploy"
		}

		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Stack: m.to.View.Stack, LogicalID: m.logicalID, Summary: old + " might remove what " + added + " adds",
			Detail: detail, Next: "Change " + old + " in one deploy, and " + added + " in another.",
		})
	}
	return diags
}

// deletesAnEnd reports whether the deployment deletes a resource that a link connects.
func (d *deployment) deletesAnEnd(link slot.Slot) bool {
	return slices.ContainsFunc(d.initialSlots(), func(s *stackSlots) bool {
		return slices.ContainsFunc(link.Parts, func(part string) bool { return s.deleted[part] })
	})
}

// noDeclarationChanges reports whether neither plan shows an edit of its resource. Such a move is only a guess, which refuses nothing.
func (m possibleMove) noDeclarationChanges() bool {
	if m.logicalID == "" {
		return m.from.slots.unseen != nil
	}

	oldIsEdited := m.from.slots.unseen == nil && !m.from.slots.initial.changes[m.old.LogicalID].Speculative
	return !oldIsEdited && m.to.slots.initial.changes[m.logicalID].Speculative
}
