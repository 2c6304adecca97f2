package elasticache

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/elasticache"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func cacheCluster() kind {
	renames := sdk.Renames{"ClusterName": "CacheClusterId", "VpcSecurityGroupIds": "SecurityGroupIds"}
	return cache{
		typeName: "AWS::ElastiCache::CacheCluster", resource: "cluster", name: "ClusterName", groups: "VpcSecurityGroupIds",
		createOnly: strings.Fields(`AZMode CacheSubnetGroupName ClusterName Engine IpDiscovery LogDeliveryConfigurations NetworkType NumCacheNodes Port
			PreferredAvailabilityZone PreferredAvailabilityZones SnapshotArns SnapshotName TransitEncryptionEnabled`),
		changes:   [][]string{append([]string{"VpcSecurityGroupIds"}, sharedSettings...), {"CacheParameterGroupName", "EngineVersion"}, {"CacheNodeType"}},
		unhandled: map[string]string{"CacheSecurityGroupNames": "legacy"},
		create: func(ctx context.Context, c *call, values map[string]any) error {
			return sdk.Err(sdk.Submit(ctx, c.Client.CreateCacheCluster, &elasticache.CreateCacheClusterInput{Tags: tagList(c.Tags())}, values, renames))
		},
		modify: func(ctx context.Context, c *call, values map[string]any) error {
			return done(sdk.Submit(ctx, c.Client.ModifyCacheCluster, &elasticache.ModifyCacheClusterInput{CacheClusterId: &c.PhysicalID, ApplyImmediately: new(true)}, values, renames))
		},
		describe: describeCluster,
		remove: func(ctx context.Context, c *call, snapshot *string) error {
			return sdk.Err(c.Client.DeleteCacheCluster(ctx, &elasticache.DeleteCacheClusterInput{CacheClusterId: &c.PhysicalID, FinalSnapshotIdentifier: snapshot}))
		},
	}.kind()
}

func describeCluster(ctx context.Context, c *call) (string, sdk.Live, error) {
	out, err := c.Client.DescribeCacheClusters(ctx, &elasticache.DescribeCacheClustersInput{CacheClusterId: &c.PhysicalID, ShowCacheNodeInfo: new(true)})
	if err != nil || len(out.CacheClusters) == 0 {
		return "", sdk.Live{}, cmp.Or(err, sdk.NotFound("cache cluster", c.PhysicalID))
	}
	cluster := out.CacheClusters[0]
	if n := cluster.NotificationConfiguration; n != nil && aws.ToString(n.TopicStatus) == "inactive" {
		cluster.NotificationConfiguration = nil
	}
	attribute := "RedisEndpoint"
	endpoint := "CacheNodes/0/Endpoint"
	if aws.ToString(cluster.Engine) == "memcached" {
		attribute = "ConfigurationEndpoint"
		endpoint = "ConfigurationEndpoint"
	}
	return aws.ToString(cluster.CacheClusterStatus), sdk.View{
		Properties: map[string]string{
			"CacheParameterGroupName": "CacheParameterGroup/CacheParameterGroupName", "ClusterName": "CacheClusterId", "Port": endpoint + "/Port",
			"NotificationTopicArn": "NotificationConfiguration/TopicArn", "VpcSecurityGroupIds": "SecurityGroups/*/SecurityGroupId",
		},
		Attributes: map[string]string{attribute + ".Address": endpoint + "/Address", attribute + ".Port": endpoint + "/Port"},
	}.Of(c.Type, cluster), nil
}
