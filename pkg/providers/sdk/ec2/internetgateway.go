package ec2

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func internetGateway() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::InternetGateway", Identity: sdk.ByMark,
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := c.Client.CreateInternetGateway(ctx, &ec2.CreateInternetGatewayInput{TagSpecifications: tagged(c, types.ResourceTypeInternetGateway)})
			if err != nil {
				return "", err
			}
			return *out.InternetGateway.InternetGatewayId, nil
		},
		Find:   internetGateways().find,
		Facets: []sdk.Facet[*ec2.Client]{tags()},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			g, err := internetGateways().get(ctx, c, c.PhysicalID)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{
				Properties: map[string]any{"Tags": model(g.Tags)},
				Attributes: map[string]any{"InternetGatewayId": c.PhysicalID},
			}, nil
		},
		Delete: sdk.CallByID((*ec2.Client).DeleteInternetGateway, "InternetGatewayId"),
	}
}

// internetGateways lists internet gateways, attached or not.
func internetGateways() listing[types.InternetGateway] {
	return listed("internet gateway", (*ec2.Client).DescribeInternetGateways,
		func(in *ec2.DescribeInternetGatewaysInput, ids []string, filters []types.Filter) {
			in.InternetGatewayIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeInternetGatewaysOutput) []types.InternetGateway { return out.InternetGateways },
		func(e types.InternetGateway) (string, []types.Tag) { return *e.InternetGatewayId, e.Tags })
}
