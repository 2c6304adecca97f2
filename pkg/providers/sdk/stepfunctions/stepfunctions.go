// Package stepfunctions provisions the resource types of AWS Step Functions through its own API.
package stepfunctions

import (
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/pkg/aws/s3client"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// clients has the Step Functions client, and an S3 client for definitions that are assets.
type clients struct {
	*sfn.Client
	objects *s3.Client
}

type call = sdk.Call[clients]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.Service[clients]{
		Name:   "states",
		New:    func(cfg aws.Config) clients { return clients{sfn.NewFromConfig(cfg), s3client.New(cfg)} },
		Errors: errorKinds,
		Kinds:  []sdk.Kind[clients]{stateMachine()},
	}
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/step-functions/latest/apireference/API_CreateStateMachine.html#API_CreateStateMachine_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:        "StateMachineDoesNotExist",
	provider.KindAlreadyExists:   "StateMachineAlreadyExists",
	provider.KindRecentlyDeleted: "StateMachineDeleting",
	provider.KindConflict:        "ConflictException",
	provider.KindInvalid: "InvalidArn InvalidDefinition InvalidEncryptionConfiguration InvalidLoggingConfiguration InvalidName " +
		"InvalidTracingConfiguration MissingRequiredParameter StateMachineTypeNotSupported TooManyTags",
	provider.KindAccessDenied: "KmsAccessDeniedException",
	provider.KindThrottled:    "KmsThrottlingException",
})
