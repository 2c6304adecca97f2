// Package events provisions the resource types of Amazon EventBridge through its own API.
package events

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*eventbridge.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("events", eventbridge.NewFromConfig, errorKinds, rule(), eventBus())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutRule.html#API_PutRule_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindInvalid:  "InvalidEventPatternException ManagedRuleException OperationDisabledException PolicyLengthExceededException",
	provider.KindConflict: "InvalidStateException",
})

func tag(k, v *string) types.Tag      { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string) { return t.Key, t.Value }

// tagsOf reads the tags of an ARN.
func tagsOf(ctx context.Context, c *call, arn string) (map[string]string, error) {
	out, err := c.Client.ListTagsForResource(ctx, &eventbridge.ListTagsForResourceInput{ResourceARN: &arn})
	if err != nil {
		return nil, err
	}
	return sdk.TagMap(out.Tags, pair), nil
}

// tags returns the step that updates a resource's tags.
func tags(arn func(*call) *string) sdk.Facet[*eventbridge.Client] {
	return sdk.TagsBy((*eventbridge.Client).TagResource, (*eventbridge.Client).UntagResource, "ResourceARN", arn)
}
