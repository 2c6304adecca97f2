package elasticache

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/elasticache"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func subnetGroup() kind {
	const name = "CacheSubnetGroupName"
	renames := sdk.Renames{"Description": "CacheSubnetGroupDescription"}
	read := func(ctx context.Context, c *call) (sdk.Live, error) {
		out, err := c.Client.DescribeCacheSubnetGroups(ctx, &elasticache.DescribeCacheSubnetGroupsInput{CacheSubnetGroupName: &c.PhysicalID})
		if err != nil || len(out.CacheSubnetGroups) == 0 {
			return sdk.Live{}, cmp.Or(err, sdk.NotFound("subnet group", c.PhysicalID))
		}
		view := sdk.View{Renames: renames, Properties: map[string]string{"SubnetIds": "Subnets/*/SubnetIdentifier"}}
		return withTags(ctx, c, "subnetgroup", view.Of(c.Type, out.CacheSubnetGroups[0]))
	}
	return kind{
		Type: "AWS::ElastiCache::SubnetGroup", Identity: sdk.ByName, CreateOnly: []string{name},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := elasticache.CreateCacheSubnetGroupInput{Tags: tagList(c.Tags())}
			return strings.ToLower(c.Text(name)), sdk.Err(sdk.Submit(ctx, c.Client.CreateCacheSubnetGroup, &in, c.Given(name, "Description", "SubnetIds"), renames))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.FoundAt(ctx, c, strings.ToLower(c.Text(name)), read)
		},
		Facets: []facet{
			{Properties: []string{"Description", "SubnetIds"}, Created: true, Put: func(ctx context.Context, c *call) error {
				in := elasticache.ModifyCacheSubnetGroupInput{CacheSubnetGroupName: &c.PhysicalID}
				return done(sdk.Submit(ctx, c.Client.ModifyCacheSubnetGroup, &in, c.Given("Description", "SubnetIds"), renames))
			}},
			tags("subnetgroup"),
		},
		Read: read, Delete: sdk.CallByID((*elasticache.Client).DeleteCacheSubnetGroup, name),
	}
}
