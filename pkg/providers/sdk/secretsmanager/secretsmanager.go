// Package secretsmanager provisions the resource types of AWS Secrets Manager through its own API. The provider sends a secret's value
// but never reads it, so no attribute, live property or error contains it.
package secretsmanager

import (
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*secretsmanager.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("secretsmanager", secretsmanager.NewFromConfig, errorKinds, secret())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/secretsmanager/latest/apireference/API_CreateSecret.html#API_CreateSecret_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	// EncryptionFailure means that the KMS key is unusable, possibly only for now.
	provider.KindPropagation: "EncryptionFailure DecryptionFailure",
	provider.KindInvalid:     "MalformedPolicyDocumentException",
	provider.KindConflict:    "PreconditionNotMetException",
})
