package cloudfront

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func cachePolicy() kind {
	return kind{
		Type: "AWS::CloudFront::CachePolicy", Identity: sdk.ByName, Unmarkable: true,
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := submit(ctx, c.Client.CreateCachePolicy, &cloudfront.CreateCachePolicyInput{}, c.Properties)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.CachePolicy.Id), nil
		},
		Find: findCachePolicy,
		Facets: []facet{{Properties: []string{"CachePolicyConfig"}, Created: true, Put: func(ctx context.Context, c *call) error {
			out, err := getCachePolicy(ctx, c)
			if err != nil {
				return err
			}
			return sdk.Err(submit(ctx, c.Client.UpdateCachePolicy, &cloudfront.UpdateCachePolicyInput{Id: &c.PhysicalID, IfMatch: out.ETag}, c.Properties))
		}}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := getCachePolicy(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.View{Attributes: map[string]string{"Id": "Id", "LastModifiedTime": "LastModifiedTime"}}.Of(c.Type, uncounted(out.CachePolicy)), nil
		},
		Delete: func(ctx context.Context, c *call) error {
			out, err := getCachePolicy(ctx, c)
			if err != nil {
				return err
			}
			return sdk.Err(c.Client.DeleteCachePolicy(ctx, &cloudfront.DeleteCachePolicyInput{Id: &c.PhysicalID, IfMatch: out.ETag}))
		},
	}
}

func getCachePolicy(ctx context.Context, c *call) (*cloudfront.GetCachePolicyOutput, error) {
	return c.Client.GetCachePolicy(ctx, &cloudfront.GetCachePolicyInput{Id: &c.PhysicalID})
}

func findCachePolicy(ctx context.Context, c *call) (sdk.Found, error) {
	in := cloudfront.ListCachePoliciesInput{Type: types.CachePolicyTypeCustom}
	for {
		out, err := c.Client.ListCachePolicies(ctx, &in)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, item := range out.CachePolicyList.Items {
			if p := item.CachePolicy; aws.ToString(p.CachePolicyConfig.Name) == sdk.Text(sdk.Dig(c.Properties, "CachePolicyConfig/Name")) {
				return sdk.Found{ID: *p.Id, Properties: fill(sdk.From(c.Type, uncounted(p), nil), "CachePolicyConfig", object{"Comment": ""})}, nil
			}
		}
		if in.Marker = out.CachePolicyList.NextMarker; aws.ToString(in.Marker) == "" {
			return sdk.Found{}, nil
		}
	}
}
