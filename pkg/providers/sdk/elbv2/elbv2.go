// Package elbv2 provisions load balancers, their target groups, listeners and rules through the API of Elastic Load Balancing. The API's
// create calls return the existing resource if the name is taken and the settings match. Every provider therefore checks for an existing
// resource first.
package elbv2

import (
	"context"
	"strings"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call  = sdk.Call[*elb.Client]
	kind  = sdk.Kind[*elb.Client]
	facet = sdk.Facet[*elb.Client]
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("elasticloadbalancing", elb.NewFromConfig, errorKinds, loadBalancer(), targetGroup(), listener(), listenerRule(), listenerCertificate())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_CreateListener.html#API_CreateListener_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:      "LoadBalancerNotFound TargetGroupNotFound ListenerNotFound RuleNotFound",
	provider.KindAlreadyExists: "DuplicateLoadBalancerName DuplicateTargetGroupName DuplicateListener PriorityInUse",
	provider.KindInvalid:       "InvalidConfigurationRequest OperationNotPermitted InvalidSubnet InvalidSecurityGroup InvalidTarget IncompatibleProtocols",
})

func tagList(tags map[string]string) []types.Tag {
	return sdk.TagList(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })
}

func tags() facet {
	return sdk.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			return sdk.Err(c.Client.AddTags(ctx, &elb.AddTagsInput{ResourceArns: []string{c.PhysicalID}, Tags: tagList(tags)}))
		},
		func(ctx context.Context, c *call, keys []string) error {
			return sdk.Err(c.Client.RemoveTags(ctx, &elb.RemoveTagsInput{ResourceArns: []string{c.PhysicalID}, TagKeys: keys}))
		})
}

// found reads the tags of the resource with the given ARN, and returns the ARN and the tags as the result of Kind.Find.
func found(ctx context.Context, c *call, arn *string) (sdk.Found, error) {
	out, err := c.Client.DescribeTags(ctx, &elb.DescribeTagsInput{ResourceArns: []string{*arn}})
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: *arn, Tags: sdk.TagsOf(sdk.Dig(sdk.Tree(out), "TagDescriptions/0/Tags"))}, nil
}

func withTags(ctx context.Context, c *call, live sdk.Live) (sdk.Live, error) {
	f, err := found(ctx, c, &c.PhysicalID)
	live.Properties["Tags"] = sdk.TagModel(f.Tags)
	return live, err
}

// resourceOf returns the last part of an ARN, such as "targetgroup/name/id".
func resourceOf(arn string) string { return arn[strings.LastIndexByte(arn, ':')+1:] }
