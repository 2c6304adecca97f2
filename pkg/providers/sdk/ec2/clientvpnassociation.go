package ec2

import (
	"context"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// clientVPNAssociation associates a subnet, or an Availability Zone of a transit gateway, with a Client VPN endpoint. The association
// takes minutes and can fail at any point, and the endpoint's routes depend on it. The provider therefore waits for it by default.
func clientVPNAssociation() sdk.Kind[*ec2.Client] {
	fixed := []string{"AvailabilityZone", "AvailabilityZoneId", "ClientVpnEndpointId", "SubnetId"}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::ClientVpnTargetNetworkAssociation", Identity: sdk.ByName, Unmarkable: true, CreateOnly: fixed, Deadline: time.Hour,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.AssociateClientVpnTargetNetworkInput{ClientToken: c.AttemptToken()}
			out, err := sdk.Submit(ctx, c.Client.AssociateClientVpnTargetNetwork, &in, c.Given(fixed...), nil)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.AssociationId), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			network, err := targetNetwork(ctx, c, func(n types.TargetNetwork) bool {
				return c.Has("SubnetId") && aws.ToString(n.TargetNetworkId) == c.Text("SubnetId") ||
					slices.Contains(n.AvailabilityZones, c.Text("AvailabilityZone")) || slices.Contains(n.AvailabilityZoneIds, c.Text("AvailabilityZoneId"))
			})
			switch {
			case err != nil:
				return sdk.Found{}, err
			case network.Status.Code == types.AssociationStatusCodeDisassociating:
				return sdk.Found{}, sdk.ErrWait
			}
			return sdk.Found{ID: aws.ToString(network.AssociationId), Properties: c.Given(fixed...)}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			switch network, err := getTargetNetwork(ctx, c); {
			case err != nil:
				return sdk.NotYet, err
			case network.Status.Code == types.AssociationStatusCodeAssociated:
				return sdk.Settled, nil
			case network.Status.Code == types.AssociationStatusCodeAssociating:
				return sdk.Usable, nil
			default:
				return sdk.NotYet, sdk.Broken("the association is "+string(network.Status.Code), network.Status.Message)
			}
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			network, err := getTargetNetwork(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			view := sdk.View{Properties: map[string]string{"SubnetId": "TargetNetworkId"}, Attributes: map[string]string{"AssociationId": "AssociationId", "Id": "AssociationId"}}
			if c.Known("SubnetId") == nil {
				view.Properties = map[string]string{"AvailabilityZone": "AvailabilityZones/0", "AvailabilityZoneId": "AvailabilityZoneIds/0"}
			}
			return view.Of(c.Type, network), nil
		},
		Delete: func(ctx context.Context, c *call) error {
			network, err := getTargetNetwork(ctx, c)
			if err != nil || network.Status.Code == types.AssociationStatusCodeDisassociating {
				return err
			}
			return sdk.Err(c.Client.DisassociateClientVpnTargetNetwork(ctx, &ec2.DisassociateClientVpnTargetNetworkInput{
				AssociationId: &c.PhysicalID, ClientVpnEndpointId: new(sdk.Text(c.Known("ClientVpnEndpointId"))),
			}))
		},
		Gone: sdk.UntilNotFound(getTargetNetwork),
	}
}

func getTargetNetwork(ctx context.Context, c *call) (*types.TargetNetwork, error) {
	return targetNetwork(ctx, c, func(n types.TargetNetwork) bool { return aws.ToString(n.AssociationId) == c.PhysicalID })
}

// targetNetwork returns the endpoint's first matching association, ignoring associations that have ended. The result's Status is never
// nil.
func targetNetwork(ctx context.Context, c *call, matches func(types.TargetNetwork) bool) (*types.TargetNetwork, error) {
	endpoint := sdk.Text(c.Known("ClientVpnEndpointId"))
	if endpoint == "" {
		return nil, sdk.Invalid("an association can't be read without its ClientVpnEndpointId")
	}
	in := ec2.DescribeClientVpnTargetNetworksInput{ClientVpnEndpointId: &endpoint}
	for pages := ec2.NewDescribeClientVpnTargetNetworksPaginator(c.Client, &in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, network := range page.ClientVpnTargetNetworks {
			if network.Status != nil && network.Status.Code != types.AssociationStatusCodeDisassociated && matches(network) {
				return &network, nil
			}
		}
	}
	return nil, sdk.NotFound("association", c.PhysicalID)
}
