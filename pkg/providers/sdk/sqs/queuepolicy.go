package sqs

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func queuePolicy() sdk.Kind[*sqs.Client] {
	return sdk.PolicyOn[*sqs.Client]{
		Type: "AWS::SQS::QueuePolicy", Property: "Queues", What: "queue", FirstOnly: true, Errors: errorKinds,
		Put:    setPolicy,
		Remove: func(ctx context.Context, c *call, queue string) error { return setPolicy(ctx, c, queue, "") },
		Get: func(ctx context.Context, c *call, queue string) (*string, error) {
			out, err := c.Client.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{
				QueueUrl: &queue, AttributeNames: []types.QueueAttributeName{types.QueueAttributeNamePolicy},
			})
			if err != nil {
				return nil, err
			}
			return aws.String(out.Attributes["Policy"]), nil
		},
	}.Kind()
}

func setPolicy(ctx context.Context, c *call, queue, policy string) error {
	_, err := c.Client.SetQueueAttributes(ctx, &sqs.SetQueueAttributesInput{QueueUrl: &queue, Attributes: map[string]string{"Policy": policy}})
	return err
}
