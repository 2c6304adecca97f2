// Package elasticache provisions cache clusters, replication groups and their subnet groups through the API of Amazon ElastiCache.
// Cloud Control handles the changes to a group that take several steps. The exception is online resharding: it needs an UpdatePolicy, which
// Cloud Control can't be given, so a CloudFormation stack of its own makes that change.
package elasticache

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/elasticache"
	"github.com/aws/aws-sdk-go-v2/service/elasticache/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call  = sdk.Call[*elasticache.Client]
	kind  = sdk.Kind[*elasticache.Client]
	facet = sdk.Facet[*elasticache.Client]
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("elasticache", elasticache.NewFromConfig, errorKinds, subnetGroup(), cacheCluster(), replicationGroup())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonElastiCache/latest/APIReference/API_CreateCacheCluster.html#API_CreateCacheCluster_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:            "CacheClusterNotFound ReplicationGroupNotFoundFault CacheSubnetGroupNotFoundFault",
	provider.KindAlreadyExists:       "CacheClusterAlreadyExists ReplicationGroupAlreadyExists CacheSubnetGroupAlreadyExists",
	provider.KindConflict:            "InvalidCacheClusterState InvalidReplicationGroupState",
	provider.KindDependencyViolation: "CacheSubnetGroupInUse",
	provider.KindPropagation:         "ServiceLinkedRoleNotFoundFault",
})

func tagList(tags map[string]string) []types.Tag {
	return sdk.TagList(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })
}

func arn(c *call, resource string) *string {
	return new(strings.Join([]string{"arn", sdk.Partition(c.Region), "elasticache", c.Region, c.Account, resource, c.PhysicalID}, ":"))
}

func tags(resource string) facet {
	return sdk.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			return sdk.Err(c.Client.AddTagsToResource(ctx, &elasticache.AddTagsToResourceInput{ResourceName: arn(c, resource), Tags: tagList(tags)}))
		},
		func(ctx context.Context, c *call, keys []string) error {
			return done(c.Client.RemoveTagsFromResource(ctx, &elasticache.RemoveTagsFromResourceInput{ResourceName: arn(c, resource), TagKeys: keys}))
		})
}

func withTags(ctx context.Context, c *call, resource string, live sdk.Live) (sdk.Live, error) {
	out, err := c.Client.ListTagsForResource(ctx, &elasticache.ListTagsForResourceInput{ResourceName: arn(c, resource)})
	live.Properties["Tags"] = sdk.TagModel(sdk.TagsOf(sdk.Tree(out)["TagList"]))
	return live, err
}

// done returns the error of a modification call, or nil if the error only says that the change was already made.
func done[Out any](_ Out, err error) error {
	if awscall.Code(err) == "TagNotFound" || sdk.Says(err, "No modifications were requested") {
		return nil
	}
	return err
}
