// Package sqs provisions the resource types of Amazon SQS through its own API.
package sqs

import (
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*sqs.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("sqs", sqs.NewFromConfig, errorKinds, queue(), queuePolicy())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_CreateQueue.html#API_CreateQueue_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:        "QueueDoesNotExist AWS.SimpleQueueService.NonExistentQueue",
	provider.KindAlreadyExists:   "QueueNameExists QueueAlreadyExists",
	provider.KindRecentlyDeleted: "QueueDeletedRecently AWS.SimpleQueueService.QueueDeletedRecently",
	provider.KindInvalid:         "InvalidAttributeName InvalidAttributeValue",
})
