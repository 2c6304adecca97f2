// Package lambda provisions the resource types of AWS Lambda through its own API.
package lambda

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*client]

// client calls Lambda, and also S3 for code archives.
type client struct {
	*lambda.Client
	s3 *s3.Client
	// deployments calls CodeDeploy, for the UpdatePolicy of an alias.
	deployments func() *jsonapi.Client
}

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.Service[*client]{
		Name: "lambda",
		New: func(cfg aws.Config) *client {
			return &client{
				deployments: func() *jsonapi.Client { return jsonapi.New(cfg, "codedeploy") },
				Client:      lambda.NewFromConfig(cfg), s3: s3client.New(cfg),
			}
		},
		Errors: errorKinds,
		Kinds:  []sdk.Kind[*client]{function(), layerVersion(), permission(), version(), alias(), eventSourceMapping(), url(), eventInvokeConfig()},
	}
}

// errorKinds classifies Lambda's error codes. ResourceConflictException means either that a name is in use or that another operation is in
// progress. classifyConflict distinguishes the two cases.
// https://docs.aws.amazon.com/lambda/latest/api/API_CreateFunction.html#API_CreateFunction_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "ResourceConflictException ResourceInUseException ResourceNotReadyException PreconditionFailedException",
	provider.KindInvalid: "CodeVerificationFailedException InvalidCodeSignatureException CodeSigningConfigNotFoundException " +
		"PolicyLengthExceededException RequestTooLargeException InvalidRequestContentException InvalidRuntimeException " +
		"UnsupportedMediaTypeException",
	provider.KindNotFound:    "ProvisionedConcurrencyConfigNotFound ProvisionedConcurrencyConfigNotFoundException",
	provider.KindPropagation: "EC2AccessDeniedException KMSAccessDeniedException",
})

// classifyConflict decides whether a conflict error from a create means that the resource already exists. It calls find to look for the
// resource. If the resource exists, it returns an error of KindAlreadyExists, and otherwise err.
func classifyConflict(ctx context.Context, c *call, err error, find func(context.Context, *call) (sdk.Found, error)) error {
	if !errorKinds.IsKind(err, provider.KindConflict) {
		return err
	}
	if found, findErr := find(ctx, c); findErr != nil || found.ID == "" {
		return err
	}
	return &provider.Error{Kind: provider.KindAlreadyExists, Code: "ResourceConflictException", Message: "there is such a resource already", Err: err}
}

// functionOf splits a function's name, ARN or partial ARN into the name and the version or alias.
func functionOf(ref string) (name, qualifier string) {
	if _, rest, ok := strings.Cut(ref, ":function:"); ok {
		ref = rest
	} else if account, rest, ok := strings.Cut(ref, "function:"); ok && account == "" {
		ref = rest
	}
	name, qualifier, _ = strings.Cut(ref, ":")
	return name, qualifier
}

// functionName returns the value that a read reports for a property that refers to a Lambda function. Such a property may be a name or an
// ARN, and arn is its value in AWS. If the template or the state refers to the same function, functionName returns that spelling. Otherwise
// it returns the function's name, followed by the version or alias if arn has one.
func functionName(c *call, property, arn string) string {
	name, qualifier := functionOf(arn)
	known := sdk.Text(c.Known(property))
	if n, q := functionOf(known); n == name && q == qualifier {
		return known
	}
	if qualifier != "" {
		return name + ":" + qualifier
	}
	return name
}
