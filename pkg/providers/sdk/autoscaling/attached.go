package autoscaling

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// tagList converts tags for the SDK and sets PropagateAtLaunch on each. Only the template's tags can propagate to instances. Slipway's own
// tag, which identifies the operation that created the group, does not.
func tagList(c *call, group string, tags map[string]string) []types.Tag {
	propagated := map[string]bool{}
	given, _ := c.Properties["Tags"].([]any)
	for _, t := range given {
		propagated[sdk.Text(sdk.Dig(t, "Key"))] = !strings.EqualFold(sdk.Text(sdk.Dig(t, "PropagateAtLaunch")), "false")
	}
	return sdk.TagList(tags, func(k, v *string) types.Tag {
		return types.Tag{Key: k, Value: v, PropagateAtLaunch: new(propagated[*k]), ResourceId: &group, ResourceType: new("auto-scaling-group")}
	})
}

func putTags(ctx context.Context, c *call, _ *types.AutoScalingGroup) error {
	want := sdk.TagsOf(c.Properties["Tags"])
	gone := sdk.TagsOf(c.Previous["Tags"])
	for key := range want {
		delete(gone, key)
	}
	if len(gone) > 0 {
		if _, err := c.Client.DeleteTags(ctx, &autoscaling.DeleteTagsInput{Tags: tagList(c, c.PhysicalID, gone)}); err != nil {
			return err
		}
	}
	if len(want) == 0 {
		return nil
	}
	return sdk.Err(c.Client.CreateOrUpdateTags(ctx, &autoscaling.CreateOrUpdateTagsInput{Tags: tagList(c, c.PhysicalID, want)}))
}

func putBalancers(ctx context.Context, c *call, g *types.AutoScalingGroup) (err error) {
	inTens := func(list []string, send func([]string) error) {
		for some := range slices.Chunk(list, 10) {
			if err == nil {
				err = send(some)
			}
		}
	}
	name := &c.PhysicalID
	addGroups, dropGroups := c.Members("TargetGroupARNs", g.TargetGroupARNs)
	addClassic, dropClassic := c.Members("LoadBalancerNames", g.LoadBalancerNames)
	inTens(addGroups, func(some []string) error {
		return sdk.Err(c.Client.AttachLoadBalancerTargetGroups(ctx, &autoscaling.AttachLoadBalancerTargetGroupsInput{AutoScalingGroupName: name, TargetGroupARNs: some}))
	})
	inTens(addClassic, func(some []string) error {
		return sdk.Err(c.Client.AttachLoadBalancers(ctx, &autoscaling.AttachLoadBalancersInput{AutoScalingGroupName: name, LoadBalancerNames: some}))
	})
	inTens(dropGroups, func(some []string) error {
		return sdk.Err(c.Client.DetachLoadBalancerTargetGroups(ctx, &autoscaling.DetachLoadBalancerTargetGroupsInput{AutoScalingGroupName: name, TargetGroupARNs: some}))
	})
	inTens(dropClassic, func(some []string) error {
		return sdk.Err(c.Client.DetachLoadBalancers(ctx, &autoscaling.DetachLoadBalancersInput{AutoScalingGroupName: name, LoadBalancerNames: some}))
	})
	return err
}

func enabledMetrics(g *types.AutoScalingGroup) (names []string) {
	for _, m := range g.EnabledMetrics {
		names = append(names, aws.ToString(m.Metric))
	}
	slices.Sort(names)
	return names
}

// putMetrics enables the template's metrics and disables the others. A MetricsCollection entry without a Metrics list enables all metrics.
func putMetrics(ctx context.Context, c *call, g *types.AutoScalingGroup) error {
	unwanted := enabledMetrics(g)
	collections, _ := c.Properties["MetricsCollection"].([]any)
	for _, collection := range collections {
		in := autoscaling.EnableMetricsCollectionInput{AutoScalingGroupName: &c.PhysicalID}
		if _, err := sdk.Submit(ctx, c.Client.EnableMetricsCollection, &in, sdk.Filled(collection, nil), nil); err != nil {
			return err
		}
		unwanted = sdk.Without(unwanted, in.Metrics)
		if len(in.Metrics) == 0 {
			unwanted = nil
		}
	}
	if len(unwanted) == 0 {
		return nil
	}
	return sdk.Err(c.Client.DisableMetricsCollection(ctx, &autoscaling.DisableMetricsCollectionInput{AutoScalingGroupName: &c.PhysicalID, Metrics: unwanted}))
}

// notificationsByTopic returns the group's notification types by topic ARN.
func notificationsByTopic(ctx context.Context, c *call) (map[string][]string, error) {
	in := autoscaling.DescribeNotificationConfigurationsInput{AutoScalingGroupNames: []string{c.PhysicalID}}
	all, err := awscall.All(ctx, autoscaling.NewDescribeNotificationConfigurationsPaginator(c.Client.Client, &in),
		func(out *autoscaling.DescribeNotificationConfigurationsOutput) []types.NotificationConfiguration {
			return out.NotificationConfigurations
		})
	topics := map[string][]string{}
	for _, n := range all {
		topics[*n.TopicARN] = append(topics[*n.TopicARN], *n.NotificationType)
	}
	return topics, err
}

func putNotifications(ctx context.Context, c *call) error {
	want, _ := c.Properties["NotificationConfigurations"].([]any)
	for _, n := range want {
		in := autoscaling.PutNotificationConfigurationInput{AutoScalingGroupName: &c.PhysicalID}
		if _, err := sdk.Submit(ctx, c.Client.PutNotificationConfiguration, &in, sdk.Filled(n, nil), nil); err != nil {
			return err
		}
	}
	const topics = "NotificationConfigurations/*/TopicARN"
	for _, topic := range sdk.Without(sdk.Texts(sdk.Dig(c.Previous, topics)), sdk.Texts(sdk.Dig(c.Properties, topics))) {
		live, err := notificationsByTopic(ctx, c)
		if err == nil && live[topic] != nil {
			_, err = c.Client.DeleteNotificationConfiguration(ctx, &autoscaling.DeleteNotificationConfigurationInput{AutoScalingGroupName: &c.PhysicalID, TopicARN: &topic})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
