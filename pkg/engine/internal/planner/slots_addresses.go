package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
)

// An Elastic IP address has only one association. The delete of an AWS::EC2::EIPAssociation may therefore remove the one that the address's
// InstanceId declares, also if the plan can't tell that both are the same link.

// addAddress records that an address has an InstanceId after the deploy, or that an association of an address is deleted.
func (s *stackSlots) addAddress(id string) {
	was := workingstate.Entry(s.record, id)
	if was == nil {
		return
	}
	note := func(slots []slot.Slot, change request.SlotChange) {
		for _, sl := range slots {
			h := holdingOf(s.ref, id, sl, true, nil)
			h.Change = change
			s.holdings = append(s.holdings, h)
		}
	}

	c := s.changes[id]
	if c.Action == diff.ActionDelete && !c.Retain {
		note(slot.AssociatedAddress(s.ref.Region, was.ResourceType, was.ResolvedProperties()), request.SlotEmptied)
	}

	before := slot.AddressInUse(s.ref.Region, was.ResourceType, was.PhysicalID, was.ResolvedProperties())
	after := slot.AddressInUse(s.ref.Region, s.wanted[id].Type, was.PhysicalID, s.wanted[id].Properties)
	switch {
	case len(after) == 0 || c.Action == diff.ActionReplace:
		note(before, request.SlotEmptied)
	case len(before) == 0:
		note(after, request.SlotAdded)
	default:
		note(after, request.SlotKept)
	}
}

// losesAddress reports whether a holding is the delete of an association.
func (s *stackSlots) losesAddress(h holding) bool {
	was := workingstate.Entry(s.record, h.LogicalID)
	return h.slot.IsAddress() && len(slot.AssociatedAddress(s.ref.Region, was.ResourceType, was.ResolvedProperties())) > 0
}

// guardAddress refuses the delete of an association if its address declares one too. A destroy leaves the association to the address.
func (d *decision) guardAddress(h holding) {
	rivals := d.rivals(h)
	i := slices.IndexFunc(rivals, holding.remains)
	switch {
	case i < 0 || d.HeldBy[h.LogicalID] != "":
	case d.wanted == nil:
		d.HeldBy[h.LogicalID] = d.name(rivals[i])
	default:
		address := d.name(rivals[i])
		d.refuse(h, "removing "+h.LogicalID+" might leave "+address+" without its instance",
			"both declare the only association of the "+h.slot.String(),
			"Remove "+h.LogicalID+" in a deploy in which "+address+" has no InstanceId, and set InstanceId in the next.")
	}
}
