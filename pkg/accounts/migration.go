package accounts

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

var _ cfn.Connector = macros{}

// CloudFormation returns the CloudFormation client that migrates a stack to or from CloudFormation. The client uses the stack's role. The
// method implements cfn.Connector.
func (m macros) CloudFormation(ctx context.Context, keep func(context.Context, []byte) (string, error)) cfn.Service {
	at := acting.Of(ctx).Stack
	cfg := m.aws.Config(at.Account, at.Region)
	return cfnclient.Client{
		API: cloudformation.NewFromConfig(cfg), S3: s3store.NewClient(cfg, at.Region), Account: at.Account,
		URL: func(ctx context.Context, body []byte) (string, error) {
			key, err := keep(ctx, body)
			if err != nil {
				return "", err
			}
			return m.templates.URL(ctx, key)
		},
	}
}

// Identifiers lists the identifiers of the existing resources of a CloudFormation type. An import uses the list to find a resource by its
// name or by a tag.
func (f facts) Identifiers(ctx context.Context, account, region, typeName string) ([]string, error) {
	cfg := f.aws.Config(account, region)
	if resourcetype.Of(typeName).Identity.IsQueueURL { // List queues with the SQS API, so that no Cloud Control permission is needed.
		urls, err := awscall.All(ctx, sqs.NewListQueuesPaginator(sqs.NewFromConfig(cfg), &sqs.ListQueuesInput{MaxResults: aws.Int32(1000)}),
			func(page *sqs.ListQueuesOutput) []string { return page.QueueUrls })
		return urls, cfnclient.WrapError("sqs:ListQueues", err)
	}
	if resourcetype.IsElasticIP(typeName) { // CloudFormation's ID lacks the allocation, so the migration of every NAT gateway needs this list.
		return addresses(ctx, ec2.NewFromConfig(cfg))
	}
	pages := cloudcontrol.NewListResourcesPaginator(cloudcontrol.NewFromConfig(cfg), &cloudcontrol.ListResourcesInput{TypeName: &typeName})
	ids, err := awscall.All(ctx, pages, func(page *cloudcontrol.ListResourcesOutput) (ids []string) {
		for _, r := range page.ResourceDescriptions {
			ids = append(ids, aws.ToString(r.Identifier))
		}
		return ids
	})
	return ids, cfnclient.WrapError("cloudformation:ListResources of "+typeName, err)
}

// addresses returns the identifiers that Cloud Control has for the Elastic IP addresses.
func addresses(ctx context.Context, client *ec2.Client) (ids []string, err error) {
	out, err := client.DescribeAddresses(ctx, &ec2.DescribeAddressesInput{})
	if err != nil {
		return nil, cfnclient.WrapError("ec2:DescribeAddresses", err)
	}

	for _, a := range out.Addresses {
		ids = append(ids, aws.ToString(a.PublicIp)+"|"+aws.ToString(a.AllocationId))
	}
	return ids, nil
}
