package ec2

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func subnet() sdk.Kind[*ec2.Client] {
	atCreation := []string{
		"VpcId", "AvailabilityZone", "AvailabilityZoneId", "CidrBlock", "Ipv4IpamPoolId", "Ipv4NetmaskLength",
		"Ipv6IpamPoolId", "Ipv6Native", "Ipv6NetmaskLength", "OutpostArn",
	}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::Subnet", Identity: sdk.ByMark, CreateOnly: atCreation, CheckUpdate: checkIPv6Block,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateSubnetInput{TagSpecifications: tagged(c, types.ResourceTypeSubnet)}
			if err := sdk.Into(c.Properties, &in, nil, append([]string{ipv6Block}, atCreation...)...); err != nil {
				return "", err
			}
			out, err := c.Client.CreateSubnet(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.Subnet.SubnetId, nil
		},
		Find:   subnets().find,
		Stable: subnets().stableWhen(func(s *types.Subnet) bool { return s.State == types.SubnetStateAvailable }),
		// Each attribute has its own update step, because ModifySubnetAttribute changes only one attribute per call.
		// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_ModifySubnetAttribute.html
		Facets: []sdk.Facet[*ec2.Client]{
			{Properties: []string{ipv6Block}, Created: true, Put: associateIPv6Block},
			subnetAttribute("MapPublicIpOnLaunch", false, func(c *call, in *ec2.ModifySubnetAttributeInput) {
				in.MapPublicIpOnLaunch = toggle(c, "MapPublicIpOnLaunch")
			}),
			subnetAttribute("AssignIpv6AddressOnCreation", false, func(c *call, in *ec2.ModifySubnetAttributeInput) {
				in.AssignIpv6AddressOnCreation = toggle(c, "AssignIpv6AddressOnCreation")
			}),
			subnetAttribute("EnableDns64", false, func(c *call, in *ec2.ModifySubnetAttributeInput) {
				in.EnableDns64 = toggle(c, "EnableDns64")
			}),
			{Properties: []string{"EnableLniAtDeviceIndex"}, Put: putDeviceIndex},
			{
				Properties: []string{"PrivateDnsNameOptionsOnLaunch"}, Put: putDNSNames,
				Defaults: map[string]any{"PrivateDnsNameOptionsOnLaunch": map[string]any{"HostnameType": "ip-name"}},
			},
			{Properties: []string{ipv6Block}, Created: true, Put: disassociateIPv6Block},
			tags(),
		},
		Read:   readSubnet,
		Delete: clearingInterfaces("subnet-id", sdk.CallByID((*ec2.Client).DeleteSubnet, "SubnetId")),
	}
}

// subnetAttribute builds the update step that sets one attribute of a subnet.
func subnetAttribute(property string, defaultValue any, set func(*call, *ec2.ModifySubnetAttributeInput)) sdk.Facet[*ec2.Client] {
	return sdk.Facet[*ec2.Client]{
		Properties: []string{property}, Defaults: map[string]any{property: defaultValue},
		Put: func(ctx context.Context, c *call) error {
			in := ec2.ModifySubnetAttributeInput{SubnetId: &c.PhysicalID}
			set(c, &in)
			_, err := c.Client.ModifySubnetAttribute(ctx, &in)
			return err
		},
	}
}

func putDeviceIndex(ctx context.Context, c *call) error {
	in := ec2.ModifySubnetAttributeInput{SubnetId: &c.PhysicalID}
	if c.Has("EnableLniAtDeviceIndex") {
		if err := sdk.Into(c.Properties, &in, nil, "EnableLniAtDeviceIndex"); err != nil {
			return err
		}
	} else {
		in.DisableLniAtDeviceIndex = &types.AttributeBooleanValue{Value: aws.Bool(true)}
	}
	_, err := c.Client.ModifySubnetAttribute(ctx, &in)
	return err
}

// putDNSNames sets the subnet's three private DNS name options, with one API call each.
func putDNSNames(ctx context.Context, c *call) error {
	var options types.PrivateDnsNameOptionsOnLaunch
	given, _ := c.Properties["PrivateDnsNameOptionsOnLaunch"].(map[string]any)
	if err := sdk.Into(given, &options, nil); err != nil {
		return err
	}
	kind := cmp.Or(options.HostnameType, types.HostnameTypeIpName)
	for _, in := range []ec2.ModifySubnetAttributeInput{
		{PrivateDnsHostnameTypeOnLaunch: kind},
		{EnableResourceNameDnsARecordOnLaunch: &types.AttributeBooleanValue{Value: aws.Bool(aws.ToBool(options.EnableResourceNameDnsARecord))}},
		{EnableResourceNameDnsAAAARecordOnLaunch: &types.AttributeBooleanValue{Value: aws.Bool(aws.ToBool(options.EnableResourceNameDnsAAAARecord))}},
	} {
		in.SubnetId = &c.PhysicalID
		if _, err := c.Client.ModifySubnetAttribute(ctx, &in); err != nil {
			return err
		}
	}
	return nil
}

// subnets lists the subnets of all VPCs.
func subnets() listing[types.Subnet] {
	return listed("subnet", (*ec2.Client).DescribeSubnets,
		func(in *ec2.DescribeSubnetsInput, ids []string, filters []types.Filter) {
			in.SubnetIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeSubnetsOutput) []types.Subnet { return out.Subnets },
		func(e types.Subnet) (string, []types.Tag) { return *e.SubnetId, e.Tags })
}

func readSubnet(ctx context.Context, c *call) (sdk.Live, error) {
	s, properties, err := subnets().read(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	attributes := map[string]any{
		"SubnetId": c.PhysicalID, "VpcId": aws.ToString(s.VpcId), "CidrBlock": aws.ToString(s.CidrBlock),
		"AvailabilityZone": aws.ToString(s.AvailabilityZone), "AvailabilityZoneId": aws.ToString(s.AvailabilityZoneId),
		"OutpostArn": aws.ToString(s.OutpostArn),
	}
	var ipv6 []string
	for _, a := range ipv6Associations(s) {
		ipv6 = append(ipv6, aws.ToString(a.Ipv6CidrBlock))
	}
	if len(ipv6) > 0 {
		properties["Ipv6CidrBlock"] = ipv6[0]
	}
	attributes["Ipv6CidrBlocks"] = sdk.Models(ipv6)
	lists, err := c.Client.DescribeNetworkAcls(ctx, &ec2.DescribeNetworkAclsInput{Filters: []types.Filter{filter("association.subnet-id", c.PhysicalID)}})
	if err != nil {
		return sdk.Live{}, err
	}
	for _, l := range lists.NetworkAcls {
		for _, a := range l.Associations {
			if aws.ToString(a.SubnetId) == c.PhysicalID {
				attributes["NetworkAclAssociationId"] = aws.ToString(a.NetworkAclAssociationId)
			}
		}
	}
	return sdk.Live{Properties: properties, Attributes: attributes}, nil
}
