package sns

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func topicPolicy() sdk.Kind[*sns.Client] {
	return sdk.PolicyOn[*sns.Client]{
		Type: "AWS::SNS::TopicPolicy", Property: "Topics", What: "topic", Errors: errorKinds,
		Put: putPolicy,
		// A topic always has a policy, so a removal restores the default one.
		Remove: func(ctx context.Context, c *call, arn string) error {
			policy, err := sdk.Document(defaultPolicy(arn))
			if err != nil {
				return err
			}
			return putPolicy(ctx, c, arn, policy)
		},
		Get: func(ctx context.Context, c *call, arn string) (*string, error) {
			out, err := c.Client.GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &arn})
			if err != nil {
				return nil, err
			}
			text := out.Attributes["Policy"]
			// A policy that began as a copy of the default one may have kept its ID.
			if hasDefaultID(text) && !hasDefaultID(c.Known("PolicyDocument")) {
				return nil, nil
			}
			return &text, nil
		},
	}.Kind()
}

func putPolicy(ctx context.Context, c *call, arn, policy string) error {
	_, err := c.Client.SetTopicAttributes(ctx, &sns.SetTopicAttributesInput{TopicArn: &arn, AttributeName: aws.String("Policy"), AttributeValue: &policy})
	return err
}

// defaultPolicyID is the ID of the policy that the service gives a new topic.
const defaultPolicyID = "__default_policy_ID"

// hasDefaultID reports whether a policy, which is an object or its JSON, has the ID of the default policy.
func hasDefaultID(document any) bool {
	policy, _ := sdk.Parsed(document).(map[string]any)
	return policy["Id"] == defaultPolicyID
}

// defaultPolicy returns the policy of a new topic. CloudFormation restores it when a topic policy is deleted.
// https://docs.aws.amazon.com/sns/latest/dg/sns-access-policy-use-cases.html
func defaultPolicy(arn string) map[string]any {
	return map[string]any{
		"Version": "2008-10-17", "Id": defaultPolicyID,
		"Statement": []any{map[string]any{
			"Sid": "__default_statement_ID", "Effect": "Allow", "Principal": map[string]any{"AWS": "*"},
			"Action": []any{
				"SNS:GetTopicAttributes", "SNS:SetTopicAttributes", "SNS:AddPermission", "SNS:RemovePermission",
				"SNS:DeleteTopic", "SNS:Subscribe", "SNS:ListSubscriptionsByTopic", "SNS:Publish",
			},
			"Resource":  arn,
			"Condition": map[string]any{"StringEquals": map[string]any{"AWS:SourceOwner": part(arn, 4)}},
		}},
	}
}
