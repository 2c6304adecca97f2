package sns

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// topicAttributes lists the properties that map to SNS attributes of the same name, with the API's default values.
// https://docs.aws.amazon.com/sns/latest/api/API_SetTopicAttributes.html For the archive policy, see
// https://docs.aws.amazon.com/sns/latest/dg/message-archiving-and-replay-topic-owner.html
var topicAttributes = map[string]string{
	"ArchivePolicy":             "{}",
	"ContentBasedDeduplication": "false",
	"DisplayName":               "",
	"FifoThroughputScope":       "Topic",
	"KmsMasterKeyId":            "",
	"MaximumMessageSize":        "262144",
	"SignatureVersion":          "1",
	"TracingConfig":             "PassThrough",
}

// loggedProtocols maps the protocols of DeliveryStatusLogging to the prefixes of their attribute names.
var loggedProtocols = map[string]string{
	"application": "Application", "firehose": "Firehose", "http/s": "HTTP", "lambda": "Lambda", "sqs": "SQS",
}

// loggingFields are the fields of DeliveryStatusLogging. An attribute's name is the protocol's prefix followed by the field.
var loggingFields = []string{"SuccessFeedbackRoleArn", "SuccessFeedbackSampleRate", "FailureFeedbackRoleArn"}

// topic returns the provider for topics. It checks that the name is unused before a create, because CreateTopic also succeeds for an
// existing topic.
func topic() sdk.Kind[*sns.Client] {
	return sdk.Kind[*sns.Client]{
		Type: "AWS::SNS::Topic", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"TopicName", "FifoTopic"},
		Create:     createTopic, Find: findTopic, Read: readTopic,
		Facets: []sdk.Facet[*sns.Client]{
			{
				Properties: append(slices.Sorted(maps.Keys(topicAttributes)), "DeliveryStatusLogging"), Created: true,
				Put: putTopicAttributes,
			},
			{Properties: []string{"DataProtectionPolicy"}, Created: true, Put: putDataProtection},
			{Properties: []string{"Subscription"}, Put: putSubscriptions},
			sdk.TagsBy((*sns.Client).TagResource, (*sns.Client).UntagResource, "ResourceArn", sdk.ID),
		},
		Delete: sdk.CallByID((*sns.Client).DeleteTopic, "TopicArn"),
	}
}

func createTopic(ctx context.Context, c *call) (string, error) {
	attributes, err := attributesOf(c.Properties)
	if err != nil {
		return "", err
	}
	if c.Text("FifoTopic") == "true" { // Send FifoTopic only if it is true, because a standard topic does not have this attribute.
		attributes["FifoTopic"] = "true"
	}
	in := sns.CreateTopicInput{Name: aws.String(c.Text("TopicName")), Attributes: attributes, Tags: sdk.TagList(c.Tags(), tag)}
	if c.Has("DataProtectionPolicy") {
		if err := sdk.Into(c.Properties, &in, nil, "DataProtectionPolicy"); err != nil {
			return "", err
		}
	}
	out, err := c.Client.CreateTopic(ctx, &in)
	if err != nil {
		return "", classifyConflict(err, "topic")
	}
	return *out.TopicArn, nil
}

// classifyConflict recognizes SNS's error for a resource that already exists with different settings, and gives it KindAlreadyExists. It
// checks the message, because SNS has no specific code for this error.
func classifyConflict(err error, what string) error {
	invalid, ok := errors.AsType[*types.InvalidParameterException](err)
	if ok && strings.Contains(strings.ToLower(invalid.ErrorMessage()), "already exists with different") {
		return &provider.Error{Kind: provider.KindAlreadyExists, Code: invalid.ErrorCode(), Message: "there is another " + what + " already", Err: err}
	}
	return err
}

func findTopic(ctx context.Context, c *call) (sdk.Found, error) {
	arn := fmt.Sprintf("arn:%s:sns:%s:%s:%s", sdk.Partition(c.Region), c.Region, c.Account, c.Text("TopicName"))
	out, err := c.Client.ListTagsForResource(ctx, &sns.ListTagsForResourceInput{ResourceArn: &arn})
	if err == nil && len(out.Tags) == 0 {
		// Unlike AWS, LocalStack also returns an empty list for a topic that does not exist.
		_, err = c.Client.GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &arn})
	}
	if err != nil {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: arn, Tags: tagMap(out.Tags)}, nil
}

// attributesOf converts properties to topic attributes.
func attributesOf(properties map[string]any) (map[string]string, error) {
	attributes := map[string]string{}
	for name := range topicAttributes {
		if v := properties[name]; v != nil {
			attributes[name] = sdk.Text(v)
		}
	}
	list, _ := properties["DeliveryStatusLogging"].([]any)
	for _, e := range list {
		logging, _ := e.(map[string]any)
		protocol, known := loggedProtocols[strings.ToLower(sdk.Text(logging["Protocol"]))]
		if !known {
			return nil, sdk.Invalid("DeliveryStatusLogging has a protocol that is not application, firehose, http/s, lambda or sqs")
		}
		for _, field := range loggingFields {
			if v := logging[field]; v != nil {
				attributes[protocol+field] = sdk.Text(v)
			}
		}
	}
	return attributes, nil
}

// putTopicAttributes makes a call for each attribute that differs: the API takes one at a time.
func putTopicAttributes(ctx context.Context, c *call) error {
	before, err := attributesOf(c.Previous)
	if err != nil {
		return err
	}
	now, err := attributesOf(c.Properties)
	if err != nil {
		return err
	}
	for name := range before {
		if _, ok := now[name]; !ok {
			// Reset the removed attribute to its default. The logging attributes are not in topicAttributes, so they are reset to "".
			now[name] = topicAttributes[name]
			if strings.HasSuffix(name, "SampleRate") {
				now[name] = "0" // SNS rejects an empty rate, and CloudFormation sends 0 (https://github.com/go-to-k/cdkd/issues/1160).
			}
		}
	}
	if c.Undoing {
		delete(now, "FifoThroughputScope") // A rollback leaves this attribute unchanged, because high throughput can't be turned off again.
		c.Irreversible("FifoThroughputScope")
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if was, ok := before[name]; ok && was == now[name] {
			continue
		}
		in := sns.SetTopicAttributesInput{TopicArn: &c.PhysicalID, AttributeName: &name, AttributeValue: aws.String(now[name])}
		if _, err := c.Client.SetTopicAttributes(ctx, &in); err != nil {
			return err
		}
	}
	return nil
}

// putDataProtection sets the data protection policy. An empty policy removes it.
func putDataProtection(ctx context.Context, c *call) error {
	policy := ""
	if c.Has("DataProtectionPolicy") {
		var err error
		if policy, err = sdk.Document(c.Properties["DataProtectionPolicy"]); err != nil {
			return err
		}
	}
	_, err := c.Client.PutDataProtectionPolicy(ctx, &sns.PutDataProtectionPolicyInput{ResourceArn: &c.PhysicalID, DataProtectionPolicy: &policy})
	return err
}

// endpoint is a subscription that is declared inline in a topic's properties.
type endpoint struct{ protocol, address string }

func endpoints(v any) []endpoint {
	var out []endpoint
	list, _ := v.([]any)
	for _, e := range list {
		s, _ := e.(map[string]any)
		out = append(out, endpoint{sdk.Text(s["Protocol"]), sdk.Text(s["Endpoint"])})
	}
	return out
}

// putSubscriptions adds and removes the template's inline subscriptions. It leaves all others, because other resources also subscribe to a
// topic. Subscribe is idempotent.
func putSubscriptions(ctx context.Context, c *call) error {
	now := endpoints(c.Properties["Subscription"])
	previous, err := c.PreviousItems(ctx, inlineSubscriptions(ctx, c, now))
	if err != nil {
		return err
	}
	before := endpoints(previous)
	if gone := slices.DeleteFunc(slices.Clone(before), func(e endpoint) bool { return slices.Contains(now, e) }); len(gone) > 0 {
		arns, err := subscribed(ctx, c, c.PhysicalID)
		if err != nil {
			return err
		}
		for _, e := range gone {
			if arn := arns[e]; arn != "" {
				if _, err := c.Client.Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: &arn}); errorKinds.Unless(err, provider.KindNotFound) != nil {
					return err
				}
			}
		}
	}
	for _, e := range now {
		if slices.Contains(before, e) {
			continue
		}
		if _, err := c.Client.Subscribe(ctx, &sns.SubscribeInput{TopicArn: &c.PhysicalID, Protocol: &e.protocol, Endpoint: &e.address}); err != nil {
			return err
		}
	}
	return nil
}

// inlineSubscriptions describes a topic's subscriptions, for the search for one that a secret has named. An unconfirmed one gets no
// messages, and can't be removed.
func inlineSubscriptions(ctx context.Context, c *call, declared []endpoint) sdk.SharedList {
	return sdk.SharedList{
		Property: "Subscription", Identity: []string{"Protocol", "Endpoint"},
		Undeclared: func() (models []map[string]any, _ error) {
			arns, err := subscribed(ctx, c, c.PhysicalID)
			for e, arn := range arns {
				if arn != "" && !slices.Contains(declared, e) {
					models = append(models, map[string]any{"Protocol": e.protocol, "Endpoint": e.address})
				}
			}
			return models, err
		},
		Same: func(a, b map[string]any) bool { return slices.Equal(endpoints([]any{a}), endpoints([]any{b})) },
		// SNS lists a URL with asterisks in place of its password.
		Verbatim: func(live map[string]any) bool { return !strings.Contains(sdk.Text(live["Endpoint"]), "****") },
	}
}

// subscribed returns the ARNs of a topic's subscriptions by endpoint. An unconfirmed subscription has "", because SNS does not list its ARN.
func subscribed(ctx context.Context, c *call, topicARN string, options ...func(*sns.Options)) (map[endpoint]string, error) {
	out := map[endpoint]string{}
	pages := sns.NewListSubscriptionsByTopicPaginator(c.Client, &sns.ListSubscriptionsByTopicInput{TopicArn: &topicARN})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx, options...)
		if err != nil {
			return nil, err
		}
		for _, s := range page.Subscriptions {
			arn := aws.ToString(s.SubscriptionArn)
			if !strings.HasPrefix(arn, "arn:") { // SNS lists "PendingConfirmation" instead of an unconfirmed subscription's ARN.
				arn = ""
			}
			out[endpoint{aws.ToString(s.Protocol), aws.ToString(s.Endpoint)}] = arn
		}
	}
	return out, nil
}

// readTopic reads the data protection policy only if the request needs it (see Call.Asks), because that takes an extra API call. It reads
// only the subscriptions that the template or the state has, because other resources also subscribe to the topic.
func readTopic(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := c.Client.ListTagsForResource(ctx, &sns.ListTagsForResourceInput{ResourceArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out.Attributes, nil)
	name := part(c.PhysicalID, 5)
	properties["TopicName"] = name
	properties["Tags"] = sdk.TagModel(tagMap(tags.Tags))
	if v, ok := properties["ArchivePolicy"].(map[string]any); ok && len(v) == 0 {
		delete(properties, "ArchivePolicy")
	}
	if logging := loggingModel(out.Attributes); len(logging) > 0 {
		properties["DeliveryStatusLogging"] = logging
	}
	if c.Asks("DataProtectionPolicy") {
		policy, err := c.Client.GetDataProtectionPolicy(ctx, &sns.GetDataProtectionPolicyInput{ResourceArn: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		if v := sdk.ParseDocument(policy.DataProtectionPolicy); v != nil {
			properties["DataProtectionPolicy"] = v
		}
	}
	if c.Known("Subscription") != nil {
		arns, err := subscribed(ctx, c, c.PhysicalID)
		if err != nil {
			return sdk.Live{}, err
		}
		var list []any
		for _, e := range endpoints(c.Known("Subscription")) {
			if _, ok := arns[e]; ok {
				list = append(list, map[string]any{"Protocol": e.protocol, "Endpoint": e.address})
			}
		}
		if len(list) > 0 {
			properties["Subscription"] = list
		}
	} else {
		c.Skips("Subscription")
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{"TopicArn": c.PhysicalID, "TopicName": name}}, nil
}

// loggingModel builds the DeliveryStatusLogging property from the topic's attributes, sorted by protocol.
func loggingModel(attributes map[string]string) []any {
	var out []any
	for _, protocol := range slices.Sorted(maps.Keys(loggedProtocols)) {
		logging := map[string]any{}
		for _, field := range loggingFields {
			if v := attributes[loggedProtocols[protocol]+field]; v != "" {
				logging[field] = v
			}
		}
		// Omit a protocol whose only logging attribute is a sample rate of 0. SNS keeps that value after logging has been removed.
		if len(logging) > 1 || len(logging) == 1 && logging["SuccessFeedbackSampleRate"] != "0" {
			logging["Protocol"] = protocol
			out = append(out, logging)
		}
	}
	return out
}
