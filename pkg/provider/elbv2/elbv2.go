// Package elbv2 provisions load balancers, their target groups, listeners and rules through the API of Elastic Load Balancing. The API's
// create calls return the existing resource if the name is taken and the settings match. Every provider therefore checks for an existing
// resource first.
package elbv2

import (
	"context"
	"strings"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

type (
	call  = direct.Call[*elb.Client]
	kind  = direct.Kind[*elb.Client]
	facet = direct.Facet[*elb.Client]
)

// Service returns the service's resource types.
func Service() direct.Set {
	return direct.NewService("elasticloadbalancing", elb.NewFromConfig, errorKinds, loadBalancer(), targetGroup(), listener(), listenerRule(), listenerCertificate())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_CreateListener.html#API_CreateListener_Errors
var errorKinds = direct.Codes(map[provider.Kind]string{
	provider.KindNotFound:      "LoadBalancerNotFound TargetGroupNotFound ListenerNotFound RuleNotFound",
	provider.KindAlreadyExists: "DuplicateLoadBalancerName DuplicateTargetGroupName DuplicateListener PriorityInUse",
	provider.KindInvalid:       "InvalidConfigurationRequest OperationNotPermitted InvalidSubnet InvalidSecurityGroup InvalidTarget IncompatibleProtocols",
})

func tagList(tags map[string]string) []types.Tag {
	return direct.TagList(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })
}

func tags() facet {
	return direct.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			return direct.Err(c.Client.AddTags(ctx, &elb.AddTagsInput{ResourceArns: []string{c.PhysicalID}, Tags: tagList(tags)}))
		},
		func(ctx context.Context, c *call, keys []string) error {
			return direct.Err(c.Client.RemoveTags(ctx, &elb.RemoveTagsInput{ResourceArns: []string{c.PhysicalID}, TagKeys: keys}))
		})
}

// found reads the tags of the resource with the given ARN, and returns the ARN and the tags as the result of Kind.Find.
func found(ctx context.Context, c *call, arn *string) (direct.Found, error) {
	out, err := c.Client.DescribeTags(ctx, &elb.DescribeTagsInput{ResourceArns: []string{*arn}})
	if err != nil {
		return direct.Found{}, err
	}
	return direct.Found{ID: *arn, Tags: direct.TagsOf(direct.Dig(direct.Tree(out), "TagDescriptions/0/Tags"))}, nil
}

func withTags(ctx context.Context, c *call, live direct.Live) (direct.Live, error) {
	f, err := found(ctx, c, &c.PhysicalID)
	live.Properties["Tags"] = direct.TagModel(f.Tags)
	return live, err
}

// resourceOf returns the last part of an ARN, such as "targetgroup/name/id".
func resourceOf(arn string) string { return arn[strings.LastIndexByte(arn, ':')+1:] }
