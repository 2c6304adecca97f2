// Package sns provisions the resource types of Amazon SNS through its own API.
package sns

import (
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*sns.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("sns", sns.NewFromConfig, errorKinds, topic(), subscription(), topicPolicy())
}

// errorKinds classifies the service's own codes. KMSNotFound is not KindNotFound, because it refers to the key and not to the topic.
// https://docs.aws.amazon.com/sns/latest/api/API_CreateTopic.html#API_CreateTopic_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindThrottled:    "Throttled KMSThrottling",
	provider.KindConflict:     "ConcurrentAccess StaleTag",
	provider.KindInvalid:      "ParameterValueInvalid",
	provider.KindAccessDenied: "InvalidSecurity KMSAccessDenied KMSOptInRequired",
})

func tag(k, v *string) types.Tag                { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string)           { return t.Key, t.Value }
func tagMap(tags []types.Tag) map[string]string { return sdk.TagMap(tags, pair) }

// part returns element n of an ARN, or "" if there is none. Element 3 is the region, 4 is the account, and 5 is the topic name.
func part(arn string, n int) string {
	if parts := strings.Split(arn, ":"); n < len(parts) {
		return parts[n]
	}
	return ""
}
