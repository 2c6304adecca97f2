package cloudfront

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func originAccessControl() kind {
	const property = "OriginAccessControlConfig"
	get := sdk.ReadByID((*cloudfront.Client).GetOriginAccessControl, "Id")
	read := func(ctx context.Context, c *call) (sdk.Live, error) {
		out, err := get(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		return sdk.View{Attributes: map[string]string{"Id": "Id"}}.Of(c.Type, out.OriginAccessControl), nil
	}
	return kind{
		Type: "AWS::CloudFront::OriginAccessControl", Identity: sdk.ByName, Unmarkable: true, Read: read,
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := submit(ctx, c.Client.CreateOriginAccessControl, &cloudfront.CreateOriginAccessControlInput{}, c.Properties)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.OriginAccessControl.Id), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			all, err := awscall.All(ctx, cloudfront.NewListOriginAccessControlsPaginator(c.Client, &cloudfront.ListOriginAccessControlsInput{}),
				func(out *cloudfront.ListOriginAccessControlsOutput) []types.OriginAccessControlSummary {
					return out.OriginAccessControlList.Items
				})
			for _, control := range all {
				if aws.ToString(control.Name) == sdk.Text(sdk.Dig(c.Properties, property+"/Name")) {
					found, err := sdk.LikeAt(ctx, c, *control.Id, read)
					found.Properties = fill(found.Properties, property, object{"Description": ""})
					return found, err
				}
			}
			return sdk.Found{}, err
		},
		Facets: []facet{{Properties: []string{property}, Created: true, Put: func(ctx context.Context, c *call) error {
			out, err := get(ctx, c)
			if err != nil {
				return err
			}
			in := cloudfront.UpdateOriginAccessControlInput{Id: &c.PhysicalID, IfMatch: out.ETag}
			return sdk.Err(submit(ctx, c.Client.UpdateOriginAccessControl, &in, fill(c.Properties, property, object{"Description": ""})))
		}}},
		Delete: func(ctx context.Context, c *call) error {
			out, err := get(ctx, c)
			if err != nil {
				return err
			}
			return sdk.Err(c.Client.DeleteOriginAccessControl(ctx, &cloudfront.DeleteOriginAccessControlInput{Id: &c.PhysicalID, IfMatch: out.ETag}))
		},
	}
}
