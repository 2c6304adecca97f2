package sns

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// subscriptionAttributes lists the properties that map to SNS attributes of the same name, with the API's default values.
// https://docs.aws.amazon.com/sns/latest/api/API_SetSubscriptionAttributes.html
var subscriptionAttributes = map[string]string{
	"DeliveryPolicy":      "",
	"FilterPolicy":        "{}",
	"FilterPolicyScope":   "MessageAttributes",
	"RawMessageDelivery":  "false",
	"RedrivePolicy":       "", // An empty RedrivePolicy is sent as a nil AttributeValue.
	"ReplayPolicy":        "{}",
	"SubscriptionRoleArn": "",
}

// subscription provisions a subscription. A subscription has no name or tags, so it is looked up by topic and endpoint. A create does this
// lookup first, because Subscribe succeeds even if the subscription already exists.
func subscription() sdk.Kind[*sns.Client] {
	return sdk.Kind[*sns.Client]{
		Type: "AWS::SNS::Subscription", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"TopicArn", "Protocol", "Endpoint"},
		Create:     createSubscription, Find: findSubscription, Read: readSubscription, Delete: unsubscribe,
		Facets: []sdk.Facet[*sns.Client]{
			{Properties: slices.Sorted(maps.Keys(subscriptionAttributes)), Created: true, Put: putSubscriptionAttributes},
			{Properties: []string{"Region"}, Created: true, Put: sameRegion},
		},
	}
}

// inRegionOf returns an option that sends a call to the region in a topic or subscription ARN. The Region property, if set, must be the same
// region.
func inRegionOf(arn string) func(*sns.Options) {
	return func(o *sns.Options) {
		if region := part(arn, 3); region != "" {
			o.Region = region
		}
	}
}

// sameRegion returns an error if a subscription's Region property differs from the region of its topic.
func sameRegion(_ context.Context, c *call) error {
	if c.Has("Region") && c.Text("Region") != part(c.PhysicalID, 3) {
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: "the region of a subscription is its topic's"}
	}
	return nil
}

func createSubscription(ctx context.Context, c *call) (string, error) {
	attributes := map[string]string{}
	for name := range subscriptionAttributes {
		if c.Has(name) {
			attributes[name] = c.Text(name)
		}
	}
	in := sns.SubscribeInput{
		TopicArn: aws.String(c.Text("TopicArn")), Protocol: aws.String(c.Text("Protocol")), Attributes: attributes,
		ReturnSubscriptionArn: true, // Return the ARN even if the subscription is pending confirmation.
	}
	if c.Has("Endpoint") {
		in.Endpoint = aws.String(c.Text("Endpoint"))
	}
	out, err := c.Client.Subscribe(ctx, &in, inRegionOf(*in.TopicArn))
	if err != nil {
		return "", classifyConflict(err, "subscription of this endpoint")
	}
	return *out.SubscriptionArn, nil
}

// findSubscription looks up a subscription by topic, protocol and endpoint. It can't find an unconfirmed subscription. The create then
// subscribes again, which returns the existing subscription's ARN and resends the confirmation request.
func findSubscription(ctx context.Context, c *call) (sdk.Found, error) {
	topicARN := c.Text("TopicArn")
	arns, err := subscribed(ctx, c, topicARN, inRegionOf(topicARN))
	if err != nil {
		return sdk.Found{}, err
	}
	arn := arns[endpoint{c.Text("Protocol"), c.Text("Endpoint")}]
	if arn == "" {
		return sdk.Found{}, nil
	}
	out, err := c.Client.GetSubscriptionAttributes(ctx, &sns.GetSubscriptionAttributesInput{SubscriptionArn: &arn}, inRegionOf(arn))
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: arn, Properties: subscriptionModel(c, out.Attributes)}, nil
}

// putSubscriptionAttributes makes one call per changed attribute, as the API requires. The order matters, because FilterPolicyScope
// determines which filter policies are valid. The scope MessageBody allows more policies, so it is set before FilterPolicy. The scope
// MessageAttributes is set after FilterPolicy.
func putSubscriptionAttributes(ctx context.Context, c *call) error {
	names := slices.Sorted(maps.Keys(subscriptionAttributes))
	if c.Text("FilterPolicyScope") == "MessageBody" {
		i := slices.Index(names, "FilterPolicy")
		j := slices.Index(names, "FilterPolicyScope")
		names[i], names[j] = names[j], names[i]
	}
	for _, name := range names {
		if !c.Changed(name) {
			continue
		}
		value := subscriptionAttributes[name]
		if c.Has(name) {
			value = c.Text(name)
		}
		in := sns.SetSubscriptionAttributesInput{SubscriptionArn: &c.PhysicalID, AttributeName: &name, AttributeValue: &value}
		if name == "RedrivePolicy" && value == "" {
			in.AttributeValue = nil // the API rejects an empty value
		}
		if _, err := c.Client.SetSubscriptionAttributes(ctx, &in, inRegionOf(c.PhysicalID)); err != nil {
			return err
		}
	}
	return nil
}

// unsubscribe deletes a subscription. An unconfirmed subscription can't be deleted, so that error is ignored. SNS removes such a
// subscription after two days.
// https://docs.aws.amazon.com/sns/latest/dg/sns-delete-subscription-topic.html
func unsubscribe(ctx context.Context, c *call) error {
	_, err := c.Client.Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: &c.PhysicalID}, inRegionOf(c.PhysicalID))
	if invalid, ok := errors.AsType[*types.InvalidParameterException](err); ok && strings.Contains(invalid.ErrorMessage(), "pending confirmation") {
		return nil
	}
	return err
}

func readSubscription(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetSubscriptionAttributes(ctx, &sns.GetSubscriptionAttributesInput{SubscriptionArn: &c.PhysicalID}, inRegionOf(c.PhysicalID))
	if err != nil {
		return sdk.Live{}, err
	}
	return sdk.Live{Properties: subscriptionModel(c, out.Attributes), Attributes: map[string]any{"Arn": c.PhysicalID}}, nil
}

func subscriptionModel(c *call, attributes map[string]string) map[string]any {
	properties := sdk.From(c.Type, attributes, nil)
	for _, name := range []string{"DeliveryPolicy", "FilterPolicy", "RedrivePolicy", "ReplayPolicy"} {
		if v, ok := properties[name].(map[string]any); ok && len(v) == 0 {
			delete(properties, name)
		}
	}
	if region := c.Known("Region"); region != nil {
		properties["Region"] = part(attributes["TopicArn"], 3)
	}
	return properties
}
