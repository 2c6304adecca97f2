package cloudfront

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// distribution returns the provider for distributions. It waits for the deployment to the edge locations only in a full wait. That
// deployment takes minutes and can't fail, and the ID and domain name are known immediately.
func distribution() kind {
	return kind{
		Type: "AWS::CloudFront::Distribution", Identity: sdk.ByToken, Deadline: 90 * time.Minute,
		Create: createDistribution, Find: findDistribution,
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			if c.Wait != provider.WaitFull {
				return sdk.Ready, nil
			}
			if out, err := getDistribution(ctx, c); err != nil || aws.ToString(out.Distribution.Status) != deployed {
				c.Waiting("CloudFront is deploying the distribution to its edge locations")
				return sdk.Ready, err
			}
			return sdk.Settled, nil
		},
		Facets: []facet{
			{Properties: []string{"DistributionConfig"}, Created: true, Put: func(ctx context.Context, c *call) error {
				out, err := getDistribution(ctx, c)
				if err != nil {
					return err
				}
				live := out.Distribution.DistributionConfig
				// Choose the IPv6 setting for a template that omits IPV6Enabled. If the previous template set the property, return to the default,
				// which is enabled. Otherwise keep the live value.
				ipv6 := aws.ToBool(live.IsIPV6Enabled) || sdk.Dig(c.Previous, "DistributionConfig/IPV6Enabled") != nil
				config := configOf(c.Properties["DistributionConfig"], aws.ToString(live.CallerReference))
				if config["ConnectionMode"] != tenantOnly {
					config = sdk.Filled(config, object{"IsIPV6Enabled": ipv6})
				}
				in := cloudfront.UpdateDistributionInput{Id: &c.PhysicalID, IfMatch: out.ETag}
				return sdk.Err(submit(ctx, c.Client.UpdateDistribution, &in, object{"DistributionConfig": config}))
			}},
			tags(distributionARN),
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := getDistribution(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			return withTags(ctx, c, distributionARN(c), distributionView.Of(c.Type, uncounted(out.Distribution)))
		},
		Delete: deleteDistribution,
	}
}

const deployed = "Deployed"

var distributionView = sdk.View{
	Attributes: map[string]string{"Id": "Id", "DomainName": "DomainName"},
	Renames: sdk.Renames{
		"DistributionConfig/IPV6Enabled": "IsIPV6Enabled", "DistributionConfig/Origins/*/OriginCustomHeaders": "CustomHeaders",
		"DistributionConfig/Restrictions/GeoRestriction/Locations": "Items",
	},
}

func distributionARN(c *call) *string { return new(arn(c, "distribution/"+c.PhysicalID)) }

func getDistribution(ctx context.Context, c *call) (*cloudfront.GetDistributionOutput, error) {
	return c.Client.GetDistribution(ctx, &cloudfront.GetDistributionInput{Id: &c.PhysicalID})
}

// createDistribution creates the distribution. Its CallerReference includes a hash that identifies this operation (Call.Mark). The provider
// can therefore find the distribution after a lost response, without tagging it.
func createDistribution(ctx context.Context, c *call) (string, error) {
	values := object{"DistributionConfig": configOf(c.Properties["DistributionConfig"], c.Mark()+"-"+strconv.Itoa(c.Attempt))}
	if tags := sdk.TagModel(sdk.TagsOf(c.Properties["Tags"])); tags != nil {
		values["Tags"] = tags
		out, err := submit(ctx, c.Client.CreateDistributionWithTags, &cloudfront.CreateDistributionWithTagsInput{}, object{"DistributionConfigWithTags": values})
		if err != nil {
			return "", err
		}
		return aws.ToString(out.Distribution.Id), nil
	}
	out, err := submit(ctx, c.Client.CreateDistribution, &cloudfront.CreateDistributionInput{}, values)
	if err != nil {
		return "", err
	}
	return aws.ToString(out.Distribution.Id), nil
}

// findDistribution reads each distribution that has the desired default origin, because ListDistributions omits the caller reference.
func findDistribution(ctx context.Context, c *call) (sdk.Found, error) {
	all, err := awscall.All(ctx, cloudfront.NewListDistributionsPaginator(c.Client, &cloudfront.ListDistributionsInput{}),
		func(out *cloudfront.ListDistributionsOutput) []types.DistributionSummary {
			return out.DistributionList.Items
		})
	target := sdk.Text(sdk.Dig(c.Properties, "DistributionConfig/DefaultCacheBehavior/TargetOriginId"))
	for _, d := range all {
		if d.DefaultCacheBehavior != nil && aws.ToString(d.DefaultCacheBehavior.TargetOriginId) != target {
			continue
		}
		switch out, err := c.Client.GetDistribution(ctx, &cloudfront.GetDistributionInput{Id: d.Id}); {
		case errorKinds.IsKind(err, provider.KindNotFound):
		case err != nil:
			return sdk.Found{}, err
		case strings.HasPrefix(aws.ToString(out.Distribution.DistributionConfig.CallerReference), c.Mark()):
			return sdk.Found{ID: *d.Id}, nil
		}
	}
	return sdk.Found{}, err
}

// deleteDistribution disables the distribution, and deletes it once that change has reached all edge locations.
func deleteDistribution(ctx context.Context, c *call) error {
	out, err := getDistribution(ctx, c)
	if err != nil {
		return err
	}
	if config := out.Distribution.DistributionConfig; aws.ToBool(config.Enabled) {
		config.Enabled = new(false)
		_, err := c.Client.UpdateDistribution(ctx, &cloudfront.UpdateDistributionInput{Id: &c.PhysicalID, IfMatch: out.ETag, DistributionConfig: config})
		return cmp.Or(err, sdk.ErrWait)
	}
	if aws.ToString(out.Distribution.Status) != deployed {
		return sdk.ErrWait
	}
	return sdk.Err(c.Client.DeleteDistribution(ctx, &cloudfront.DeleteDistributionInput{Id: &c.PhysicalID, IfMatch: out.ETag}))
}
