// Package cloudwatch provisions the resource types of Amazon CloudWatch through its own API.
package cloudwatch

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/schemas"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/smithy-go/transport/http/protocol/awsjson"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*cloudwatch.Client]

// Service returns the providers for the CloudWatch resource types.
func Service() sdk.Set {
	return sdk.Service[*cloudwatch.Client]{
		Name:   "monitoring",
		New:    NewClient,
		Errors: errorKinds,
		Kinds:  []sdk.Kind[*cloudwatch.Client]{alarm(), dashboard(), anomalyDetector()},
	}
}

// NewClient returns a client that uses CloudWatch's JSON protocol. The emulators support that protocol too, so tests and real
// deploys send the same requests.
func NewClient(cfg aws.Config) *cloudwatch.Client {
	return cloudwatch.NewFromConfig(cfg, func(o *cloudwatch.Options) { o.Protocol = awsjson.New10(schemas.GraniteServiceVersion20100801) })
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_PutDashboard.html#API_PutDashboard_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound: "DashboardNotFoundError",
	provider.KindInvalid:  "InvalidParameterInput DashboardInvalidInputError",
})

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }

// arn returns the ARN of an alarm or a dashboard. A dashboard's ARN has no region.
func arn(c *call, kind string) *string {
	region := c.Region
	if kind == "dashboard/" {
		region = ""
	}
	return aws.String("arn:" + sdk.Partition(c.Region) + ":cloudwatch:" + region + ":" + c.Account + ":" + kind + c.PhysicalID)
}

func tagsOf(ctx context.Context, c *call, arn *string) (map[string]string, error) {
	out, err := c.Client.ListTagsForResource(ctx, &cloudwatch.ListTagsForResourceInput{ResourceARN: arn})
	if err != nil {
		return nil, err
	}
	return sdk.TagMap(out.Tags, pair), nil
}

func tags(kind string) sdk.Facet[*cloudwatch.Client] {
	return sdk.TagsBy((*cloudwatch.Client).TagResource, (*cloudwatch.Client).UntagResource, "ResourceARN", func(c *call) *string { return arn(c, kind) })
}
