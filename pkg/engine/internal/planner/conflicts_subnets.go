package planner

import (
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
				Next: adviceOnOverlap(h, p.file.Display.Origins[change.LogicalID].ConstructPath != ""),
			},
		})
	}
	return conflicts
}

func adviceOnOverlap(h holder, isCDK bool) string {
	advice := "Keep the blocks of the deployed subnets, and give new subnets free blocks."
	if isCDK {
		advice += " In an ec2.Vpc, keep the zones, set each cidrMask to its deployed size, and add new groups last."
	}
	if h.leaves() && !h.change.Retain && !diff.Retained(h.DeletionPolicy) {
		advice += " To reuse a block, first remove its subnet in a separate deploy."
	}
	return advice
}
