package lambda

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// version publishes a function version. If the function has not changed since its last version, Lambda returns that version instead of a
// new one. The create then fails, as it does in CloudFormation. The exception is a retry: if an earlier call of the same operation may have
// published that version, the create succeeds.
func version() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::Version", Identity: sdk.ByPut,
		CreateOnly: []string{"FunctionName", "Description", "CodeSha256"},
		Create:     publishVersion, Stable: versionLevel, Read: readVersion,
		Facets: []sdk.Facet[*client]{
			{
				Properties: []string{"RuntimePolicy"},
				Put: func(ctx context.Context, c *call) error {
					function, number := versionOf(c)
					return putRuntimeManagement(ctx, c, "RuntimePolicy", function, &number)
				},
			},
			{
				Properties: []string{"ProvisionedConcurrencyConfig"},
				Put: func(ctx context.Context, c *call) error {
					function, number := versionOf(c)
					return putProvisioned(ctx, c, function, number)
				},
			},
		},
		Unhandled: map[string]string{"FunctionScalingConfig": "for managed instances"},
		Delete: func(ctx context.Context, c *call) error {
			function, number := versionOf(c)
			if _, err := strconv.Atoi(number); err != nil {
				return sdk.Invalid("the physical ID is not that of a published version") // without a version number, the call would delete the whole function
			}
			_, err := c.Client.DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: &function, Qualifier: &number})
			return err
		},
	}
}

// versionOf splits the physical ID, which is a version ARN, into the function ARN and the version number.
func versionOf(c *call) (function, number string) {
	i := strings.LastIndexByte(c.PhysicalID, ':')
	if i < 0 {
		return c.PhysicalID, ""
	}
	return c.PhysicalID[:i], c.PhysicalID[i+1:]
}

func publishVersion(ctx context.Context, c *call) (string, error) {
	last := 0
	if !c.Doubt {
		var err error
		if last, err = lastVersion(ctx, c); err != nil {
			return "", err
		}
	}
	var in lambda.PublishVersionInput
	if err := sdk.Into(c.Properties, &in, nil, "FunctionName", "Description", "CodeSha256"); err != nil {
		return "", err
	}
	out, err := c.Client.PublishVersion(ctx, &in)
	if err != nil {
		return "", err
	}
	if n, err := strconv.Atoi(aws.ToString(out.Version)); err == nil && n <= last && !slices.Contains(c.Yielding, aws.ToString(out.FunctionArn)) {
		return "", &provider.Error{
			Kind: provider.KindAlreadyExists, Code: "AlreadyExists",
			Message: "the function has not changed since its version " + aws.ToString(out.Version) + ", so that there is no other one to publish",
		}
	}
	return aws.ToString(out.FunctionArn), nil
}

// lastVersion returns the function's highest version number, or 0 if it has no published version.
func lastVersion(ctx context.Context, c *call) (int, error) {
	last := 0
	pages := lambda.NewListVersionsByFunctionPaginator(c.Client, &lambda.ListVersionsByFunctionInput{FunctionName: aws.String(c.Text("FunctionName"))})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return 0, err
		}
		for _, v := range page.Versions {
			if n, err := strconv.Atoi(aws.ToString(v.Version)); err == nil {
				last = max(last, n)
			}
		}
	}
	return last, nil
}

// versionLevel checks whether a Lambda function version has left the Pending state. With SnapStart, a version is pending for minutes and
// can't be invoked during that time.
// https://docs.aws.amazon.com/lambda/latest/dg/snapstart.html
func versionLevel(ctx context.Context, c *call) (sdk.Level, error) {
	out, err := c.Client.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &c.PhysicalID})
	switch {
	case err != nil:
		return sdk.NotYet, err
	case out.State == types.StateFailed:
		return sdk.NotYet, failed(string(out.StateReasonCode), out.StateReason, "the version could not be created")
	case out.State == types.StatePending:
		return sdk.NotYet, nil
	}
	function, number := versionOf(c)
	return provisionedLevel(ctx, c, function, number)
}

func readVersion(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	function, number := versionOf(c)
	properties := map[string]any{"FunctionName": functionName(c, "FunctionName", function), "CodeSha256": aws.ToString(out.CodeSha256)}
	if text := aws.ToString(out.Description); text != "" {
		properties["Description"] = text
	}
	if c.Known("RuntimePolicy") != nil {
		out, err := c.Client.GetRuntimeManagementConfig(ctx, &lambda.GetRuntimeManagementConfigInput{FunctionName: &function, Qualifier: &number})
		if err != nil {
			return sdk.Live{}, err
		}
		properties["RuntimePolicy"] = runtimeManagement(out)
	}
	if c.Known("ProvisionedConcurrencyConfig") != nil {
		config, err := concurrency(ctx, c, function, number)
		if err != nil {
			return sdk.Live{}, err
		}
		properties["ProvisionedConcurrencyConfig"] = provisionedModel(config)
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"FunctionArn": c.PhysicalID, "Version": number}}, nil
}
