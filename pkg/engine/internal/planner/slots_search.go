package planner

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// concurrentReads is how many stacks a search reads at once.
const concurrentReads = 16

// slotSearch finds the owners of slots in the state of an account's stacks. The first search in an account lists its stacks and reads each
// state that the process does not know. Later searches use the same result. Owners may be called concurrently.
type slotSearch struct {
	States stackstate.Bucket
	cache  *stackstate.Summaries[[]request.SlotHolder]

	// searching has a token during a search.
	searching chan struct{}
	found     map[string][]request.SlotHolder
	warnings  map[string]diag.Diagnostics
}

func (planner Planner) newSlotSearch() *slotSearch {
	return &slotSearch{
		States: planner.States, cache: &planner.Cache.slots,
		searching: make(chan struct{}, 1), found: map[string][]request.SlotHolder{}, warnings: map[string]diag.Diagnostics{},
	}
}

// SearchOwners is a search outside a plan. It reads the state of each stack in the account.
func SearchOwners(ctx context.Context, states stackstate.Bucket, account string) ([]request.SlotHolder, diag.Diagnostics, error) {
	return Planner{States: states, Cache: &Cache{}}.newSlotSearch().Owners(ctx, account)
}

// Owners returns the owners in an account, and a warning for each state that is damaged.
func (s *slotSearch) Owners(ctx context.Context, account string) ([]request.SlotHolder, diag.Diagnostics, error) {
	s.searching <- struct{}{}
	defer func() { <-s.searching }()
	if owners, done := s.found[account]; done {
		return owners, s.warnings[account], nil
	}
	stacks, err := s.cache.Of(ctx, s.States, account, ownersIn)
	if err != nil {
		return nil, nil, fmt.Errorf("searching the stacks of account %s: %w", account, err)
	}
	var found []request.SlotHolder
	var warnings diag.Diagnostics
	for _, at := range stacks {
		if _, failed := runstore.AsDiagnostics(at.Err); failed != nil {
			return nil, nil, failed
		}
		if at.Err != nil {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "stack_not_searched", Summary: "stack " + at.Name + " was not searched for policies and rules that this stack has too",
				Detail: "its state can't be read",
			}.WithNext("Run ", diag.Slipway("state show").On(at.StackRef), " to see why."))
		}
		found = append(found, at.Value...)
	}
	s.found[account] = found
	s.warnings[account] = warnings
	return s.found[account], s.warnings[account], nil
}

func ownersIn(ref addrs.StackRef, record *state.Record) (owners []request.SlotHolder) {
	for _, id := range slices.Sorted(maps.Keys(record.Resources)) {
		r := record.Resources[id]
		for _, sl := range SlotsOf(ref.Region, r) {
			owners = append(owners, holdingOf(ref, id, sl, !slot.Occupies(r.ResourceType), r).SlotHolder)
		}
		for _, sl := range slot.AddressInUse(ref.Region, r.ResourceType, r.PhysicalID, r.Properties) {
			owners = append(owners, holdingOf(ref, id, sl, true, nil).SlotHolder)
		}
		if h, subscribes := subscriberOf(ref, id, r.ResourceType, r.ResolvedProperties()); subscribes {
			owners = append(owners, h)
		}
	}
	return owners
}

// SlotsOf returns the slots that a deployed resource fills, including its inline ones and its links.
func SlotsOf(region string, r *state.Resource) []slot.Slot {
	sent := r.ResolvedProperties()
	slots := slot.Of(region, r.ResourceType, sent)
	for _, l := range slot.LinksAndInline(region, r.ResourceType, r.PhysicalID, sent) {
		slots = append(slots, l.Slot)
	}
	return slots
}

// Between returns the owners of the slots that concern one of the planned stacks and at least one other stack. changing is true if the
// deployment changes one of these owners. The stacks then have to be planned again with the result.
func (s *slotSearch) Between(planned []*stackSlots) (owners []request.SlotHolder, changing bool) {
	byKey := map[string][]holding{}
	for _, p := range planned {
		for _, h := range p.holdings {
			byKey[h.Key] = append(byKey[h.Key], h)
		}
	}
	for _, account := range slices.Sorted(maps.Keys(s.found)) {
		for _, found := range s.found[account] {
			h := holding{SlotHolder: found}
			if list := byKey[h.Key]; len(list) > 0 && !slices.ContainsFunc(list, func(known holding) bool { return sameResource(known, h) }) {
				byKey[h.Key] = append(list, h)
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		list := byKey[key]
		if !slices.ContainsFunc(list, func(h holding) bool { return h.Stack != list[0].Stack || h.Region != list[0].Region }) {
			continue
		}
		for _, h := range list {
			if !h.leaves() {
				h.Resource = nil // a run that needs the entry finds it in the state
			}
			owners = append(owners, h.SlotHolder)
			changing = changing || h.Change != request.SlotKept
		}
	}
	return owners, changing
}

// hiddenSlotConflicts reports each new resource whose target is an output of a nested stack, if another stack of the deployment removes a resource
// that may have the same slot. Nothing else would notice before the delete has emptied the slot.
func hiddenSlotConflicts(planned []*stackSlots) (diags diag.Diagnostics) {
	for _, s := range planned {
		for _, h := range s.holdings {
			if h.Change != request.SlotCreated || !h.slot.Pending || !s.wanted[h.LogicalID].ReadsNested {
				continue
			}
			for _, from := range planned {
				i := slices.IndexFunc(from.holdings, func(old holding) bool {
					return old.Change == request.SlotRemoved && !from.changes[old.LogicalID].Retain && h.slot.MayBe(old.slot)
				})
				if i < 0 || from == s || from.ref.Account != s.ref.Account {
					continue
				}
				old := from.holdings[i]
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, Stack: s.ref.Name, LogicalID: h.LogicalID, Summary: "deleting " + s.name(old) + " might also delete " + h.LogicalID,
					Detail: "it is the " + old.slot.String() + ", and the target of " + h.LogicalID + " is not known before the deploy",
				}.WithNext(refactorOrSplit(old, h, s.ref.Account)))
			}
		}
	}
	return diags
}

// Follows reports whether the stack has to run after an earlier one, because both create the same shared slot. The second run then finds
// the first one's resource.
func (s *stackSlots) Follows(earlier *stackSlots) bool {
	return slices.ContainsFunc(s.holdings, func(h holding) bool {
		return h.slot.Shared && h.Change == request.SlotCreated &&
			slices.ContainsFunc(earlier.holdings, func(other holding) bool { return other.Key == h.Key && other.arrives() })
	})
}
