package diff

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// networks checks the known IPv4 CIDR blocks of VPCs and subnets against EC2's rules. A subnet must lie within its VPC and must not
// overlap another subnet.
type networks struct {
	in    *Input
	vpcs  map[string][]netip.Prefix // the CIDR blocks of each VPC
	open  map[string]bool           // true for a VPC with a CIDR block that is not known until the deploy
	nets  map[string][]netip.Prefix // the subnets' CIDR blocks, by VPC
	ids   map[string][]string       // the subnets' logical IDs, by VPC
	diags diag.Diagnostics
}

func newNetworks(in *Input) *networks {
	return &networks{in: in, vpcs: map[string][]netip.Prefix{}, open: map[string]bool{}, nets: map[string][]netip.Prefix{}, ids: map[string][]string{}}
}

// add records the CIDR block of a VPC, a VPC CIDR association or a subnet.
func (n *networks) add(r *template.Resource, properties map[string]any) {
	vpc := r.LogicalID
	network := resourcetype.Of(r.Type).Network
	switch {
	case network.IsVPC:
	case network.ExtendsVPC, network.DividesVPC:
		vpc = n.vpcOf(r, properties)
	default:
		return
	}
	written, known := properties["CidrBlock"].(string)
	if !known || n.in.unchecked(written) || strings.Contains(written, dynamicReference) {
		// The CIDR block is not known yet. If this resource adds an IPv4 block to the VPC, note that not all of the VPC's blocks are known.
		// An unknown subnet block or IPv6 block does not matter here.
		n.open[vpc] = n.open[vpc] || !network.DividesVPC && (properties["CidrBlock"] != nil || properties["Ipv4IpamPoolId"] != nil)
		return
	}
	block, ok := resourcetype.ParseIPBlock(written)
	switch {
	case !ok:
		n.addError(r.LogicalID, resourcetype.IPBlockRule, "Give it another CidrBlock.")
	case network.DividesVPC:
		n.nets[vpc] = append(n.nets[vpc], block)
		n.ids[vpc] = append(n.ids[vpc], r.LogicalID)
	default:
		n.vpcs[vpc] = append(n.vpcs[vpc], block)
	}
}

// vpcOf identifies a resource's VPC. It returns the VPC's logical ID if the VPC is in the template, and otherwise the physical ID or the
// expression that yields it. One nested stack or custom resource may supply several VPCs.
func (n *networks) vpcOf(r *template.Resource, properties map[string]any) string {
	for _, ref := range n.in.Dependencies[r.LogicalID] {
		target := n.in.Template.Resources[ref.Target]
		if propertyPathOf(ref.Path) != "Properties.VpcId" || target == nil {
			continue
		}
		if resourcetype.Of(target.Type).Network.IsVPC {
			return ref.Target
		}
		return fmt.Sprint(r.Properties["VpcId"])
	}
	id, _ := properties["VpcId"].(string)
	return id
}

// warnOfOutside warns of a subnet outside the blocks that the template gives its VPC, unless it is deployed with that block. Another stack
// or a person may have added a block to the VPC.
func (n *networks) warnOfOutside(id, vpc string, block netip.Prefix) {
	if was := n.in.recorded(id); was != nil && was.Properties["CidrBlock"] == block.String() {
		return
	}

	n.diags = append(n.diags, diag.Diagnostic{
		Severity: diag.Warning, Code: "invalid_property", LogicalID: id, Path: "Properties.CidrBlock", ShowValue: true,
		Summary: "must lie in the block of the VPC " + vpc,
		Next:    "Give the subnet a block of its VPC, unless the VPC has a further block from outside this stack.",
	})
}

func (n *networks) addError(id, rule, next string) {
	n.diags = append(n.diags, diag.Diagnostic{
		Severity: diag.Error, Code: "invalid_property", LogicalID: id, Path: "Properties.CidrBlock", Summary: rule, Next: next, ShowValue: true,
	})
}

// check compares the subnets with their VPCs and with each other.
func (n *networks) check() diag.Diagnostics {
	for _, vpc := range slices.Sorted(maps.Keys(n.nets)) {
		blocks := n.nets[vpc]
		ids := n.ids[vpc]
		if vpc == "" {
			continue
		}
		if around := n.vpcs[vpc]; len(around) > 0 && !n.open[vpc] {
			for i, block := range blocks {
				if !resourcetype.IPBlockWithin(block, around) {
					n.warnOfOutside(ids[i], vpc, block)
				}
			}
		}
		overlaps := resourcetype.IPBlockOverlaps(blocks)
		for i := range blocks {
			if other, found := overlaps[i]; found {
				n.addError(ids[i], "must not overlap the block of "+ids[other], "Give one of the subnets another block.")
			}
		}
	}
	return n.diags
}
