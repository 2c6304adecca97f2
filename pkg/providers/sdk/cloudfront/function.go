package cloudfront

import (
	"context"
	"path"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// function returns the provider for CloudFront functions. It writes to the DEVELOPMENT stage, and AutoPublish copies that to LIVE.
func function() kind {
	return kind{
		Type: "AWS::CloudFront::Function", Identity: sdk.ByName, Unmarkable: true, CreateOnly: []string{"Name"},
		Unhandled: map[string]string{"FunctionMetadata": "no call takes it"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := cloudfront.CreateFunctionInput{FunctionCode: []byte(c.Text("FunctionCode")), Tags: tagSet(sdk.TagsOf(c.Properties["Tags"]))}
			out, err := submit(ctx, c.Client.CreateFunction, &in, c.Given("Name", "FunctionConfig"))
			if err != nil {
				return "", err
			}
			return aws.ToString(out.FunctionSummary.FunctionMetadata.FunctionARN), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			found, err := sdk.LikeAt(ctx, c, arn(c, "function/"+c.Text("Name")), readFunction)
			found.Properties = fill(found.Properties, "FunctionConfig", object{"Comment": ""})
			return found, err
		},
		Facets: []facet{
			{Properties: []string{"FunctionCode", "FunctionConfig"}, Created: true, Put: atVersion(func(ctx context.Context, c *call, version *string) error {
				in := cloudfront.UpdateFunctionInput{Name: functionName(c), IfMatch: version, FunctionCode: []byte(c.Text("FunctionCode"))}
				return sdk.Err(submit(ctx, c.Client.UpdateFunction, &in, c.Given("FunctionConfig")))
			})},
			{Properties: []string{"AutoPublish", "FunctionCode", "FunctionConfig"}, Put: atVersion(func(ctx context.Context, c *call, version *string) error {
				if c.Text("AutoPublish") != "true" {
					return nil
				}
				return sdk.Err(c.Client.PublishFunction(ctx, &cloudfront.PublishFunctionInput{Name: functionName(c), IfMatch: version}))
			})},
			tags(sdk.ID),
		},
		Read: readFunction,
		Delete: atVersion(func(ctx context.Context, c *call, version *string) error {
			return sdk.Err(c.Client.DeleteFunction(ctx, &cloudfront.DeleteFunctionInput{Name: functionName(c), IfMatch: version}))
		}),
	}
}

func functionName(c *call) *string { return new(path.Base(c.PhysicalID)) }

func describeFunction(ctx context.Context, c *call) (*cloudfront.DescribeFunctionOutput, error) {
	return c.Client.DescribeFunction(ctx, &cloudfront.DescribeFunctionInput{Name: functionName(c), Stage: types.FunctionStageDevelopment})
}

// atVersion wraps a step that needs the function's current ETag.
func atVersion(step func(ctx context.Context, c *call, version *string) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		out, err := describeFunction(ctx, c)
		if err != nil {
			return err
		}
		return step(ctx, c, out.ETag)
	}
}

func readFunction(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := describeFunction(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	code, err := c.Client.GetFunction(ctx, &cloudfront.GetFunctionInput{Name: functionName(c), Stage: types.FunctionStageDevelopment})
	if err != nil {
		return sdk.Live{}, err
	}
	stage := types.FunctionStageDevelopment
	if sdk.Text(c.Known("AutoPublish")) == "true" {
		stage = types.FunctionStageLive
	}
	return withTags(ctx, c, &c.PhysicalID, sdk.View{
		Properties: map[string]string{"FunctionMetadata": ""},
		Attributes: map[string]string{"FunctionARN": "ARN", "FunctionMetadata.FunctionARN": "ARN", "Stage": "Stage"},
	}.Of(c.Type, uncounted(out.FunctionSummary), object{"FunctionCode": string(code.FunctionCode), "ARN": c.PhysicalID, "Stage": stage}))
}
