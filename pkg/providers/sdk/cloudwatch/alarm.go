package cloudwatch

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// alarmProperties are all set by PutMetricAlarm, which resets omitted fields to their defaults.
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_PutMetricAlarm.html
var alarmProperties = []string{
	"ActionsEnabled", "AlarmActions", "AlarmDescription", "ComparisonOperator", "DatapointsToAlarm", "Dimensions", "EvaluateLowSampleCountPercentile",
	"EvaluationPeriods", "ExtendedStatistic", "InsufficientDataActions", "MetricName", "Metrics", "Namespace", "OKActions", "Period", "Statistic",
	"Threshold", "ThresholdMetricId", "TreatMissingData", "Unit",
}

const recent = "too new: its defaults are not documented"

// alarm returns the provider for alarms. It checks that the name is unused before a create, because PutMetricAlarm overwrites an existing
// alarm.
func alarm() sdk.Kind[*cloudwatch.Client] {
	return sdk.Kind[*cloudwatch.Client]{
		Type: "AWS::CloudWatch::Alarm", Identity: sdk.ByName, LookFirst: true,
		CreateOnly: []string{"AlarmName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			name := c.Text("AlarmName")
			in := cloudwatch.PutMetricAlarmInput{AlarmName: &name, Tags: sdk.TagList(c.Tags(), tag)}
			return name, putAlarm(ctx, c, &in)
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			a, err := getAlarm(ctx, c, c.Text("AlarmName"))
			if err != nil {
				return sdk.Found{}, err
			}
			tags, err := tagsOf(ctx, c, a.AlarmArn)
			return sdk.Found{ID: aws.ToString(a.AlarmName), Tags: tags}, err
		},
		Facets: []sdk.Facet[*cloudwatch.Client]{
			{
				Properties: alarmProperties, Created: true,
				// Check first that the alarm still exists, because PutMetricAlarm would recreate a deleted alarm without its tags.
				Put: func(ctx context.Context, c *call) error {
					if _, err := getAlarm(ctx, c, c.PhysicalID); err != nil {
						return err
					}
					return putAlarm(ctx, c, &cloudwatch.PutMetricAlarmInput{AlarmName: &c.PhysicalID})
				},
			},
			tags("alarm:"),
		},
		Unhandled: map[string]string{
			"ActionConfiguration": recent, "EvaluationCriteria": recent, "EvaluationInterval": recent, "EvaluationWindow": recent, "WarmUpConfiguration": recent,
		},
		Read: readAlarm,
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteAlarms(ctx, &cloudwatch.DeleteAlarmsInput{AlarmNames: []string{c.PhysicalID}})
			return err
		},
	}
}

func putAlarm(ctx context.Context, c *call, in *cloudwatch.PutMetricAlarmInput) error {
	if err := sdk.Into(c.Properties, in, nil, alarmProperties...); err != nil {
		return err
	}
	_, err := c.Client.PutMetricAlarm(ctx, in)
	return err
}

func getAlarm(ctx context.Context, c *call, name string) (*types.MetricAlarm, error) {
	out, err := c.Client.DescribeAlarms(ctx, &cloudwatch.DescribeAlarmsInput{AlarmNames: []string{name}, AlarmTypes: []types.AlarmType{types.AlarmTypeMetricAlarm}})
	if err != nil {
		return nil, err
	}
	if len(out.MetricAlarms) == 0 {
		return nil, sdk.NotFound("alarm", name)
	}
	return &out.MetricAlarms[0], nil
}

func readAlarm(ctx context.Context, c *call) (sdk.Live, error) {
	a, err := getAlarm(ctx, c, c.PhysicalID)
	if err != nil {
		return sdk.Live{}, err
	}
	tags, err := tagsOf(ctx, c, a.AlarmArn)
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, a, nil)
	properties["Tags"] = sdk.TagModel(tags)
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Arn": aws.ToString(a.AlarmArn)}}, nil
}
