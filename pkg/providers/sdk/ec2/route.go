package ec2

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// destinations are the properties that identify a route within its table.
var destinations = []string{"DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId"}

// routeTargets are the properties that specify a route's target.
var routeTargets = []string{
	"EgressOnlyInternetGatewayId", "GatewayId", "InstanceId", "NatGatewayId", "NetworkInterfaceId",
	"TransitGatewayId", "VpcEndpointId", "VpcPeeringConnectionId",
}

// route returns the provider for the routes in a route table. The physical ID is "table|destination".
func route() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::Route", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: append([]string{"RouteTableId"}, destinations...),
		Create: func(ctx context.Context, c *call) (string, error) {
			destination, err := routeDestination(c)
			if err != nil {
				return "", err
			}
			var in ec2.CreateRouteInput
			if err := sdk.Into(c.Properties, &in, nil); err != nil {
				return "", err
			}
			_, err = c.Client.CreateRoute(ctx, &in)
			return c.Text("RouteTableId") + "|" + destination, err
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			destination, err := routeDestination(c)
			if err != nil {
				return sdk.Found{}, err
			}
			properties, err := findRoute(ctx, c, c.Text("RouteTableId"), destination)
			if properties == nil || err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: c.Text("RouteTableId") + "|" + destination, Properties: properties}, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{{Properties: routeTargets, Created: true, Put: replaceRoute}},
		Unhandled: map[string]string{
			"CarrierGatewayId": "of a Wavelength zone", "LocalGatewayId": "of an Outpost", "CoreNetworkArn": "of Cloud WAN", "OdbNetworkArn": "of Oracle Database@AWS",
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			table, destination, _ := strings.Cut(c.PhysicalID, "|")
			properties, err := findRoute(ctx, c, table, destination)
			if err != nil {
				return sdk.Live{}, err
			}
			if properties == nil {
				return sdk.Live{}, sdk.NotFound("route", c.PhysicalID)
			}
			return sdk.Live{Properties: properties, Attributes: map[string]any{"CidrBlock": destination}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			table, destination, _ := strings.Cut(c.PhysicalID, "|")
			in := ec2.DeleteRouteInput{RouteTableId: &table}
			switch {
			case strings.HasPrefix(destination, "pl-"):
				in.DestinationPrefixListId = &destination
			case strings.Contains(destination, ":"):
				in.DestinationIpv6CidrBlock = &destination
			default:
				in.DestinationCidrBlock = &destination
			}
			_, err := c.Client.DeleteRoute(ctx, &in)
			return err
		},
	}
}

func routeDestination(c *call) (string, error) {
	destination := ""
	for _, name := range destinations {
		if text := c.Text(name); text != "" {
			if destination != "" {
				return "", sdk.Invalid("a route has one destination")
			}
			destination = text
		}
	}
	if destination == "" || strings.Contains(destination, "|") {
		return "", sdk.Invalid("a route needs a destination")
	}
	return destination, nil
}

func replaceRoute(ctx context.Context, c *call) error {
	var in ec2.ReplaceRouteInput
	if err := sdk.Into(c.Properties, &in, nil); err != nil {
		return err
	}
	_, err := c.Client.ReplaceRoute(ctx, &in)
	if errorKinds.IsKind(err, provider.KindInvalid) {
		// Check whether the route exists, because ReplaceRoute reports a missing route as an invalid request.
		table, destination, _ := strings.Cut(c.PhysicalID, "|")
		if properties, readErr := findRoute(ctx, c, table, destination); readErr == nil && properties == nil {
			return sdk.NotFound("route", c.PhysicalID)
		}
	}
	return err
}

// findRoute returns the properties of a table's route, or nil. It ignores local and propagated routes, which can coexist with a static one.
func findRoute(ctx context.Context, c *call, table, destination string) (map[string]any, error) {
	t, err := routeTables().get(ctx, c, table)
	if err != nil {
		return nil, err
	}
	for _, r := range t.Routes {
		at := aws.ToString(r.DestinationCidrBlock) + aws.ToString(r.DestinationIpv6CidrBlock) + aws.ToString(r.DestinationPrefixListId)
		if canonical(at) != canonical(destination) || r.Origin != types.RouteOriginCreateRoute {
			continue
		}
		properties := sdk.From(c.Type, r, nil)
		properties["RouteTableId"] = table
		for _, name := range destinations {
			if c.Known(name) != nil {
				// Report the destination as the template spells it, not as EC2 has normalized it.
				properties[name] = c.Known(name)
			}
		}
		if gateway := aws.ToString(r.GatewayId); strings.HasPrefix(gateway, "vpce-") {
			delete(properties, "GatewayId")
			properties["VpcEndpointId"] = gateway
		}
		if properties["InstanceId"] != nil && c.Known("NetworkInterfaceId") == nil {
			// Leave NetworkInterfaceId out of the properties that are read back. The route targets an instance, and EC2 has filled in that
			// instance's interface.
			delete(properties, "NetworkInterfaceId")
		}
		return properties, nil
	}
	return nil, nil
}
