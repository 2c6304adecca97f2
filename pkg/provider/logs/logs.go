// Package logs provisions the resource types of Amazon CloudWatch Logs through its own API.
package logs

import (
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/provider/direct"
)

type call = direct.Call[*cloudwatchlogs.Client]

// Service returns the service's resource types.
func Service() direct.Set {
	return direct.NewService("logs", cloudwatchlogs.NewFromConfig, errorKinds, logGroup(), logStream())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_CreateLogGroup.html#API_CreateLogGroup_Errors
var errorKinds = direct.Codes(map[provider.Kind]string{
	provider.KindConflict: "OperationAbortedException",
	provider.KindInvalid:  "InvalidOperationException",
})
