package cloudfront

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// originAccessIdentity returns the provider for origin access identities. It sets the CallerReference to a hash that identifies this create
// (Call.Mark). If the create is retried, CloudFront returns the existing identity with that CallerReference.
// https://docs.aws.amazon.com/cloudfront/latest/APIReference/API_CloudFrontOriginAccessIdentityConfig.html
func originAccessIdentity() kind {
	const property = "CloudFrontOriginAccessIdentityConfig"
	get := sdk.ReadByID((*cloudfront.Client).GetCloudFrontOriginAccessIdentity, "Id")
	config := func(c *call, reference string) *types.CloudFrontOriginAccessIdentityConfig {
		comment := sdk.Text(sdk.Dig(c.Properties, property+"/Comment"))
		return &types.CloudFrontOriginAccessIdentityConfig{CallerReference: &reference, Comment: &comment}
	}
	return kind{
		Type: "AWS::CloudFront::CloudFrontOriginAccessIdentity", Identity: sdk.ByToken,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := cloudfront.CreateCloudFrontOriginAccessIdentityInput{CloudFrontOriginAccessIdentityConfig: config(c, c.Mark())}
			out, err := c.Client.CreateCloudFrontOriginAccessIdentity(ctx, &in)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.CloudFrontOriginAccessIdentity.Id), nil
		},
		Facets: []facet{{Properties: []string{property}, Created: true, Put: func(ctx context.Context, c *call) error {
			out, err := get(ctx, c)
			if err != nil {
				return err
			}
			// An update must repeat the caller reference of the create.
			reference := sdk.Text(sdk.Dig(sdk.Tree(out.CloudFrontOriginAccessIdentity), property+"/CallerReference"))
			return sdk.Err(c.Client.UpdateCloudFrontOriginAccessIdentity(ctx, &cloudfront.UpdateCloudFrontOriginAccessIdentityInput{
				Id: &c.PhysicalID, IfMatch: out.ETag, CloudFrontOriginAccessIdentityConfig: config(c, reference),
			}))
		}}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := get(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			view := sdk.View{Attributes: map[string]string{"Id": "Id", "S3CanonicalUserId": "S3CanonicalUserId"}}
			return view.Of(c.Type, out.CloudFrontOriginAccessIdentity), nil
		},
		Delete: func(ctx context.Context, c *call) error {
			out, err := get(ctx, c)
			if err != nil {
				return err
			}
			in := cloudfront.DeleteCloudFrontOriginAccessIdentityInput{Id: &c.PhysicalID, IfMatch: out.ETag}
			return sdk.Err(c.Client.DeleteCloudFrontOriginAccessIdentity(ctx, &in))
		},
	}
}
