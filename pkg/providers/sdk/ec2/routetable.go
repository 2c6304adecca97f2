package ec2

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func routeTable() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::RouteTable", Identity: sdk.ByMark,
		CreateOnly: []string{"VpcId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := c.Client.CreateRouteTable(ctx, &ec2.CreateRouteTableInput{
				VpcId: aws.String(c.Text("VpcId")), TagSpecifications: tagged(c, types.ResourceTypeRouteTable),
			})
			if err != nil {
				return "", err
			}
			return *out.RouteTable.RouteTableId, nil
		},
		Find:   routeTables().find,
		Facets: []sdk.Facet[*ec2.Client]{tags()},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			t, err := routeTables().get(ctx, c, c.PhysicalID)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{
				Properties: map[string]any{"VpcId": aws.ToString(t.VpcId), "Tags": model(t.Tags)},
				Attributes: map[string]any{"RouteTableId": c.PhysicalID},
			}, nil
		},
		Delete: sdk.CallByID((*ec2.Client).DeleteRouteTable, "RouteTableId"),
	}
}

// routeTables lists the route tables of all VPCs.
func routeTables() listing[types.RouteTable] {
	return listed("route table", (*ec2.Client).DescribeRouteTables,
		func(in *ec2.DescribeRouteTablesInput, ids []string, filters []types.Filter) {
			in.RouteTableIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeRouteTablesOutput) []types.RouteTable { return out.RouteTables },
		func(e types.RouteTable) (string, []types.Tag) { return *e.RouteTableId, e.Tags })
}

// routeTableAssociation associates a subnet with a route table. A subnet has only one association, so Find looks it up by subnet.
func routeTableAssociation() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::SubnetRouteTableAssociation", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"RouteTableId", "SubnetId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := c.Client.AssociateRouteTable(ctx, &ec2.AssociateRouteTableInput{
				RouteTableId: aws.String(c.Text("RouteTableId")), SubnetId: aws.String(c.Text("SubnetId")),
			})
			if err != nil {
				return "", err
			}
			return *out.AssociationId, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			a, err := findAssociation(ctx, c, "association.subnet-id", c.Text("SubnetId"), func(a types.RouteTableAssociation) bool {
				return aws.ToString(a.SubnetId) == c.Text("SubnetId")
			})
			if a == nil || err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: *a.RouteTableAssociationId, Properties: associationModel(a)}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			a, err := getAssociation(ctx, c)
			if err != nil {
				return sdk.NotYet, err
			}
			if a.AssociationState != nil {
				switch a.AssociationState.State {
				case types.RouteTableAssociationStateCodeAssociating:
					return sdk.Usable, nil
				case types.RouteTableAssociationStateCodeFailed:
					return sdk.NotYet, &provider.Error{
						Kind: provider.KindFailed, Code: "AssociationFailed", Message: aws.ToString(a.AssociationState.StatusMessage),
					}
				}
			}
			return sdk.Settled, nil
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			a, err := getAssociation(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{Properties: associationModel(a), Attributes: map[string]any{"Id": c.PhysicalID}}, nil
		},
		Delete: sdk.CallByID((*ec2.Client).DisassociateRouteTable, "AssociationId"),
	}
}

func getAssociation(ctx context.Context, c *call) (*types.RouteTableAssociation, error) {
	a, err := findAssociation(ctx, c, "association.route-table-association-id", c.PhysicalID, func(a types.RouteTableAssociation) bool {
		return aws.ToString(a.RouteTableAssociationId) == c.PhysicalID
	})
	if a == nil && err == nil {
		err = sdk.NotFound("route table association", c.PhysicalID)
	}
	return a, err
}

// findAssociation returns the association that matches a filter, or nil if there is none.
func findAssociation(ctx context.Context, c *call, name, value string, is func(types.RouteTableAssociation) bool) (*types.RouteTableAssociation, error) {
	out, err := c.Client.DescribeRouteTables(ctx, &ec2.DescribeRouteTablesInput{Filters: []types.Filter{filter(name, value)}})
	if err != nil {
		return nil, err
	}
	for _, t := range out.RouteTables {
		for _, a := range t.Associations {
			gone := a.AssociationState != nil && (a.AssociationState.State == types.RouteTableAssociationStateCodeDisassociating ||
				a.AssociationState.State == types.RouteTableAssociationStateCodeDisassociated)
			if is(a) && !gone {
				return &a, nil
			}
		}
	}
	return nil, nil
}

func associationModel(a *types.RouteTableAssociation) map[string]any {
	return map[string]any{"RouteTableId": aws.ToString(a.RouteTableId), "SubnetId": aws.ToString(a.SubnetId)}
}
