package autoscaling

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

var settings = append(strings.Fields(`AvailabilityZoneDistribution AvailabilityZones CapacityRebalance Cooldown DefaultInstanceWarmup DeletionProtection
	DesiredCapacity DesiredCapacityType HealthCheckGracePeriod HealthCheckType InstanceMaintenancePolicy MaxInstanceLifetime MaxSize MinSize
	NewInstancesProtectedFromScaleIn ServiceLinkedRoleARN TerminationPolicies`), resourcepolicy.Launching()...)

// defaults has the values to send for properties that are removed from the template. The value -1 clears a setting.
// https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_UpdateAutoScalingGroup.html
var defaults = map[string]any{
	"AvailabilityZoneDistribution": map[string]any{"CapacityDistributionStrategy": "balanced-best-effort"},
	"InstanceMaintenancePolicy":    map[string]any{"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1},

	"CapacityRebalance": false, "Cooldown": 300, "DefaultInstanceWarmup": -1, "DeletionProtection": "none", "DesiredCapacityType": "units",
	"HealthCheckGracePeriod": 0, "HealthCheckType": "EC2", "MaxInstanceLifetime": 0, "NewInstancesProtectedFromScaleIn": false, "PlacementGroup": "",
	"TerminationPolicies": []any{"Default"},
}

var renames = sdk.Renames{"Cooldown": "DefaultCooldown"}

func group() sdk.Kind[*client] {
	return sdk.Kind[*client]{
		Type: "AWS::AutoScaling::AutoScalingGroup", Identity: sdk.ByName, CreateOnly: []string{"AutoScalingGroupName"}, Deadline: 3 * time.Hour,
		Unhandled: sdk.Because(map[string]string{
			"legacy": "InstanceId NotificationConfiguration", "reserved": "Context", "lifecycle hooks": "InstanceLifecyclePolicy LifecycleHookSpecificationList",
			"zones by id, zonal shift": "AvailabilityZoneIds AvailabilityZoneImpairmentPolicy SkipZonalShiftValidation",
			"reserved capacity":        "CapacityReservationSpecification", "VPC Lattice": "TrafficSources",
		}),
		Create: func(ctx context.Context, c *call) (string, error) {
			name := c.Text("AutoScalingGroupName")
			in := autoscaling.CreateAutoScalingGroupInput{AutoScalingGroupName: &name, Tags: tagList(c, name, c.Tags())}
			values := c.Given(append([]string{"LoadBalancerNames", "TargetGroupARNs"}, settings...)...)
			return name, sdk.Err(sdk.Submit(ctx, c.Client.CreateAutoScalingGroup, &in, subnetsJoined(values), renames))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.FoundAt(ctx, c, c.Text("AutoScalingGroupName"), readGroup)
		},
		Stable: groupLevel,
		Facets: []facet{
			// Tags and load balancers are updated before the settings that launch instances.
			{Properties: []string{"Tags"}, Created: true, Put: withGroup(putTags)},
			{Properties: []string{"LoadBalancerNames", "TargetGroupARNs"}, Created: true, Put: withGroup(putBalancers)},
			{Properties: []string{"MetricsCollection"}, Put: withGroup(putMetrics)},
			{Properties: []string{"NotificationConfigurations"}, Put: putNotifications},
			{Properties: settings, Created: true, Defaults: defaults, Put: withGroup(putSettings)},
			{Properties: resourcepolicy.Launching(), Created: true, Put: roll, Due: replacesInstances},
			{Properties: resourcepolicy.Launching(), Created: true, Put: refresh, Due: replacesInstances},
		},
		Read: readGroup, Delete: withGroup(deleteGroup), Gone: sdk.UntilNotFound(getGroup),
	}
}

func subnetsJoined(values map[string]any) map[string]any {
	return sdk.Rewrite(values, "VPCZoneIdentifier", func(v any) any { return strings.Join(sdk.Texts(v), ",") })
}

func getGroup(ctx context.Context, c *call) (*types.AutoScalingGroup, error) {
	out, err := c.Client.DescribeAutoScalingGroups(ctx, &autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.AutoScalingGroups, "Auto Scaling group", c.PhysicalID)
}

// withGroup returns a step that reads the Auto Scaling group from AWS and passes it to the given function.
func withGroup(step func(context.Context, *call, *types.AutoScalingGroup) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		g, err := getGroup(ctx, c)
		if err != nil {
			return err
		}
		if err = step(ctx, c, g); sdk.Says(err, "AutoScalingGroup name not found") {
			return sdk.NotFound("Auto Scaling group", c.PhysicalID)
		}
		return err
	}
}

// putSettings sends only the changed settings, to avoid overwriting a group size set by a scaling policy or a schedule.
func putSettings(ctx context.Context, c *call, _ *types.AutoScalingGroup) error {
	if err := cancelAbandonedRefresh(ctx, c); err != nil {
		return err
	}
	if changesLaunch(c) {
		c.Note(noteRelaunch, "yes")
	}

	values := c.Changes(settings...)
	if c.Previous["ServiceLinkedRoleARN"] != nil && !c.Has("ServiceLinkedRoleARN") {
		values["ServiceLinkedRoleARN"] = "arn:" + sdk.Partition(c.Region) + ":iam::" + c.Account + ":role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling"
	}
	return update(ctx, c, subnetsJoined(values))
}

func update(ctx context.Context, c *call, values map[string]any) error {
	return sdk.Err(sdk.Submit(ctx, c.Client.UpdateAutoScalingGroup, &autoscaling.UpdateAutoScalingGroupInput{AutoScalingGroupName: &c.PhysicalID}, values, renames))
}

// deleteGroup scales the group to zero first, so that connections drain and lifecycle hooks run. ForceDelete then removes the instances
// that are protected from scale-in. ForceDelete is not used if the group prevents forced deletion or retains instances.
func deleteGroup(ctx context.Context, c *call, g *types.AutoScalingGroup) error {
	leaving := slices.ContainsFunc(g.Instances, func(i types.Instance) bool {
		return !aws.ToBool(i.ProtectedFromScaleIn) && i.LifecycleState != types.LifecycleStateStandby && !strings.HasSuffix(string(i.LifecycleState), ":Retained")
	})
	switch {
	case strings.HasPrefix(aws.ToString(g.Status), "Delete"):
		return nil
	case g.DeletionProtection == types.DeletionProtectionPreventAllDeletion:
		return &provider.Error{Kind: provider.KindProtected, Code: "DeletionProtection", Message: "the group is protected: turn DeletionProtection off, then repeat the command"}
	case leaving && aws.ToInt32(g.MaxSize) > 0:
		return cmp.Or(update(ctx, c, map[string]any{"MinSize": 0, "MaxSize": 0, "DesiredCapacity": 0}), sdk.ErrWait)
	case leaving && !suspended(g, "Terminate"):
		return sdk.ErrWait
	}
	retains := sdk.Dig(sdk.Tree(g.InstanceLifecyclePolicy), "RetentionTriggers/TerminateHookAbandon") == "retain"
	force := !retains && g.DeletionProtection != types.DeletionProtectionPreventForceDeletion
	return sdk.Err(c.Client.DeleteAutoScalingGroup(ctx, &autoscaling.DeleteAutoScalingGroupInput{AutoScalingGroupName: &c.PhysicalID, ForceDelete: &force}))
}

func readGroup(ctx context.Context, c *call) (sdk.Live, error) {
	g, err := getGroup(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	more := map[string]any{"VPCZoneIdentifier": strings.Fields(strings.ReplaceAll(aws.ToString(g.VPCZoneIdentifier), ",", " "))}
	for name, n := range map[string]*int32{"MinSize": g.MinSize, "MaxSize": g.MaxSize, "DesiredCapacity": g.DesiredCapacity, "DefaultCooldown": g.DefaultCooldown} {
		more[name] = fmt.Sprint(aws.ToInt32(n))
	}
	if !c.Asks("DesiredCapacity") {
		more["DesiredCapacity"] = nil // Omit the capacity, so that a change made by scaling is not reported as drift.
	}
	if len(g.EnabledMetrics) > 0 {
		more["MetricsCollection"] = []any{map[string]any{"Granularity": g.EnabledMetrics[0].Granularity, "Metrics": enabledMetrics(g)}}
	}
	if c.Asks("NotificationConfigurations") {
		topics, err := notificationsByTopic(ctx, c)
		if err != nil {
			return sdk.Live{}, err
		}
		var list []any
		for _, topic := range slices.Sorted(maps.Keys(topics)) {
			list = append(list, map[string]any{"TopicARN": topic, "NotificationTypes": topics[topic]})
		}
		more["NotificationConfigurations"] = list
	}
	return sdk.View{
		Renames: renames, Properties: map[string]string{"TrafficSources": "", "AvailabilityZoneIds": ""}, Attributes: map[string]string{"AutoScalingGroupARN": "AutoScalingGroupARN"},
	}.Of(c.Type, g, more), nil
}
