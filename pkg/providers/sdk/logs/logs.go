// Package logs provisions the resource types of Amazon CloudWatch Logs through its own API.
package logs

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*cloudwatchlogs.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("logs", cloudwatchlogs.NewFromConfig, errorKinds, logGroup(), logStream())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_CreateLogGroup.html#API_CreateLogGroup_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "OperationAbortedException",
	provider.KindInvalid:  "InvalidOperationException",
})
