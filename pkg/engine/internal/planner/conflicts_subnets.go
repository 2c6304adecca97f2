package planner

import (
	"math"
	"net/netip"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// subnetConflicts returns the deployed subnets whose IPv4 blocks a new subnet of their VPC may overlap. EC2 rejects such a subnet with
// InvalidSubnet.Conflict. diff.Check compares the subnets of the template with each other.
func (p *Stack) subnetConflicts(change diff.Change, holders []holder) (conflicts []conflict) {
	wanted := p.wanted[change.LogicalID]
	creates := change.Action == diff.ActionReplace || p.createsCertainly(change)
	if !resourcetype.Of(change.Type).Network.DividesVPC || !creates || wanted["CidrBlock"] == nil || p.namesNew(wanted["VpcId"]) {
		return nil
	}

	vpc := knownText(wanted["VpcId"])
	block, known := resourcetype.ParseIPBlock(knownText(wanted["CidrBlock"]))
	for _, h := range holders {
		held, ok := resourcetype.ParseIPBlock(knownText(h.Properties["CidrBlock"]))
		heldVPC := knownText(h.Properties["VpcId"])
		switch {
		case !ok, heldVPC == "", vpc != "" && vpc != heldVPC, known && !block.Overlaps(held):
			continue
		case (!known || vpc == "") && !h.leaves():
			continue // An unknown value is no reason to suspect the subnets that the app keeps.
		}

		conflicts = append(conflicts, conflict{
			holder: h, certain: known && vpc != "" && p.createsCertainly(change),
			holds:   func(map[string]any) bool { return true }, // A subnet's block can't change.
			subject: change.LogicalID, predicate: "overlap a deployed subnet",
			problem: diag.Diagnostic{
				Path: "Properties.CidrBlock", Detail: h.nameIn(p) + " has " + held.String() + " in " + heldVPC + h.lifetime(),
				Next: adviceOnOverlap(h, isFull(heldVPC, h.plan, holders), p.file.Display.Origins[change.LogicalID].ConstructPath != ""),
			},
		})
	}
	return conflicts
}

// isFull reports whether deployed subnets have all addresses of a VPC's primary block. It is false unless the VPC is in the given stack.
func isFull(vpc string, in *Stack, holders []holder) bool {
	if in.current == nil {
		return false
	}

	var primary netip.Prefix
	for _, r := range in.current.Resources {
		if r != nil && r.PhysicalID == vpc && resourcetype.Of(r.ResourceType).Network.IsVPC {
			primary, _ = resourcetype.ParseIPBlock(knownText(r.Properties["CidrBlock"]))
		}
	}

	used := 0.0
	for _, h := range holders {
		held, ok := resourcetype.ParseIPBlock(knownText(h.Properties["CidrBlock"]))
		if ok && knownText(h.Properties["VpcId"]) == vpc && primary.Overlaps(held) {
			used += math.Exp2(float64(primary.Bits() - held.Bits()))
		}
	}
	return used >= 1
}

func adviceOnOverlap(h holder, vpcIsFull, isCDK bool) string {
	advice := "Keep the blocks of the deployed subnets, and give new subnets free blocks."
	switch {
	case vpcIsFull && isCDK:
		advice += " The VPC's primary block is full, so keep the ec2.Vpc as it is. Add a block with ec2.CfnVPCCidrBlock, and ec2.Subnet constructs" +
			" that depend on it."
	case vpcIsFull:
		advice += " The VPC's primary block is full, so add a block with AWS::EC2::VPCCidrBlock, and make the new subnets depend on it."
	case isCDK:
		advice += " In an ec2.Vpc, keep the zones, set each cidrMask to its deployed size, and add new groups last."
	}
	if h.leaves() && !h.change.Retain && !diff.Retained(h.DeletionPolicy) {
		advice += " To reuse a block, first remove its subnet in a separate deploy."
	}
	return advice
}
