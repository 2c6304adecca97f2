package ec2

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func vpc() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::VPC", Identity: sdk.ByMark,
		CreateOnly: []string{"CidrBlock", "Ipv4IpamPoolId", "Ipv4NetmaskLength"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateVpcInput{TagSpecifications: tagged(c, types.ResourceTypeVpc)}
			if err := sdk.Into(c.Properties, &in, nil, "CidrBlock", "Ipv4IpamPoolId", "Ipv4NetmaskLength", "InstanceTenancy"); err != nil {
				return "", err
			}
			out, err := c.Client.CreateVpc(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.Vpc.VpcId, nil
		},
		Find:   vpcs().find,
		Stable: vpcs().stableWhen(func(v *types.Vpc) bool { return v.State == types.VpcStateAvailable }),
		// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-vpc.html
		Facets: []sdk.Facet[*ec2.Client]{
			{
				Properties: []string{"EnableDnsSupport"}, Defaults: map[string]any{"EnableDnsSupport": true},
				Put: func(ctx context.Context, c *call) error {
					_, err := c.Client.ModifyVpcAttribute(ctx, &ec2.ModifyVpcAttributeInput{VpcId: &c.PhysicalID, EnableDnsSupport: toggle(c, "EnableDnsSupport")})
					return err
				},
			},
			{
				Properties: []string{"EnableDnsHostnames"}, Defaults: map[string]any{"EnableDnsHostnames": false},
				Put: func(ctx context.Context, c *call) error {
					_, err := c.Client.ModifyVpcAttribute(ctx, &ec2.ModifyVpcAttributeInput{VpcId: &c.PhysicalID, EnableDnsHostnames: toggle(c, "EnableDnsHostnames")})
					return err
				},
			},
			{Properties: []string{"InstanceTenancy"}, Created: true, Defaults: map[string]any{"InstanceTenancy": "default"}, Put: putTenancy},
			tags(),
		},
		Unhandled: map[string]string{"VpcEncryptionControl": "a resource of its own"},
		Read:      readVPC,
		Delete:    sdk.CallByID((*ec2.Client).DeleteVpc, "VpcId"),
	}
}

// putTenancy changes the tenancy to "default", the only change that EC2 allows.
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_ModifyVpcTenancy.html
func putTenancy(ctx context.Context, c *call) error {
	if c.Undoing {
		// In a rollback, leave the tenancy as it is. EC2 can't change a VPC back from the default tenancy.
		c.Irreversible("InstanceTenancy")
		return nil
	}
	if c.Text("InstanceTenancy") != string(types.TenancyDefault) {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: "the tenancy of a VPC can only be changed to default"}
	}
	if !c.Has("InstanceTenancy") || c.Previous["InstanceTenancy"] == nil {
		return nil // the tenancy is already the default
	}
	_, err := c.Client.ModifyVpcTenancy(ctx, &ec2.ModifyVpcTenancyInput{VpcId: &c.PhysicalID, InstanceTenancy: types.VpcTenancyDefault})
	return err
}

// vpcs describes how to look up VPCs with DescribeVpcs.
func vpcs() listing[types.Vpc] {
	return listed("VPC", (*ec2.Client).DescribeVpcs,
		func(in *ec2.DescribeVpcsInput, ids []string, filters []types.Filter) {
			in.VpcIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeVpcsOutput) []types.Vpc { return out.Vpcs },
		func(e types.Vpc) (string, []types.Tag) { return *e.VpcId, e.Tags })
}

func readVPC(ctx context.Context, c *call) (sdk.Live, error) {
	v, properties, err := vpcs().read(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	for _, name := range []types.VpcAttributeName{types.VpcAttributeNameEnableDnsSupport, types.VpcAttributeNameEnableDnsHostnames} {
		out, err := c.Client.DescribeVpcAttribute(ctx, &ec2.DescribeVpcAttributeInput{VpcId: &c.PhysicalID, Attribute: name})
		if err != nil {
			return sdk.Live{}, err
		}
		if out.EnableDnsSupport != nil {
			properties["EnableDnsSupport"] = aws.ToBool(out.EnableDnsSupport.Value)
		}
		if out.EnableDnsHostnames != nil {
			properties["EnableDnsHostnames"] = aws.ToBool(out.EnableDnsHostnames.Value)
		}
	}
	attributes := map[string]any{"VpcId": c.PhysicalID, "CidrBlock": aws.ToString(v.CidrBlock)}
	var associations, ipv6 []string
	for _, a := range v.CidrBlockAssociationSet {
		if !isFormerBlock(a.CidrBlockState) {
			associations = append(associations, aws.ToString(a.AssociationId))
		}
	}
	for _, a := range v.Ipv6CidrBlockAssociationSet {
		if !isFormerBlock(a.Ipv6CidrBlockState) {
			ipv6 = append(ipv6, aws.ToString(a.Ipv6CidrBlock))
		}
	}
	attributes["CidrBlockAssociations"] = sdk.Models(associations)
	attributes["Ipv6CidrBlocks"] = sdk.Models(ipv6)
	groups, err := c.Client.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: []types.Filter{filter("vpc-id", c.PhysicalID), filter("group-name", "default")}})
	if err != nil {
		return sdk.Live{}, err
	}
	if len(groups.SecurityGroups) > 0 {
		attributes["DefaultSecurityGroup"] = aws.ToString(groups.SecurityGroups[0].GroupId)
	}
	lists, err := c.Client.DescribeNetworkAcls(ctx, &ec2.DescribeNetworkAclsInput{Filters: []types.Filter{filter("vpc-id", c.PhysicalID), filter("default", "true")}})
	if err != nil {
		return sdk.Live{}, err
	}
	if len(lists.NetworkAcls) > 0 {
		attributes["DefaultNetworkAcl"] = aws.ToString(lists.NetworkAcls[0].NetworkAclId)
	}
	return sdk.Live{Properties: properties, Attributes: attributes}, nil
}

// isFormerBlock reports whether a VPC no longer has a CIDR block that EC2 still lists for it.
// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_VpcCidrBlockState.html
func isFormerBlock(block *types.VpcCidrBlockState) bool {
	return block != nil && (block.State == types.VpcCidrBlockStateCodeDisassociated || block.State == types.VpcCidrBlockStateCodeFailed)
}
