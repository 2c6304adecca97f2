package stepfunctions

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

var configurations = []string{"EncryptionConfiguration", "LoggingConfiguration", "TracingConfiguration"}

// stateMachine returns the provider for state machines. The physical ID is the ARN. A create checks the name first, because
// CreateStateMachine also succeeds for an existing state machine with the same definition.
func stateMachine() sdk.Kind[clients] {
	return sdk.Kind[clients]{
		Type: "AWS::StepFunctions::StateMachine", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"StateMachineName", "StateMachineType"},
		Create: func(ctx context.Context, c *call) (string, error) {
			text, err := definition(ctx, c, c.Properties)
			if err != nil {
				return "", err
			}
			in := sfn.CreateStateMachineInput{Definition: &text, Tags: sdk.TagList(c.Tags(), tag)}
			renames := sdk.Renames{"StateMachineName": "Name", "StateMachineType": "Type"}
			if err := sdk.Into(c.Properties, &in, renames, append([]string{"RoleArn", "StateMachineName", "StateMachineType"}, configurations...)...); err != nil {
				return "", err
			}
			out, err := c.Client.CreateStateMachine(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.StateMachineArn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			arn := "arn:" + sdk.Partition(c.Region) + ":states:" + c.Region + ":" + c.Account + ":stateMachine:" + c.Text("StateMachineName")
			out, err := c.Client.DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &arn})
			if err != nil {
				return sdk.Found{}, err
			}
			tags, err := tagsOf(ctx, c, arn)
			return sdk.Found{ID: aws.ToString(out.StateMachineArn), Tags: tags}, err
		},
		Facets: []sdk.Facet[clients]{
			{
				Properties: append(append([]string{"RoleArn"}, definitionProperties...), configurations...), Created: true,
				// The defaults come from https://docs.aws.amazon.com/step-functions/latest/apireference/API_LoggingConfiguration.html and the
				// corresponding pages for encryption and tracing.
				Defaults: map[string]any{
					"EncryptionConfiguration": map[string]any{"Type": "AWS_OWNED_KEY"},
					"LoggingConfiguration":    map[string]any{"Level": "OFF", "IncludeExecutionData": false},
					"TracingConfiguration":    map[string]any{"Enabled": false},
				},
				Put: func(ctx context.Context, c *call) error {
					values := c.Changes(append([]string{"RoleArn"}, configurations...)...)
					if logging := values["LoggingConfiguration"]; logging != nil && sdk.Dig(c.Previous, "LoggingConfiguration/Level") != nil {
						values["LoggingConfiguration"] = sdk.Filled(logging, map[string]any{"Level": "OFF"}) // The service keeps a level that it is not sent.
					}
					in := sfn.UpdateStateMachineInput{StateMachineArn: &c.PhysicalID}
					if slices.ContainsFunc(definitionProperties, c.Changed) || c.Changed("EncryptionConfiguration") {
						text, err := definition(ctx, c, c.Properties)
						if err != nil {
							return err
						}
						in.Definition = &text
					} else {
						values["RoleArn"] = c.Properties["RoleArn"]
					}
					if err := sdk.Into(values, &in, nil); err != nil {
						return err
					}
					return sdk.Err(c.Client.UpdateStateMachine(ctx, &in, spellingOutTracing))
				},
			},
			sdk.TagsBy(clients.TagResource, clients.UntagResource, "ResourceArn", sdk.ID),
		},
		Read:   readStateMachine,
		Delete: sdk.CallByID(clients.DeleteStateMachine, "StateMachineArn"),
		// A state machine is deleted only after its executions have ended.
		Gone: func(ctx context.Context, c *call) (bool, error) {
			_, err := c.Client.DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &c.PhysicalID})
			return false, err
		},
	}
}

func tag(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }

func tagsOf(ctx context.Context, c *call, arn string) (map[string]string, error) {
	out, err := c.Client.ListTagsForResource(ctx, &sfn.ListTagsForResourceInput{ResourceArn: &arn})
	if err != nil {
		return nil, err
	}
	return sdk.TagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil
}

func readStateMachine(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out, sdk.Renames{"StateMachineName": "Name", "StateMachineType": "Type"})
	delete(properties, "Definition")
	readDefinition(c, aws.ToString(out.Definition), properties)
	tags, err := tagsOf(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	properties["Tags"] = sdk.TagModel(tags)
	revision := aws.ToString(out.RevisionId)
	if revision == "" {
		// Step Functions returns no revision ID for the first revision, and refers to that revision as "INITIAL".
		// https://docs.aws.amazon.com/step-functions/latest/apireference/API_PublishStateMachineVersion.html
		revision = "INITIAL"
	}
	return sdk.Live{
		Properties: properties,
		Attributes: map[string]any{"Arn": c.PhysicalID, "Name": aws.ToString(out.Name), "StateMachineRevisionId": revision},
	}, nil
}
