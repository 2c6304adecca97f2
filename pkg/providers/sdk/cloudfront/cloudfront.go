// Package cloudfront provisions the resource types of Amazon CloudFront through its own API. Every write must include the resource's
// current ETag, so each change needs a read first.
package cloudfront

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the providers for the CloudFront resource types.
func Service() sdk.Set {
	return sdk.NewService("cloudfront", cloudfront.NewFromConfig, errorKinds, distribution(), originAccessControl(), originAccessIdentity(), cachePolicy(), function())
}

type (
	call  = sdk.Call[*cloudfront.Client]
	kind  = sdk.Kind[*cloudfront.Client]
	facet = sdk.Facet[*cloudfront.Client]
)

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/cloudfront/latest/APIReference/API_CreateDistribution.html#API_CreateDistribution_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound: "NoSuchDistribution NoSuchOriginAccessControl NoSuchCachePolicy NoSuchFunctionExists NoSuchResource " +
		"NoSuchCloudFrontOriginAccessIdentity",
	provider.KindAlreadyExists:       "OriginAccessControlAlreadyExists CachePolicyAlreadyExists FunctionAlreadyExists CNAMEAlreadyExists",
	provider.KindDependencyViolation: "OriginAccessControlInUse CachePolicyInUse FunctionInUse CloudFrontOriginAccessIdentityInUse",
	provider.KindConflict:            "PreconditionFailed InvalidIfMatchVersion DistributionNotDisabled",
	provider.KindInvalid:             "InvalidArgument IllegalUpdate InconsistentQuantities InvalidViewerCertificate",
	// DistributionAlreadyExists means that the CallerReference was used before. Each attempt to create a distribution has its own
	// CallerReference, so an earlier request of this attempt must have succeeded. Treating the error as KindUnavailable makes the provider
	// look the distribution up, as it does after a lost response.
	provider.KindUnavailable: "DistributionAlreadyExists",
})

func arn(c *call, resource string) string {
	return "arn:" + sdk.Partition(c.Region) + ":cloudfront::" + c.Account + ":" + resource
}

// tagSet converts tags for the SDK. It returns nil if there are none.
func tagSet(tags map[string]string) *types.Tags {
	if len(tags) == 0 {
		return nil
	}
	return &types.Tags{Items: sdk.TagList(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} })}
}

func tags(arn func(*call) *string) facet {
	return sdk.Tags("Tags",
		func(ctx context.Context, c *call, tags map[string]string) error {
			return sdk.Err(c.Client.TagResource(ctx, &cloudfront.TagResourceInput{Resource: arn(c), Tags: tagSet(tags)}))
		},
		func(ctx context.Context, c *call, keys []string) error {
			return sdk.Err(c.Client.UntagResource(ctx, &cloudfront.UntagResourceInput{Resource: arn(c), TagKeys: &types.TagKeys{Items: keys}}))
		})
}

func withTags(ctx context.Context, c *call, arn *string, live sdk.Live) (sdk.Live, error) {
	if !c.Asks("Tags") {
		return live, nil
	}
	out, err := c.Client.ListTagsForResource(ctx, &cloudfront.ListTagsForResourceInput{Resource: arn})
	live.Properties["Tags"] = sdk.TagModel(sdk.TagsOf(sdk.Dig(sdk.Tree(out), "Tags/Items")))
	return live, err
}
