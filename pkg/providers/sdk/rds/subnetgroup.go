package rds

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/service/rds"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func subnetGroup() kind {
	const name = "DBSubnetGroupName"
	settings := []string{"DBSubnetGroupDescription", "SubnetIds"}
	read := func(ctx context.Context, c *call) (sdk.Live, error) {
		out, err := c.Client.DescribeDBSubnetGroups(ctx, &rds.DescribeDBSubnetGroupsInput{DBSubnetGroupName: &c.PhysicalID})
		if err != nil || len(out.DBSubnetGroups) == 0 {
			return sdk.Live{}, cmp.Or(err, sdk.NotFound("subnet group", c.PhysicalID))
		}
		return withTags(ctx, c, out.DBSubnetGroups[0].DBSubnetGroupArn, sdk.View{
			Properties: map[string]string{"SubnetIds": "Subnets/*/SubnetIdentifier"}, Attributes: map[string]string{"DBSubnetGroupArn": "DBSubnetGroupArn"},
		}.Of(c.Type, out.DBSubnetGroups[0]))
	}
	return kind{
		Type: "AWS::RDS::DBSubnetGroup", Identity: sdk.ByName, CreateOnly: []string{name},
		Create: func(ctx context.Context, c *call) (string, error) {
			return nameOf(c, name), sdk.Err(sdk.CreateNamed((*rds.Client).CreateDBSubnetGroup, name, settings...)(ctx, c))
		},
		Find: findBy(name, read), Read: read, Delete: sdk.CallByID((*rds.Client).DeleteDBSubnetGroup, name),
		Facets: []facet{{Properties: settings, Created: true, Put: sdk.PutByID((*rds.Client).ModifyDBSubnetGroup, name, nil, settings...)}, tags("subgrp")},
	}
}
