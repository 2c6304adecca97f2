package ec2

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// natGateway returns the provider for NAT gateways. By default it waits until the gateway is available. Provisioning takes minutes and can
// fail. Routes can refer to a pending gateway, but no traffic flows through it.
func natGateway() sdk.Kind[*ec2.Client] {
	atCreation := []string{"AllocationId", "ConnectivityType", "PrivateIpAddress", "SubnetId"}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::NatGateway", Identity: sdk.ByMark, CreateOnly: atCreation,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateNatGatewayInput{TagSpecifications: tagged(c, types.ResourceTypeNatgateway), ClientToken: c.AttemptToken()}
			if err := sdk.Into(c.Properties, &in, nil, atCreation...); err != nil {
				return "", err
			}
			out, err := c.Client.CreateNatGateway(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.NatGateway.NatGatewayId, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := c.Client.DescribeNatGateways(ctx, &ec2.DescribeNatGatewaysInput{Filter: mark(c)})
			if err != nil {
				return sdk.Found{}, err
			}
			for _, g := range out.NatGateways {
				alive := g.State == types.NatGatewayStatePending || g.State == types.NatGatewayStateAvailable
				if alive && sdk.TagMap(g.Tags, pair)[sdk.MarkKey] == c.Mark() {
					return sdk.Found{ID: *g.NatGatewayId}, nil
				}
			}
			return sdk.Found{}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			g, err := getNatGateway(ctx, c)
			if err != nil {
				return sdk.NotYet, err
			}
			switch g.State {
			case types.NatGatewayStateAvailable:
				return sdk.Settled, nil
			case types.NatGatewayStatePending:
				return sdk.Usable, nil
			}
			code := aws.ToString(g.FailureCode)
			kind, known := errorKinds[code]
			if !known {
				kind = provider.KindFailed
			}
			return sdk.NotYet, &provider.Error{
				Kind: kind, Code: code, Message: fmt.Sprintf("the NAT gateway is %s: %s", g.State, aws.ToString(g.FailureMessage)),
			}
		},
		Facets: []sdk.Facet[*ec2.Client]{tags()},
		Unhandled: map[string]string{
			"AvailabilityMode": "of a regional NAT gateway", "AvailabilityZoneAddresses": "of a regional NAT gateway", "VpcId": "of a regional NAT gateway",
			"SecondaryAllocationIds": "secondary addresses", "SecondaryPrivateIpAddresses": "secondary addresses", "SecondaryPrivateIpAddressCount": "secondary addresses",
			"MaxDrainDurationSeconds": "used when secondary addresses are taken away",
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			g, err := getNatGateway(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			properties := sdk.From(c.Type, g, nil)
			properties["Tags"] = model(g.Tags)
			// Leave VpcId out of the properties that are read back, because it follows from the subnet.
			delete(properties, "VpcId")
			attributes := map[string]any{"NatGatewayId": c.PhysicalID}
			for _, a := range g.NatGatewayAddresses {
				if a.IsPrimary != nil && !*a.IsPrimary {
					continue
				}
				if a.AllocationId != nil {
					properties["AllocationId"] = *a.AllocationId
				}
				if a.PrivateIp != nil && c.Known("PrivateIpAddress") != nil {
					properties["PrivateIpAddress"] = *a.PrivateIp
				}
				if a.NetworkInterfaceId != nil {
					attributes["EniId"] = *a.NetworkInterfaceId
				}
				break
			}
			for name, value := range map[string]string{
				"AutoProvisionZones": string(g.AutoProvisionZones), "AutoScalingIps": string(g.AutoScalingIps), "RouteTableId": aws.ToString(g.RouteTableId),
			} {
				if value != "" {
					attributes[name] = value
				}
			}
			return sdk.Live{Properties: properties, Attributes: attributes}, nil
		},
		Delete: sdk.CallByID((*ec2.Client).DeleteNatGateway, "NatGatewayId"),
		// The gateway's address and subnet can't be deleted until the gateway is gone.
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, err := getNatGateway(ctx, c)
			return false, err
		},
	}
}

// getNatGateway describes the gateway. It returns NotFound for a deleted one, which EC2 keeps listing for an hour.
func getNatGateway(ctx context.Context, c *call) (*types.NatGateway, error) {
	out, err := c.Client.DescribeNatGateways(ctx, &ec2.DescribeNatGatewaysInput{NatGatewayIds: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	if len(out.NatGateways) == 0 || out.NatGateways[0].State == types.NatGatewayStateDeleted {
		return nil, sdk.NotFound("NAT gateway", c.PhysicalID)
	}
	return &out.NatGateways[0], nil
}
