package slot

import "testing"

func TestAnAddressAndItsAssociationDeclareTheSameLink(t *testing.T) {
	address := Links("eu-west-1", "AWS::EC2::EIP", "192.0.2.1|eipalloc-1", map[string]any{"InstanceId": "i-1"})
	association := Links("eu-west-1", "AWS::EC2::EIPAssociation", "", map[string]any{"AllocationId": "eipalloc-1", "InstanceId": "i-1"})

	if !address[0].Same(association[0].Slot) {
		t.Errorf("the keys %q and %q differ", address[0].Key, association[0].Key)
	}
}

func TestAnAssociationNamesItsAddressByPublicIPOrAllocationID(t *testing.T) {
	inUse := AddressInUse("eu-west-1", "AWS::EC2::EIP", "192.0.2.1|eipalloc-1", map[string]any{"InstanceId": "i-1"})

	for i, properties := range []map[string]any{{"EIP": "192.0.2.1"}, {"AllocationId": "eipalloc-1"}} {
		if named := AssociatedAddress("eu-west-1", "AWS::EC2::EIPAssociation", properties); !named[0].Same(inUse[i]) {
			t.Errorf("the keys %q and %q differ", named[0].Key, inUse[i].Key)
		}
	}
}
