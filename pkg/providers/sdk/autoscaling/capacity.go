package autoscaling

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	ec2provider "github.com/slipway-cdk/slipway/pkg/providers/sdk/ec2"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// launchGracePeriod is how long failed launches are tolerated. Auto Scaling retries them, and a new instance profile takes time to propagate.
const launchGracePeriod = 5 * time.Minute

// groupLevel reports how far an Auto Scaling group has stabilized. It is the provider's Kind.Stable function. By default a deploy waits
// until the instances are launched, because a launch can fail. With --full-wait, it waits until they are in service. With a CreationPolicy,
// it waits until they are healthy.
func groupLevel(ctx context.Context, c *call) (sdk.Level, error) {
	g, err := getGroup(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	signals, err := resourcepolicy.SignalsOf(c.CreationPolicy)
	if err != nil {
		return sdk.NotYet, sdk.Invalid(err.Error())
	}
	if signals.Count > 0 {
		passing, err := healthy(ctx, c, g, inService(g.Instances))
		if err != nil || len(passing) >= min(signals.Count, desired(g)) {
			return sdk.Settled, err
		}
		c.Prolong()
		if c.Since("launched") > signals.HealthTimeout {
			return sdk.NotYet, sdk.Broken(fmt.Sprintf("%d of %d instances are healthy after the time of the CreationPolicy", len(passing), signals.Count), launchFailure(ctx, c))
		}
		c.Waiting(fmt.Sprintf("%d of the %d instances that the CreationPolicy needs are healthy", len(passing), min(signals.Count, desired(g))))
		return sdk.Usable, nil
	}
	grown := c.Changed("MinSize") || c.Changed("DesiredCapacity") || c.Unfinished != nil
	switch {
	case !grown, suspended(g, "Launch"), capacity(inService(g.Instances)) >= desired(g):
		return sdk.Settled, nil
	case capacity(filter(g.Instances, launched)) >= desired(g):
		return sdk.Ready, nil
	case c.Since("launched") > launchGracePeriod:
		if reason := launchFailure(ctx, c); reason != nil {
			return sdk.NotYet, sdk.Broken("the group can't launch its instances", reason)
		}
	}
	return sdk.Usable, nil
}

func filter(instances []types.Instance, keep func(types.Instance) bool) []types.Instance {
	return slices.DeleteFunc(slices.Clone(instances), func(i types.Instance) bool { return !keep(i) })
}

func isHealthyInService(i types.Instance) bool {
	return i.LifecycleState == types.LifecycleStateInService && strings.EqualFold(aws.ToString(i.HealthStatus), "Healthy")
}

// launched reports whether an instance is running, although a lifecycle hook may still keep it out of service.
func launched(i types.Instance) bool {
	return isHealthyInService(i) || strings.HasPrefix(string(i.LifecycleState), "Pending:")
}

func inService(instances []types.Instance) []types.Instance {
	return filter(instances, isHealthyInService)
}

func ids(instances []types.Instance) (all []string) {
	for _, i := range instances {
		all = append(all, *i.InstanceId)
	}
	return all
}

func desired(g *types.AutoScalingGroup) int { return int(aws.ToInt32(g.DesiredCapacity)) }

// capacity returns the total weighted capacity of instances.
func capacity(instances []types.Instance) (sum int) {
	for _, i := range instances {
		weight, _ := strconv.Atoi(aws.ToString(i.WeightedCapacity))
		sum += max(weight, 1)
	}
	return sum
}

func suspended(g *types.AutoScalingGroup, process string) bool {
	return slices.ContainsFunc(g.SuspendedProcesses, func(p types.SuspendedProcess) bool { return aws.ToString(p.ProcessName) == process })
}

// healthy returns the instances that have passed their status checks and the health checks of the group's target groups.
func healthy(ctx context.Context, c *call, g *types.AutoScalingGroup, instances []types.Instance) ([]types.Instance, error) {
	passing, err := ec2provider.PassedChecks(ctx, c.Client.ec2, ids(instances))
	if err != nil {
		return nil, err
	}
	for _, arn := range g.TargetGroupARNs {
		out, err := (*elb.Client).DescribeTargetHealth(c.Client.elb, ctx, &elb.DescribeTargetHealthInput{TargetGroupArn: &arn})
		if err != nil {
			return nil, err
		}
		for _, t := range out.TargetHealthDescriptions {
			// A target is "unused" until a listener forwards to its target group, so that state is accepted.
			if h := t.TargetHealth; h != nil && (h.State == "initial" || strings.HasPrefix(string(h.State), "unhealthy")) {
				delete(passing, aws.ToString(t.Target.Id))
			}
		}
	}
	return filter(instances, func(i types.Instance) bool { return passing[*i.InstanceId] }), nil
}

// launchFailure returns why the group's last activity failed, or nil if it did not fail or can't be read.
func launchFailure(ctx context.Context, c *call) *string {
	out, err := c.Client.DescribeScalingActivities(ctx, &autoscaling.DescribeScalingActivitiesInput{AutoScalingGroupName: &c.PhysicalID, MaxRecords: aws.Int32(1)})
	if err != nil || len(out.Activities) == 0 {
		return nil
	}
	if a := out.Activities[0]; a.StatusCode == types.ScalingActivityStatusCodeFailed || a.StatusCode == types.ScalingActivityStatusCodeCancelled {
		return a.StatusMessage
	}
	return nil
}
