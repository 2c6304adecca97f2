package ec2

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

func flowLog() sdk.Kind[*ec2.Client] {
	sent := strings.Fields("DeliverCrossAccountRole DeliverLogsPermissionArn DestinationOptions LogDestination LogDestinationType LogFormat LogGroupName " +
		"MaxAggregationInterval ResourceType TagFieldSpecifications TrafficType")
	logs := listed("flow log", (*ec2.Client).DescribeFlowLogs,
		func(in *ec2.DescribeFlowLogsInput, ids []string, filters []types.Filter) {
			in.FlowLogIds = ids
			in.Filter = filters
		},
		func(out *ec2.DescribeFlowLogsOutput) []types.FlowLog { return out.FlowLogs },
		func(e types.FlowLog) (string, []types.Tag) { return aws.ToString(e.FlowLogId), e.Tags })
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::FlowLog", Identity: sdk.ByMark, CreateOnly: append([]string{"ResourceId"}, sent...),
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := sdk.Submit(ctx, c.Client.CreateFlowLogs, &ec2.CreateFlowLogsInput{
				ResourceIds: []string{c.Text("ResourceId")}, ClientToken: c.AttemptToken(), TagSpecifications: tagged(c, types.ResourceTypeVpcFlowLog),
			}, c.Given(sent...), nil)
			if err != nil {
				return "", err
			}
			if len(out.FlowLogIds) == 0 {
				return "", cmp.Or(flowLogError(out.Unsuccessful), sdk.Broken("no flow log was created"))
			}
			return out.FlowLogIds[0], nil
		},
		Find: logs.find, Facets: []sdk.Facet[*ec2.Client]{tags()},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			_, properties, err := logs.read(ctx, c, c.PhysicalID)
			return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, err
		},
		Delete: func(ctx context.Context, c *call) error {
			out, err := c.Client.DeleteFlowLogs(ctx, &ec2.DeleteFlowLogsInput{FlowLogIds: []string{c.PhysicalID}})
			if err != nil {
				return err
			}
			return flowLogError(out.Unsuccessful)
		},
	}
}

// flowLogError returns the first error in the Unsuccessful list of a response, or nil.
func flowLogError(items []types.UnsuccessfulItem) error {
	if len(items) == 0 || items[0].Error == nil {
		return nil
	}
	return &smithy.GenericAPIError{Code: aws.ToString(items[0].Error.Code), Message: aws.ToString(items[0].Error.Message)}
}
