// Package ssm provisions the resource types of AWS Systems Manager through its own API.
package ssm

import (
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*ssm.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("ssm", ssm.NewFromConfig, errorKinds, parameter())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/systems-manager/latest/APIReference/API_PutParameter.html#API_PutParameter_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	// For a missing parameter, the tagging calls return InvalidResourceId.
	provider.KindNotFound:      "ParameterNotFound InvalidResourceId",
	provider.KindAlreadyExists: "ParameterAlreadyExists",
	provider.KindConflict:      "TooManyUpdates",
	provider.KindInvalid: "HierarchyLevelLimitExceeded HierarchyTypeMismatch IncompatiblePolicyException InvalidAllowedPatternException " +
		"InvalidPolicyAttributeException InvalidPolicyTypeException ParameterPatternMismatchException UnsupportedParameterType",
})
