package elasticache

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/elasticache"
	"github.com/aws/aws-sdk-go-v2/service/elasticache/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func replicationGroup() kind {
	return cache{
		typeName: "AWS::ElastiCache::ReplicationGroup", resource: "replicationgroup", name: "ReplicationGroupId", groups: "SecurityGroupIds",
		createOnly: strings.Fields(`AtRestEncryptionEnabled AuthToken CacheSubnetGroupName ClusterMode DataTieringEnabled Durability Engine IpDiscovery KmsKeyId
			LogDeliveryConfigurations NetworkType NodeGroupConfiguration NumCacheClusters NumNodeGroups Port PreferredCacheClusterAZs ReplicasPerNodeGroup
			ReplicationGroupId SnapshotArns SnapshotName TransitEncryptionEnabled TransitEncryptionMode UserGroupIds`),
		changes: [][]string{
			append([]string{"ReplicationGroupDescription", "SecurityGroupIds"}, sharedSettings...),
			{"AutomaticFailoverEnabled", "MultiAZEnabled"}, {"CacheParameterGroupName", "EngineVersion"}, {"CacheNodeType"},
		},
		unhandled: sdk.Because(map[string]string{
			"legacy": "CacheSecurityGroupNames", "a global datastore": "GlobalReplicationGroupId", "roles of single clusters": "PrimaryClusterId SnapshottingClusterId",
		}),
		create: func(ctx context.Context, c *call, values map[string]any) error {
			return sdk.Err(sdk.Submit(ctx, c.Client.CreateReplicationGroup, &elasticache.CreateReplicationGroupInput{Tags: tagList(c.Tags())}, values, nil))
		},
		modify: func(ctx context.Context, c *call, values map[string]any) error {
			in := elasticache.ModifyReplicationGroupInput{ReplicationGroupId: &c.PhysicalID, ApplyImmediately: new(true)}
			if days := sdk.Text(values["SnapshotRetentionLimit"]); days != "" && days != "0" {
				g, err := getGroup(ctx, c)
				if err != nil {
					return err
				}
				// With cluster mode disabled, a request that enables snapshots must specify which cluster to snapshot.
				if !aws.ToBool(g.ClusterEnabled) && g.SnapshottingClusterId == nil && len(g.MemberClusters) > 0 {
					in.SnapshottingClusterId = &g.MemberClusters[len(g.MemberClusters)-1]
				}
			}
			return done(sdk.Submit(ctx, c.Client.ModifyReplicationGroup, &in, values, nil))
		},
		describe: describeGroup, read: readGroup,
		remove: func(ctx context.Context, c *call, snapshot *string) error {
			return sdk.Err(c.Client.DeleteReplicationGroup(ctx, &elasticache.DeleteReplicationGroupInput{ReplicationGroupId: &c.PhysicalID, FinalSnapshotIdentifier: snapshot}))
		},
	}.kind()
}

func getGroup(ctx context.Context, c *call) (*types.ReplicationGroup, error) {
	out, err := c.Client.DescribeReplicationGroups(ctx, &elasticache.DescribeReplicationGroupsInput{ReplicationGroupId: &c.PhysicalID})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.ReplicationGroups, "replication group", c.PhysicalID)
}

var groupView = sdk.View{
	Properties: map[string]string{"ReplicationGroupDescription": "Description", "SnapshottingClusterId": ""},
	Attributes: map[string]string{
		"ConfigurationEndPoint.Address": "ConfigurationEndpoint/Address", "ConfigurationEndPoint.Port": "ConfigurationEndpoint/Port",
		"PrimaryEndPoint.Address": "NodeGroups/0/PrimaryEndpoint/Address", "PrimaryEndPoint.Port": "NodeGroups/0/PrimaryEndpoint/Port",
		"ReaderEndPoint.Address": "NodeGroups/0/ReaderEndpoint/Address", "ReaderEndPoint.Port": "NodeGroups/0/ReaderEndpoint/Port",
		"ReadEndPoint": "ReadEndPoint", "EffectiveDurability": "EffectiveDurability",
	},
}

func describeGroup(ctx context.Context, c *call) (string, sdk.Live, error) {
	g, err := getGroup(ctx, c)
	if err != nil {
		return "", sdk.Live{}, err
	}
	return aws.ToString(g.Status), groupModel(c, g), nil
}

// memberClusterProperties lists the properties of a replication group that can be read only from its member clusters. Each value is the property's path
// in a cluster's Describe response.
var memberClusterProperties = map[string]string{
	"CacheParameterGroupName": "CacheParameterGroup/CacheParameterGroupName", "EngineVersion": "EngineVersion",
	"SecurityGroupIds": "SecurityGroups/*/SecurityGroupId",
}

// readGroup returns the status and the properties of a replication group. Some properties can be read only from a member cluster
// (memberClusterProperties). It reads those only if the template sets them, and omits them if the role may not describe clusters.
func readGroup(ctx context.Context, c *call) (string, sdk.Live, error) {
	g, err := getGroup(ctx, c)
	if err != nil {
		return "", sdk.Live{}, err
	}
	status := aws.ToString(g.Status)
	live := groupModel(c, g)
	names := slices.Collect(maps.Keys(memberClusterProperties))
	// Record these properties as not read, in case the function returns early. Any of them that gets a value below counts as read.
	c.Skips(names...)
	if len(g.MemberClusters) == 0 || !c.AsksAny(names...) {
		return status, live, nil
	}
	out, err := c.Client.DescribeCacheClusters(ctx, &elasticache.DescribeCacheClustersInput{CacheClusterId: &g.MemberClusters[0]})
	if err != nil {
		return status, live, errorKinds.Unless(errorKinds.Unless(err, provider.KindAccessDenied), provider.KindNotFound)
	}
	for name, path := range memberClusterProperties {
		if value := sdk.Dig(sdk.Tree(out), "CacheClusters/0/"+path); value != nil && value != "" && (c.Known(name) != nil || c.AsksAll(name)) {
			live.Properties[name] = value
		}
	}
	// A template specifies a version such as 7.1 or 6.x, whereas ElastiCache reports 7.1.0 or 6.2.6.
	stated := sdk.Text(c.Known("EngineVersion"))
	if stated != "" && strings.HasPrefix(sdk.Text(live.Properties["EngineVersion"]), strings.TrimSuffix(stated, ".x")+".") {
		live.Properties["EngineVersion"] = stated
	}
	return status, live, nil
}

func groupModel(c *call, g *types.ReplicationGroup) sdk.Live {
	tree := sdk.Tree(g)
	readers := map[string]any{}
	for name, field := range map[string]string{"Addresses": "Address", "Ports": "Port"} {
		list := sdk.Texts(sdk.Dig(tree, "NodeGroups/0/NodeGroupMembers/*/ReadEndpoint/"+field))
		readers[name] = "[" + strings.Join(list, ", ") + "]"
		readers[name+"List"] = append([]string{}, list...)
	}
	return groupView.Of(c.Type, tree, map[string]any{
		"ReadEndPoint": readers, "NumCacheClusters": len(g.MemberClusters), "DataTieringEnabled": g.DataTiering == types.DataTieringStatusEnabled,
		"AutomaticFailoverEnabled": strings.HasPrefix(string(g.AutomaticFailover), "enabl"), "MultiAZEnabled": g.MultiAZ == types.MultiAZStatusEnabled,
	})
}
