// Package kms provisions the resource types of AWS Key Management Service through its own API.
package kms

import (
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*kms.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("kms", kms.NewFromConfig, errorKinds, key(), alias())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/kms/latest/APIReference/API_CreateKey.html#API_CreateKey_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict:    "ConflictException",
	provider.KindUnavailable: "DependencyTimeoutException KMSInternalException KeyUnavailableException",
	provider.KindInvalid:     "InvalidAliasNameException InvalidArnException MalformedPolicyDocumentException TagException",
})

func tag(k, v *string) types.Tag      { return types.Tag{TagKey: k, TagValue: v} }
func pair(t types.Tag) (k, v *string) { return t.TagKey, t.TagValue }
