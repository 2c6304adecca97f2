package planner

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

// This file refuses the moves of a declaration that could lose what it declares.

// refuseUnsafeMoves reports the inline policies, the statements of event buses and the associations of addresses that can't move in one deploy.
func (d *decision) refuseUnsafeMoves() {
	for _, h := range d.holdings {
		_, quota := resourcetype.InlinePolicyQuota(h.slot.Kind)
		switch {
		case h.Inline && h.arrives() && quota > 0:
			d.refuseChangedPolicy(h)
		case h.slot.Kind == resourcetype.BusStatement && h.leaves() && !d.changes[h.LogicalID].Retain && d.wanted != nil:
			d.refuseMovedStatement(h)
		case d.changesStatement(h):
			d.refuseSharedStatement(h)
		case d.losesAddress(h):
			d.guardAddress(h)
		}
	}
}

// refuseChangedPolicy refuses a policy that moves into its role, user or group with another document. A rollback can leave the policy in
// place, but no operation of it would write the old document.
func (d *decision) refuseChangedPolicy(h holding) {
	want := d.wanted[h.LogicalID]
	var wanted any
	for _, l := range slot.LinksAndInline(d.ref.Region, want.Type, workingstate.Entry(d.record, h.LogicalID).PhysicalID, want.Properties) {
		if l.Same(h.slot) {
			wanted, _ = jsonvalue.Field(l.Item, document)
		}
	}

	for _, old := range d.rivals(h) {
		if old.leaves() && old.Resource != nil && !reflect.DeepEqual(wanted, old.Resource.ResolvedProperties()[document]) {
			d.refuse(h, "the policy of "+d.name(old)+" can't move into "+h.LogicalID+" and change in one deploy",
				"a rollback could not restore the document of the "+h.slot.String(),
				"Give the policy another name. Or move it with its deployed document in one deploy, and change the document in the next.")
			return
		}
	}
}

// refuseSplitPolicy reports the error if a policy moves into a role, user or group, and its resource stays for others. The slot would
// leave the state before the first operation, so no rollback could give it back to that resource.
func (d *decision) refuseSplitPolicy(h, next holding) bool {
	_, quota := resourcetype.InlinePolicyQuota(h.slot.Kind)
	if quota == 0 || h.Change != request.SlotDropped || !next.Inline || !next.arrives() {
		return false
	}

	d.refuse(h, "a policy of "+h.LogicalID+" can't move into "+d.name(next)+" while "+h.LogicalID+" stays",
		"a rollback would remove the "+h.slot.String(), "Give the policy in "+d.name(next)+" another name.")
	return true
}

// refuseMovedStatement refuses the removal of an AWS::Events::EventBusPolicy if the Policy of its bus has a statement with the same ID.
// A rollback could not restore the content of the statement.
func (d *decision) refuseMovedStatement(h holding) {
	for _, bus := range d.rivals(h) {
		if bus.Inline {
			d.refuse(h, "removing "+h.LogicalID+" would also remove a statement of "+d.name(bus), "both are the "+h.slot.String(),
				"Give the statement in the Policy of "+d.name(bus)+" another Sid.")
			return
		}
	}
}

// changesStatement reports whether a holding is a statement that an update adds to the Policy of an event bus, or removes from it.
func (s *stackSlots) changesStatement(h holding) bool {
	_, stays := s.wanted[h.LogicalID]
	isUpdate := stays && s.changes[h.LogicalID].Action != diff.ActionReplace
	return h.slot.Kind == resourcetype.BusStatement && h.Inline && h.Change != request.SlotKept && isUpdate
}

// refuseSharedStatement refuses a change of a bus's Policy that would overwrite or remove the statement of an AWS::Events::EventBusPolicy.
func (d *decision) refuseSharedStatement(h holding) {
	for _, other := range d.rivals(h) {
		comesAfter := other.arrives() && d.has(other.SlotHolder) && slices.Contains(d.wanted[other.LogicalID].Dependencies, h.LogicalID)
		if other.remains() && !comesAfter {
			d.refuse(h, "the change of the Policy of "+h.LogicalID+" would erase the statement of "+d.name(other), "both are the "+h.slot.String(),
				"Give "+d.name(other)+" another StatementId.")
			return
		}
	}
}
