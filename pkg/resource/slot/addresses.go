package slot

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// address is the Kind of the slot that stands for any association of an Elastic IP address.
const address = "Elastic IP address"

// IsAddress reports whether a slot comes from AddressInUse or AssociatedAddress.
func (s Slot) IsAddress() bool { return s.Kind == address }

// AddressInUse returns the slots of an Elastic IP address that has an InstanceId: one for its public IP, and one for its allocation ID.
func AddressInUse(region, typeName, physicalID string, properties map[string]any) []Slot {
	if !resourcetype.IsAddress(typeName) || properties["InstanceId"] == nil {
		return nil
	}
	ip, allocation, _ := strings.Cut(physicalID, "|")
	return addressSlots(region, ip, allocation)
}

// AssociatedAddress returns the slots of the address that an association names.
func AssociatedAddress(region, typeName string, properties map[string]any) []Slot {
	if !resourcetype.IsAddressAssociation(typeName) {
		return nil
	}
	if allocation := field(properties, "AllocationId"); allocation != "" {
		return addressSlots(region, canonicalInLink("AllocationId", allocation))
	}
	return addressSlots(region, canonicalInLink("EIP", field(properties, "EIP")))
}

func addressSlots(region string, names ...string) (slots []Slot) {
	for _, name := range names {
		if name != "" {
			slots = append(slots, Slot{Key: address + "\x00" + region + "\x00" + name, Kind: address, Parts: []string{name}, Shared: true})
		}
	}
	return slots
}
