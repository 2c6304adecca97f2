package lambda

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// eventInvokeConfig provisions the settings for asynchronous invocations of a function, version or alias. Its physical ID is
// function|qualifier. Lambda's put overwrites an existing configuration, so a create first checks that there is none.
func eventInvokeConfig() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::EventInvokeConfig", Identity: sdk.ByName, LookFirst: true, Unmarkable: true,
		CreateOnly: []string{"FunctionName", "Qualifier"},
		Create: func(ctx context.Context, c *call) (string, error) {
			return invokeConfigID(c), putInvokeConfig(ctx, c)
		},
		Find: findInvokeConfig,
		Facets: []sdk.Facet[*client]{{
			Properties: []string{"DestinationConfig", "MaximumEventAgeInSeconds", "MaximumRetryAttempts"},
			Created:    true,
			Defaults:   map[string]any{"MaximumEventAgeInSeconds": 21600, "MaximumRetryAttempts": 2},
			Put:        putInvokeConfig,
		}},
		Read: readInvokeConfig,
		Delete: func(ctx context.Context, c *call) error {
			function, qualifier := invokeConfigTarget(c)
			in := lambda.DeleteFunctionEventInvokeConfigInput{FunctionName: &function, Qualifier: &qualifier}
			return sdk.Err(c.Client.DeleteFunctionEventInvokeConfig(ctx, &in))
		},
	}
}

func invokeConfigID(c *call) string { return c.Text("FunctionName") + "|" + c.Text("Qualifier") }

// invokeConfigTarget splits the physical ID "function|qualifier". In cdkd, the ID may also be just the function name.
func invokeConfigTarget(c *call) (function, qualifier string) {
	function, qualifier, _ = strings.Cut(c.PhysicalID, "|")
	return function, cmp.Or(qualifier, "$LATEST")
}

func putInvokeConfig(ctx context.Context, c *call) error {
	return sdk.Err(sdk.Submit(ctx, c.Client.PutFunctionEventInvokeConfig, &lambda.PutFunctionEventInvokeConfigInput{}, c.Properties, nil))
}

func findInvokeConfig(ctx context.Context, c *call) (sdk.Found, error) {
	out, err := sdk.Submit(ctx, c.Client.GetFunctionEventInvokeConfig, &lambda.GetFunctionEventInvokeConfigInput{}, c.Given("FunctionName", "Qualifier"), nil)
	if err != nil || out.FunctionArn == nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: invokeConfigID(c), Properties: sdk.From(c.Type, out, nil)}, nil
}

func readInvokeConfig(ctx context.Context, c *call) (sdk.Live, error) {
	function, qualifier := invokeConfigTarget(c)
	out, err := c.Client.GetFunctionEventInvokeConfig(ctx, &lambda.GetFunctionEventInvokeConfigInput{FunctionName: &function, Qualifier: &qualifier})
	if err != nil {
		return sdk.Live{}, err
	}
	return sdk.View{}.Of(c.Type, out, map[string]any{"FunctionName": function, "Qualifier": qualifier}), nil
}
