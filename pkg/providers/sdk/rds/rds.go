// Package rds provisions databases, their clusters, subnet groups, parameter groups and the target groups of proxies through the API of
// Amazon RDS. Cloud Control creates and updates restores, replicas and members of global clusters, and this package deletes them.
package rds

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/rds"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call  = sdk.Call[*rds.Client]
	kind  = sdk.Kind[*rds.Client]
	facet = sdk.Facet[*rds.Client]
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("rds", rds.NewFromConfig, errorKinds,
		instance(), cluster(), subnetGroup(), parameterGroup(), clusterParameterGroup(), docDBCluster(), docDBInstance(), proxyTargetGroup(),
	)
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonRDS/latest/APIReference/API_DeleteDBInstance.html#API_DeleteDBInstance_Errors and the other calls' pages.
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound: "DBInstanceNotFound DBClusterNotFoundFault DBSubnetGroupNotFoundFault DBParameterGroupNotFound DBClusterParameterGroupNotFound " +
		"DBProxyNotFoundFault DBProxyTargetGroupNotFoundFault DBProxyTargetNotFoundFault",
	provider.KindAlreadyExists: "DBInstanceAlreadyExists DBClusterAlreadyExistsFault DBSubnetGroupAlreadyExists DBParameterGroupAlreadyExists " +
		"DBProxyTargetAlreadyRegisteredFault",
	provider.KindConflict:            "InvalidDBInstanceState InvalidDBClusterStateFault InvalidDBProxyStateFault InvalidGlobalClusterStateFault",
	provider.KindDependencyViolation: "InvalidDBSubnetGroupStateFault InvalidDBParameterGroupState",
})

// nameOf returns a name in lowercase, as RDS stores it.
func nameOf(c *call, property string) string { return strings.ToLower(c.Text(property)) }

func findBy(property string, read func(context.Context, *call) (sdk.Live, error)) func(context.Context, *call) (sdk.Found, error) {
	return func(ctx context.Context, c *call) (sdk.Found, error) {
		return sdk.FoundAt(ctx, c, nameOf(c, property), read)
	}
}

// tagged returns the input of a create call: the named properties, and the resource's tags.
func tagged(c *call, properties ...string) map[string]any {
	return sdk.Filled(c.Given(properties...), map[string]any{"Tags": sdk.TagModel(c.Tags())})
}

// tags returns the code that updates an RDS resource's Tags property with separate API calls. resource is the word for the kind of resource
// in the ARN, such as "db".
func tags(resource string) facet {
	return sdk.TagsBy((*rds.Client).AddTagsToResource, (*rds.Client).RemoveTagsFromResource, "ResourceName", func(c *call) *string {
		return new(strings.Join([]string{"arn", sdk.Partition(c.Region), "rds", c.Region, c.Account, resource, c.PhysicalID}, ":"))
	})
}

func withTags(ctx context.Context, c *call, arn *string, live sdk.Live) (sdk.Live, error) {
	out, err := c.Client.ListTagsForResource(ctx, &rds.ListTagsForResourceInput{ResourceName: arn})
	live.Properties["Tags"] = sdk.TagModel(sdk.TagsOf(sdk.Tree(out)["TagList"]))
	return live, err
}
