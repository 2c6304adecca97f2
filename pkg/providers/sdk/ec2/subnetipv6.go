package ec2

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

const ipv6Block = "Ipv6CidrBlock"

var ipv6InTransition = []types.SubnetCidrBlockStateCode{
	types.SubnetCidrBlockStateCodeAssociating, types.SubnetCidrBlockStateCodeDisassociating, types.SubnetCidrBlockStateCodeFailing,
}

// checkIPv6Block delegates the update to Cloud Control if one IPv6 block is replaced with another. A subnet can have only one such block.
func checkIPv6Block(c *call) error {
	if c.Has(ipv6Block) && c.Previous[ipv6Block] != nil && c.Changed(ipv6Block) {
		return sdk.HandOver("Ipv6CidrBlock of a subnet can be added or removed in place, but not changed")
	}
	return nil
}

// ipv6Associations returns a subnet's IPv6 blocks that are associated, associating or disassociating. It omits former blocks, which EC2
// keeps listing for a while.
func ipv6Associations(s *types.Subnet) []types.SubnetIpv6CidrBlockAssociation {
	return slices.DeleteFunc(slices.Clone(s.Ipv6CidrBlockAssociationSet), func(a types.SubnetIpv6CidrBlockAssociation) bool {
		return ipv6State(a) == types.SubnetCidrBlockStateCodeDisassociated || ipv6State(a) == types.SubnetCidrBlockStateCodeFailed
	})
}

func ipv6State(a types.SubnetIpv6CidrBlockAssociation) types.SubnetCidrBlockStateCode {
	if a.Ipv6CidrBlockState == nil {
		return types.SubnetCidrBlockStateCodeAssociated
	}
	return a.Ipv6CidrBlockState.State
}

// ipv6Association returns the subnet and its association with a block, which is nil if it has none.
func ipv6Association(ctx context.Context, c *call, block any) (*types.Subnet, *types.SubnetIpv6CidrBlockAssociation, error) {
	s, err := subnets().get(ctx, c, c.PhysicalID)
	if err != nil {
		return nil, nil, err
	}
	for _, a := range ipv6Associations(s) {
		if canonical(aws.ToString(a.Ipv6CidrBlock)) == canonical(sdk.Text(block)) {
			return s, &a, nil
		}
	}
	return s, nil, nil
}

// associateIPv6Block adds the block and waits for it, because the subnet's IPv6 attributes need it.
func associateIPv6Block(ctx context.Context, c *call) error {
	if !c.Has(ipv6Block) {
		return nil
	}
	switch _, a, err := ipv6Association(ctx, c, c.Properties[ipv6Block]); {
	case err != nil:
		return err
	case a != nil && !slices.Contains(ipv6InTransition, ipv6State(*a)):
		return nil
	case a == nil && c.Noted(ipv6Block) == "":
		in := ec2.AssociateSubnetCidrBlockInput{SubnetId: &c.PhysicalID, Ipv6CidrBlock: new(c.Text(ipv6Block))}
		if _, err := c.Client.AssociateSubnetCidrBlock(ctx, &in); err != nil {
			return err
		}
		c.Note(ipv6Block, "sent")
	}
	return sdk.ErrWait
}

// disassociateIPv6Block removes the block that the template no longer has.
func disassociateIPv6Block(ctx context.Context, c *call) error {
	if !c.Removed(ipv6Block) {
		return nil
	}
	s, a, err := ipv6Association(ctx, c, c.Previous[ipv6Block])
	if err != nil || a == nil {
		return err
	}
	if ipv6State(*a) != types.SubnetCidrBlockStateCodeDisassociating && c.Noted(ipv6Block) == "" {
		if err := turnOffAAAARecords(ctx, c, s); err != nil {
			return err
		}
		if _, err := c.Client.DisassociateSubnetCidrBlock(ctx, &ec2.DisassociateSubnetCidrBlockInput{AssociationId: a.AssociationId}); err != nil {
			return err
		}
		c.Note(ipv6Block, "sent")
	}
	return sdk.ErrWait
}

// turnOffAAAARecords turns off the AAAA records for new instances, unless the template still asks for them. The option keeps its value when
// PrivateDnsNameOptionsOnLaunch is removed, but EC2 does not disassociate an IPv6 block while it is on
// (https://github.com/go-to-k/cdkd/blob/b2d099a7/src/provisioning/providers/ec2/subnet-support.ts).
func turnOffAAAARecords(ctx context.Context, c *call, s *types.Subnet) error {
	const option = "PrivateDnsNameOptionsOnLaunch/EnableResourceNameDnsAAAARecord"
	if sdk.Dig(sdk.Tree(s), option) != true || sdk.Text(sdk.Dig(c.Properties, option)) == "true" {
		return nil
	}

	return sdk.Err(c.Client.ModifySubnetAttribute(ctx, &ec2.ModifySubnetAttributeInput{
		SubnetId: &c.PhysicalID, EnableResourceNameDnsAAAARecordOnLaunch: &types.AttributeBooleanValue{Value: new(false)},
	}))
}
