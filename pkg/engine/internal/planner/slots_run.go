package planner

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// This file handles the slots that can only be identified during the run, because a value was unknown when the plan was made.

// Order makes each new resource wait for the first one that fills the same shared slot, so that JoinSlot finds that one.
func (s *stackSlots) Order(p plan.Plan) plan.Plan {
	first := map[string]string{}
	after := map[string]string{}
	shared := map[string]string{}
	for _, h := range s.holdings {
		if h.slot.Shared && !h.Inline && h.arrives() {
			shared[h.LogicalID] = h.Key
		}
	}
	for _, op := range p.Operations {
		if key := shared[op.ID]; key != "" && first[key] == "" {
			first[key] = op.ID
		} else if key != "" && op.Action == plan.ActionCreate {
			after[op.ID] = first[key]
		}
	}
	if len(after) == 0 {
		return p
	}
	ordered := p
	ordered.Operations = slices.Clone(p.Operations)
	for i, op := range ordered.Operations {
		if on := after[op.ID]; on != "" && !slices.Contains(op.DependsOn, on) {
			ordered.Operations[i].DependsOn = append(slices.Clone(op.DependsOn), on)
		}
	}
	if ordered.Validate() != nil {
		return p // the template orders them the other way round, which works too
	}
	return ordered
}

// JoinSlot returns the entry for a new resource whose shared slot another resource of the stack fills already, or nil. Nothing has to be
// created then. resolved has the values of the plain SSM parameters in the properties.
func JoinSlot(region string, record *state.Record, typeName string, properties map[string]any, resolved []state.Resolved) *state.Resource {
	wanted := slot.Of(region, typeName, restore.WithPins(properties, restore.Pins(resolved)))
	if len(wanted) != 1 || !wanted[0].Shared || wanted[0].Secret {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(record.Resources)) {
		if r := record.Resources[id]; r.ResourceType == typeName && slices.ContainsFunc(slot.Of(region, typeName, r.ResolvedProperties()), wanted[0].Same) {
			entry := *r
			entry.Properties = properties
			entry.SetResolved(resolved)
			return &entry
		}
	}
	return nil
}

// SlotStillHeld reports whether other resources of the stack hold all slots of a resource that is about to be deleted. stays reports
// whether the run keeps the resource with the given logical ID.
func SlotStillHeld(region string, record *state.Record, deleted *state.Resource, stays func(id string) bool) bool {
	open := slot.Of(region, deleted.ResourceType, deleted.ResolvedProperties())
	if len(open) == 0 || slices.ContainsFunc(open, func(sl slot.Slot) bool { return sl.Secret }) {
		return false
	}
	for id, r := range record.Resources {
		if held := SlotsOf(region, r); len(held) > 0 && r != deleted && stays(id) {
			open = slices.DeleteFunc(open, func(sl slot.Slot) bool { return slices.ContainsFunc(held, sl.Same) })
		}
	}
	return len(open) == 0
}
