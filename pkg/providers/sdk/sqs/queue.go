package sqs

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// queueAttributes lists the properties that map to SQS attributes of the same name, with the API's default values.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html
var queueAttributes = map[string]any{
	"ContentBasedDeduplication":    false,
	"DeduplicationScope":           "queue",
	"DelaySeconds":                 0,
	"FifoThroughputLimit":          "perQueue",
	"KmsDataKeyReusePeriodSeconds": 300,
	"KmsMasterKeyId":               "",
	// CloudFormation resets a removed MaximumMessageSize to 256 KiB, although the default for a new queue is 1 MiB.
	"MaximumMessageSize":            262144,
	"MessageRetentionPeriod":        345600,
	"ReceiveMessageWaitTimeSeconds": 0,
	"RedriveAllowPolicy":            "",
	"RedrivePolicy":                 "",
	"SqsManagedSseEnabled":          true,
	"VisibilityTimeout":             30,
}

func queue() sdk.Kind[*sqs.Client] {
	defaults := maps.Clone(queueAttributes)
	delete(defaults, "SqsManagedSseEnabled") // SqsManagedSseEnabled has no fixed default, because its default depends on KmsMasterKeyId.
	return sdk.Kind[*sqs.Client]{
		Type: "AWS::SQS::Queue", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"QueueName", "FifoQueue"},
		Create:     createQueue, Find: findQueue, Read: readQueue,
		Facets: []sdk.Facet[*sqs.Client]{
			{Properties: slices.Sorted(maps.Keys(queueAttributes)), Created: true, Defaults: defaults, Put: putQueueAttributes},
			sdk.TagsBy((*sqs.Client).TagQueue, (*sqs.Client).UntagQueue, "QueueUrl", sdk.ID),
		},
		Delete: sdk.CallByID((*sqs.Client).DeleteQueue, "QueueUrl"),
	}
}

func createQueue(ctx context.Context, c *call) (string, error) {
	name := c.Text("QueueName")
	attributes := map[string]string{}
	for property := range queueAttributes {
		if c.Has(property) {
			attributes[property] = c.Text(property)
		}
	}
	if c.Text("FifoQueue") == "true" { // The API rejects FifoQueue=false.
		attributes["FifoQueue"] = "true"
	}
	out, err := c.Client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes, Tags: c.Tags()})
	if err != nil {
		return "", err
	}
	return *out.QueueUrl, nil
}

func findQueue(ctx context.Context, c *call) (sdk.Found, error) {
	name := c.Text("QueueName")
	out, err := c.Client.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: &name})
	if err != nil {
		return sdk.Found{}, err
	}
	tags, err := c.Client.ListQueueTags(ctx, &sqs.ListQueueTagsInput{QueueUrl: out.QueueUrl})
	if err != nil {
		return sdk.Found{}, err
	}
	found := sdk.Found{ID: *out.QueueUrl, Tags: map[string]string{}}
	maps.Copy(found.Tags, tags.Tags)
	return found, nil
}

func putQueueAttributes(ctx context.Context, c *call) error {
	attributes := map[string]string{}
	for property := range queueAttributes {
		if c.Changed(property) {
			attributes[property] = c.Text(property)
		}
	}
	// If the template omits SqsManagedSseEnabled, normally don't send it, because SQS rejects a request that enables both KMS and
	// SQS-managed encryption. A queue that loses its KMS key gets SQS-managed encryption, the default for a new queue, because SQS would
	// leave it unencrypted. A rollback restores that default too.
	if !c.Has("SqsManagedSseEnabled") {
		delete(attributes, "SqsManagedSseEnabled")
		if c.Text("KmsMasterKeyId") == "" && (c.Changed("KmsMasterKeyId") || (c.Undoing && c.Changed("SqsManagedSseEnabled"))) {
			attributes["SqsManagedSseEnabled"] = "true"
		}
	}
	if len(attributes) == 0 {
		return nil
	}
	_, err := c.Client.SetQueueAttributes(ctx, &sqs.SetQueueAttributesInput{QueueUrl: &c.PhysicalID, Attributes: attributes})
	return err
}

func readQueue(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{
		QueueUrl: &c.PhysicalID, AttributeNames: []types.QueueAttributeName{types.QueueAttributeNameAll},
	})
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := c.Client.ListQueueTags(ctx, &sqs.ListQueueTagsInput{QueueUrl: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	arn := out.Attributes["QueueArn"]
	name := arn[strings.LastIndexByte(arn, ':')+1:]
	properties := sdk.From(c.Type, out.Attributes, nil)
	properties["QueueName"] = name
	properties["Tags"] = sdk.TagModel(tags.Tags)
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"Arn": arn, "QueueName": name, "QueueUrl": c.PhysicalID},
	}, nil
}
