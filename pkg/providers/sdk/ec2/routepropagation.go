package ec2

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/attachments"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// routePropagation lets a virtual private gateway propagate its routes to route tables.
func routePropagation() sdk.Kind[*ec2.Client] {
	return attachments.Set[*ec2.Client]{
		Type: "AWS::EC2::VPNGatewayRoutePropagation", Parent: "VpnGatewayId", Items: "RouteTableIds",
		Errors: errorKinds, ID: attachments.GeneratedID[*ec2.Client], List: listPropagations,
		Attach: func(ctx context.Context, c *call, gateway, table string) error {
			_, err := c.Client.EnableVgwRoutePropagation(ctx, &ec2.EnableVgwRoutePropagationInput{GatewayId: &gateway, RouteTableId: &table})
			// The gateway may have been attached to the VPC a moment ago.
			if code := awscall.Code(err); code == "Gateway.NotAttached" {
				return &provider.Error{Kind: provider.KindPropagation, Code: code, Message: gateway + " is not attached to the VPC of " + table, Err: err}
			}
			return err
		},
		Detach: func(ctx context.Context, c *call, gateway, table string) error {
			return sdk.Err(c.Client.DisableVgwRoutePropagation(ctx, &ec2.DisableVgwRoutePropagationInput{GatewayId: &gateway, RouteTableId: &table}))
		},
	}.Kind()
}

// listPropagations returns those of the given route tables to which the gateway propagates routes. It selects the tables with a filter,
// because a request by ID fails as a whole if one of the tables is gone.
func listPropagations(ctx context.Context, c *call, gateway string, tables []string) (ids []string, err error) {
	in := ec2.DescribeRouteTablesInput{Filters: []types.Filter{{Name: new("route-table-id"), Values: tables}}}
	for pages := ec2.NewDescribeRouteTablesPaginator(c.Client, &in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, table := range page.RouteTables {
			if slices.ContainsFunc(table.PropagatingVgws, func(g types.PropagatingVgw) bool { return aws.ToString(g.GatewayId) == gateway }) {
				ids = append(ids, aws.ToString(table.RouteTableId))
			}
		}
	}
	return ids, nil
}
