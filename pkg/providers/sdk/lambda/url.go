package lambda

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// url provisions a function URL. A function or alias can have only one URL, so the physical ID is the ARN of the function or alias.
func url() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::Url", Identity: sdk.ByName, Unmarkable: true,
		CreateOnly: []string{"TargetFunctionArn", "Qualifier"},
		Create: func(ctx context.Context, c *call) (string, error) {
			var in lambda.CreateFunctionUrlConfigInput
			if err := sdk.Into(c.Properties, &in, sdk.Renames{"TargetFunctionArn": "FunctionName"}, "TargetFunctionArn", "Qualifier", "AuthType", "Cors", "InvokeMode"); err != nil {
				return "", err
			}
			out, err := c.Client.CreateFunctionUrlConfig(ctx, &in)
			if err != nil {
				return "", classifyConflict(ctx, c, err, findURL)
			}
			return aws.ToString(out.FunctionArn), nil
		},
		Find: findURL,
		Facets: []sdk.Facet[*client]{{
			Properties: []string{"AuthType", "Cors", "InvokeMode"}, Created: true,
			// https://docs.aws.amazon.com/lambda/latest/api/API_UpdateFunctionUrlConfig.html
			Defaults: map[string]any{"Cors": map[string]any{}, "InvokeMode": "BUFFERED"},
			Put: func(ctx context.Context, c *call) error {
				function, alias := urlTarget(c)
				in := lambda.UpdateFunctionUrlConfigInput{FunctionName: function, Qualifier: alias}
				if err := sdk.Into(c.Properties, &in, nil, "AuthType", "Cors", "InvokeMode"); err != nil {
					return err
				}
				_, err := c.Client.UpdateFunctionUrlConfig(ctx, &in)
				return err
			},
		}},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			function, alias := urlTarget(c)
			out, err := c.Client.GetFunctionUrlConfig(ctx, &lambda.GetFunctionUrlConfigInput{FunctionName: function, Qualifier: alias})
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{
				Properties: urlModel(c, out), Attributes: map[string]any{"FunctionArn": c.PhysicalID, "FunctionUrl": aws.ToString(out.FunctionUrl)},
			}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			function, alias := urlTarget(c)
			_, err := c.Client.DeleteFunctionUrlConfig(ctx, &lambda.DeleteFunctionUrlConfigInput{FunctionName: function, Qualifier: alias})
			return err
		},
	}
}

// urlTarget splits the physical ID of a function URL into the function's ARN and the alias. alias is nil if the URL belongs to the function
// itself.
func urlTarget(c *call) (function, alias *string) {
	if _, qualifier := functionOf(c.PhysicalID); qualifier != "" {
		return aws.String(strings.TrimSuffix(c.PhysicalID, ":"+qualifier)), &qualifier
	}
	return &c.PhysicalID, nil
}

func findURL(ctx context.Context, c *call) (sdk.Found, error) {
	var in lambda.GetFunctionUrlConfigInput
	if err := sdk.Into(c.Properties, &in, sdk.Renames{"TargetFunctionArn": "FunctionName"}, "TargetFunctionArn", "Qualifier"); err != nil {
		return sdk.Found{}, err
	}
	out, err := c.Client.GetFunctionUrlConfig(ctx, &in)
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: aws.ToString(out.FunctionArn), Properties: urlModel(c, out)}, nil
}

func urlModel(c *call, out *lambda.GetFunctionUrlConfigOutput) map[string]any {
	properties := sdk.From(c.Type, out, nil)
	name, qualifier := functionOf(aws.ToString(out.FunctionArn))
	properties["TargetFunctionArn"] = functionName(c, "TargetFunctionArn", name)
	if qualifier != "" {
		properties["Qualifier"] = qualifier
	}
	return properties
}
