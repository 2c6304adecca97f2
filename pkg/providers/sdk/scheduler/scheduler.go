// Package scheduler provisions the resource types of Amazon EventBridge Scheduler through its own API.
package scheduler

import (
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*scheduler.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("scheduler", scheduler.NewFromConfig, errorKinds, schedule())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/scheduler/latest/APIReference/API_UpdateSchedule.html#API_UpdateSchedule_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "ConflictException",
})
