package lambda

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// functionNames maps a template property to its field in the GetFunction response, where the two names differ.
var functionNames = sdk.Renames{"ImageConfig": "ImageConfigResponse"}

func getFunction(ctx context.Context, c *call) (*lambda.GetFunctionOutput, error) {
	return sdk.Describe(c, func() (*lambda.GetFunctionOutput, error) {
		return c.Client.GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: &c.PhysicalID})
	})
}

// readFunction reads a function. It reads the properties that take extra API calls only if they are needed (see sdk.Call.Asks). The Code
// property is not read, because Lambda returns the code's digest but not the location that it came from.
func readFunction(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := getFunction(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	f := out.Configuration
	if c.Creating() && f.State == types.StateFailed {
		// Report a function that has already failed, even if the create would not have waited for the function to become active.
		return sdk.Live{}, failed(string(f.StateReasonCode), f.StateReason, "the function could not be created")
	}
	properties := sdk.From(c.Type, f, functionNames)
	properties["Tags"] = sdk.TagModel(out.Tags)
	if f.ImageConfigResponse != nil && f.ImageConfigResponse.ImageConfig != nil {
		properties["ImageConfig"] = sdk.From(c.Type, map[string]any{"ImageConfig": f.ImageConfigResponse.ImageConfig}, nil)["ImageConfig"]
	} else {
		delete(properties, "ImageConfig")
	}
	// Lambda responds with status 200 to a caller who may not read a value, and puts an error in the value's place.
	skipWithheld(c, properties, "Environment", f.Environment != nil && f.Environment.Error != nil)
	skipWithheld(c, properties, "ImageConfig", f.ImageConfigResponse != nil && f.ImageConfigResponse.Error != nil)
	skipWithheld(c, properties, "Tags", out.TagsError != nil)
	if f.VpcConfig == nil || len(f.VpcConfig.SubnetIds) == 0 {
		delete(properties, "VpcConfig")
	}
	var layers []string
	for _, l := range f.Layers {
		layers = append(layers, aws.ToString(l.Arn))
	}
	properties["Layers"] = sdk.Models(layers)
	if out.Concurrency != nil && out.Concurrency.ReservedConcurrentExecutions != nil {
		properties["ReservedConcurrentExecutions"] = int(*out.Concurrency.ReservedConcurrentExecutions)
	}
	attributes := map[string]any{"Arn": aws.ToString(f.FunctionArn)}
	if f.SnapStart != nil {
		attributes["SnapStartResponse"] = map[string]any{"ApplyOn": string(f.SnapStart.ApplyOn), "OptimizationStatus": string(f.SnapStart.OptimizationStatus)}
	}
	if err := readPostCreateProperties(ctx, c, properties); err != nil {
		return sdk.Live{}, err
	}
	return sdk.Live{Properties: properties, Attributes: attributes, Code: aws.ToString(f.CodeSha256)}, nil
}

// skipWithheld reports a property as unread if the response has withheld it.
func skipWithheld(c *call, properties map[string]any, name string, withheld bool) {
	if withheld {
		delete(properties, name)
		c.Skips(name)
	}
}

func readPostCreateProperties(ctx context.Context, c *call, properties map[string]any) error {
	if c.Asks("RuntimeManagementConfig") {
		out, err := c.Client.GetRuntimeManagementConfig(ctx, &lambda.GetRuntimeManagementConfigInput{FunctionName: &c.PhysicalID})
		if err != nil {
			return err
		}
		properties["RuntimeManagementConfig"] = runtimeManagement(out)
	}
	if c.Asks("RecursiveLoop") {
		out, err := c.Client.GetFunctionRecursionConfig(ctx, &lambda.GetFunctionRecursionConfigInput{FunctionName: &c.PhysicalID})
		if err != nil {
			return err
		}
		properties["RecursiveLoop"] = string(out.RecursiveLoop)
	}
	if c.Asks("CodeSigningConfigArn") {
		out, err := c.Client.GetFunctionCodeSigningConfig(ctx, &lambda.GetFunctionCodeSigningConfigInput{FunctionName: &c.PhysicalID})
		if err != nil {
			return err
		}
		if arn := aws.ToString(out.CodeSigningConfigArn); arn != "" {
			properties["CodeSigningConfigArn"] = arn
		}
	}
	return nil
}

// runtimeManagement converts the response to a RuntimeManagementConfig property.
func runtimeManagement(out *lambda.GetRuntimeManagementConfigOutput) any {
	config := map[string]any{"UpdateRuntimeOn": string(out.UpdateRuntimeOn)}
	if out.UpdateRuntimeOn == types.UpdateRuntimeOnManual {
		config["RuntimeVersionArn"] = aws.ToString(out.RuntimeVersionArn)
	}
	return config
}
