package lambda

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// https://docs.aws.amazon.com/lambda/latest/api/API_UpdateEventSourceMapping.html
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-lambda-eventsourcemapping.html
var (
	// mapping lists the properties that UpdateEventSourceMapping sets.
	mapping = []string{
		"BatchSize", "BisectBatchOnFunctionError", "DestinationConfig", "Enabled", "FilterCriteria", "FunctionName", "FunctionResponseTypes", "KmsKeyArn",
		"MaximumBatchingWindowInSeconds", "MaximumRecordAgeInSeconds", "MaximumRetryAttempts", "MetricsConfig", "ParallelizationFactor",
		"ScalingConfig", "TumblingWindowInSeconds",
	}
	// mappingDefaults has the value to send when a property is removed from the template. putMapping handles BatchSize and
	// DestinationConfig.
	mappingDefaults = map[string]any{
		"BisectBatchOnFunctionError":     false,
		"Enabled":                        true,
		"FilterCriteria":                 map[string]any{},
		"FunctionResponseTypes":          []any{},
		"KmsKeyArn":                      "",
		"MaximumBatchingWindowInSeconds": 0,
		"MaximumRecordAgeInSeconds":      -1,
		"MaximumRetryAttempts":           -1,
		"MetricsConfig":                  map[string]any{"Metrics": []any{}},
		"ParallelizationFactor":          1,
		"ScalingConfig":                  map[string]any{},
		"TumblingWindowInSeconds":        0,
	}
)

const kafka = "for Kafka, MQ and DocumentDB"

func eventSourceMapping() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::Lambda::EventSourceMapping", Identity: sdk.ByMark,
		CreateOnly: []string{"EventSourceArn", "StartingPosition", "StartingPositionTimestamp"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := lambda.CreateEventSourceMappingInput{Tags: c.Tags()}
			names := append([]string{"EventSourceArn", "StartingPosition", "StartingPositionTimestamp"}, mapping...)
			if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
				return "", err
			}
			out, err := c.Client.CreateEventSourceMapping(ctx, &in)
			if err != nil {
				return "", classifyConflict(ctx, c, err, otherMapping)
			}
			return aws.ToString(out.UUID), nil
		},
		Find: findMapping, Stable: mappingLevel,
		Facets: []sdk.Facet[*client]{
			{Properties: mapping, Created: true, Defaults: mappingDefaults, Put: putMapping, Settle: true},
			sdk.TagsBy((*client).TagResource, (*client).UntagResource, "Resource", mappingARN),
		},
		Unhandled: map[string]string{
			"AmazonManagedKafkaEventSourceConfig": kafka, "DocumentDBEventSourceConfig": kafka, "LoggingConfig": kafka, "ProvisionedPollerConfig": "its removal is not documented", "Queues": kafka, "SelfManagedEventSource": kafka,
			"SelfManagedKafkaEventSourceConfig": kafka, "SourceAccessConfigurations": kafka, "Topics": kafka,
		},
		Read:   readMapping,
		Delete: sdk.CallByID((*client).DeleteEventSourceMapping, "UUID"),
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, err := c.Client.GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &c.PhysicalID})
			return false, err
		},
	}
}

func mappingARN(c *call) *string {
	return aws.String("arn:" + sdk.Partition(c.Region) + ":lambda:" + c.Region + ":" + c.Account + ":event-source-mapping:" + c.PhysicalID)
}

// mappings lists the event source mappings between the Lambda function and the event source that the template specifies.
func mappings(ctx context.Context, c *call) ([]types.EventSourceMappingConfiguration, error) {
	in := lambda.ListEventSourceMappingsInput{FunctionName: aws.String(c.Text("FunctionName"))}
	if c.Has("EventSourceArn") {
		in.EventSourceArn = aws.String(c.Text("EventSourceArn"))
	}
	return awscall.All(ctx, lambda.NewListEventSourceMappingsPaginator(c.Client, &in),
		func(p *lambda.ListEventSourceMappingsOutput) []types.EventSourceMappingConfiguration {
			return p.EventSourceMappings
		})
}

// findMapping looks for the event source mapping that this operation has created, which has a tag that identifies the operation. It reads
// each mapping's tags separately, because ListEventSourceMappings does not return tags.
func findMapping(ctx context.Context, c *call) (sdk.Found, error) {
	all, err := mappings(ctx, c)
	if err != nil {
		return sdk.Found{}, err
	}
	for _, m := range all {
		out, err := c.Client.ListTags(ctx, &lambda.ListTagsInput{Resource: m.EventSourceMappingArn})
		if err != nil {
			return sdk.Found{}, err
		}
		if out.Tags[sdk.MarkKey] == c.Mark() {
			return sdk.Found{ID: aws.ToString(m.UUID), Tags: out.Tags}, nil
		}
	}
	return sdk.Found{}, nil
}

// otherMapping returns any existing mapping between the function and the event source, whoever created it. A queue can be mapped to the
// same function only once.
func otherMapping(ctx context.Context, c *call) (sdk.Found, error) {
	all, err := mappings(ctx, c)
	if err != nil || len(all) == 0 {
		return sdk.Found{}, err
	}
	return sdk.Found{ID: aws.ToString(all[0].UUID)}, nil
}

// mappingLevel reports how far an event source mapping has stabilized. Lambda validates it synchronously, so it is sdk.Ready at once. It
// is sdk.Settled when it polls its source, which CloudFormation waits for.
func mappingLevel(ctx context.Context, c *call) (sdk.Level, error) {
	out, err := c.Client.GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &c.PhysicalID})
	if err != nil {
		return sdk.NotYet, err
	}
	switch strings.ToLower(aws.ToString(out.State)) {
	case "creating", "enabling", "disabling", "updating":
		return sdk.Ready, nil
	}
	return sdk.Settled, nil
}

func putMapping(ctx context.Context, c *call) error {
	names := slices.DeleteFunc(slices.Clone(mapping), func(name string) bool { return !c.Changed(name) })
	if len(names) == 0 {
		return nil // A removed setting had its default value.
	}

	if c.Removed("BatchSize") {
		c.Properties["BatchSize"] = cmp.Or(c.Former["BatchSize"], defaultBatchSize(c))
	}

	// Only an empty Destination clears the destination. Lambda ignores an empty DestinationConfig, and rejects an empty OnFailure
	// (https://github.com/go-to-k/cdkd/blob/1dd545fa/src/provisioning/providers/lambda-eventsource/update.ts).
	if jsonapi.At(c.Properties, "DestinationConfig/OnFailure/Destination") == nil {
		c.Properties["DestinationConfig"] = map[string]any{"OnFailure": map[string]any{"Destination": ""}}
	}

	in := lambda.UpdateEventSourceMappingInput{UUID: &c.PhysicalID}
	if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
		return err
	}
	_, err := c.Client.UpdateEventSourceMapping(ctx, &in)
	return err
}

func defaultBatchSize(c *call) any {
	if strings.Contains(c.Text("EventSourceArn"), ":sqs:") {
		return 10
	}
	return 100
}

// mappingEnabled derives the property Enabled from a mapping's state. The states Creating and Updating do not show it, and a deploy usually
// reads the mapping in one of them (https://github.com/go-to-k/cdkd/blob/ac27c53b/src/provisioning/providers/lambda-eventsource/settle-wait.ts).
// The mapping then counts as disabled if it was created that way, or if the update has left it that way.
func mappingEnabled(c *call, state string) bool {
	disables := func(v any) bool { return strings.EqualFold(sdk.Text(v), "false") }

	switch strings.ToLower(state) {
	case "disabled", "disabling":
		return false
	case "creating":
		return !disables(c.Known("Enabled"))
	case "updating":
		isDriftCheck := len(c.Properties) == 0
		staysDisabled := isDriftCheck || disables(c.Properties["Enabled"])
		return !disables(c.Previous["Enabled"]) || !staysDisabled
	}
	return true
}

func readMapping(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	if strings.EqualFold(aws.ToString(out.State), "deleting") {
		return sdk.Live{}, sdk.NotFound("event source mapping", c.PhysicalID)
	}
	tags, err := c.Client.ListTags(ctx, &lambda.ListTagsInput{Resource: mappingARN(c)})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out, nil)
	delete(properties, "StartingPositionTimestamp") // The SDK returns a time.Time, but templates use Unix seconds.
	skipWithheld(c, properties, "FilterCriteria", out.FilterCriteriaError != nil)
	properties["FunctionName"] = functionName(c, "FunctionName", aws.ToString(out.FunctionArn))
	properties["Enabled"] = mappingEnabled(c, aws.ToString(out.State))
	properties["Tags"] = sdk.TagModel(tags.Tags)
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"Id": c.PhysicalID, "EventSourceMappingArn": *mappingARN(c)},
	}, nil
}
