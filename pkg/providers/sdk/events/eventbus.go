package events

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// busProperties are all set by one UpdateEventBus call.
// https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_UpdateEventBus.html
var busProperties = []string{"DeadLetterConfig", "Description", "KmsKeyIdentifier", "LogConfig"}

// clearedBus has the values that clear those properties, because UpdateEventBus keeps a field that the request omits. CloudFormation clears
// all four when they are removed from the template. The type's Removals in package resourcetype name the source.
var clearedBus = map[string]any{
	"DeadLetterConfig": map[string]any{"Arn": ""},
	"Description":      "",
	"KmsKeyIdentifier": "",
	"LogConfig":        map[string]any{"IncludeDetail": "NONE", "Level": "OFF"},
}

func eventBus() sdk.Kind[*eventbridge.Client] {
	return sdk.Kind[*eventbridge.Client]{
		Type: "AWS::Events::EventBus", Identity: sdk.ByName,
		CreateOnly: []string{"EventSourceName", "Name"},
		Create:     sdk.CreateNamed((*eventbridge.Client).CreateEventBus, "Name", append([]string{"EventSourceName"}, busProperties...)...),
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := c.Client.DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: aws.String(c.Text("Name"))})
			if err != nil {
				return sdk.Found{}, err
			}
			tags, err := tagsOf(ctx, c, aws.ToString(out.Arn))
			return sdk.Found{ID: aws.ToString(out.Name), Tags: tags}, err
		},
		Facets: []sdk.Facet[*eventbridge.Client]{
			{
				Properties: busProperties, Created: true, Defaults: clearedBus,
				Put: sdk.PutByID((*eventbridge.Client).UpdateEventBus, "Name", nil, busProperties...),
			},
			{Properties: []string{"Policy"}, Put: putPolicy},
			tags(busARN),
		},
		Read:   readBus,
		Delete: sdk.CallByID((*eventbridge.Client).DeleteEventBus, "Name"),
	}
}

func busARN(c *call) *string {
	if arn := sdk.Text(c.Attributes["Arn"]); arn != "" {
		return &arn
	}
	return aws.String("arn:" + sdk.Partition(c.Region) + ":events:" + c.Region + ":" + c.Account + ":event-bus/" + c.PhysicalID)
}

// readBus reports the policy only if the template or the state has one, because AWS::Events::EventBusPolicy also adds statements to it.
func readBus(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.DescribeEventBus(ctx, &eventbridge.DescribeEventBusInput{Name: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out, nil)
	delete(properties, "Policy")
	attributes := map[string]any{"Arn": aws.ToString(out.Arn), "Name": aws.ToString(out.Name)}
	if policy := sdk.ParseDocument(out.Policy); policy != nil {
		attributes["Policy"] = aws.ToString(out.Policy)
		if c.Asks("Policy") {
			properties["Policy"] = policy
		}
	}
	tags, err := tagsOf(ctx, c, aws.ToString(out.Arn))
	if err != nil {
		return sdk.Live{}, err
	}
	properties["Tags"] = sdk.TagModel(tags)
	return sdk.Live{Properties: properties, Attributes: attributes}, nil
}
