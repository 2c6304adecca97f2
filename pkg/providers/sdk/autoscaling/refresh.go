package autoscaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// These are the keys under which an instance refresh saves its progress with Call.Note. StartInstanceRefresh has no idempotency token. So
// the ID of the group's last refresh is stored first, and any later refresh is this operation's own.
const (
	// noteLastRefresh stores the ID of the refresh that had ended before this operation began its own, or "none".
	noteLastRefresh = "last refresh"
	// noteRefresh stores the ID of this operation's refresh.
	noteRefresh = "refresh"
	// noteUnlisted stores when the refresh was first missing from a response.
	noteUnlisted = "refresh unlisted"
)

// refresh performs an AutoScalingInstanceRefresh after the group has got its new settings. It waits for the end even with --no-wait,
// because the deploy must fail if an alarm or an unhealthy instance stops the refresh.
func refresh(ctx context.Context, c *call) error {
	policy, err := resourcepolicy.RefreshOf(c.UpdatePolicy)
	switch {
	case err != nil:
		return sdk.Invalid(err.Error())
	case policy.Strategy == "":
		return nil
	}
	c.Spreading("a running instance refresh")
	c.Prolong() // Checkpoints and the bake time can take days. Auto Scaling fails a refresh that makes no progress for an hour.
	if id := c.Noted(noteRefresh); id != "" {
		return awaitRefresh(ctx, c, id)
	}
	last, err := newestRefresh(ctx, c)
	if err != nil {
		return err
	}
	lastID := cmp.Or(aws.ToString(last.InstanceRefreshId), "none")
	switch before := c.Noted(noteLastRefresh); {
	case c.Stop && (before == "" || before == lastID):
		c.Stopped(nil)
		return nil
	case before == "" && active(last):
		return awaitEarlierRefresh(ctx, c, last)
	case before == "":
		c.Note(noteLastRefresh, lastID)
		return sdk.ErrWait
	case before != lastID:
		c.Note(noteRefresh, lastID)
		return awaitRefresh(ctx, c, lastID)
	}
	return startRefresh(ctx, c, policy)
}

// newestRefresh returns the newest of the group's refreshes, or of those with the given IDs. It is zero if there is none.
func newestRefresh(ctx context.Context, c *call, ids ...string) (types.InstanceRefresh, error) {
	in := autoscaling.DescribeInstanceRefreshesInput{AutoScalingGroupName: &c.PhysicalID, InstanceRefreshIds: ids, MaxRecords: aws.Int32(1)}
	out, err := c.Client.DescribeInstanceRefreshes(ctx, &in)
	if err != nil || len(out.InstanceRefreshes) == 0 {
		return types.InstanceRefresh{}, err
	}
	return out.InstanceRefreshes[0], nil
}

func active(r types.InstanceRefresh) bool {
	switch r.Status {
	case "", types.InstanceRefreshStatusSuccessful, types.InstanceRefreshStatusFailed, types.InstanceRefreshStatusCancelled,
		types.InstanceRefreshStatusRollbackFailed, types.InstanceRefreshStatusRollbackSuccessful:
		return false
	default:
		return true
	}
}

// awaitEarlierRefresh waits for a refresh that this attempt has not started, because a group runs only one at a time. A rollback cancels
// it, since it is most likely that of the failed update. So does the first update after a forced unlock.
func awaitEarlierRefresh(ctx context.Context, c *call, earlier types.InstanceRefresh) error {
	c.Waiting("the earlier instance refresh " + aws.ToString(earlier.InstanceRefreshId) + " has not ended")
	if !c.Undoing && !abandoned(c) {
		return sdk.ErrWait
	}
	return cmp.Or(cancelRefresh(ctx, c, earlier), sdk.ErrWait)
}

// cancelRefresh makes an active refresh replace no further instance. It returns sdk.ErrWait if the role may not do that.
func cancelRefresh(ctx context.Context, c *call, r types.InstanceRefresh) error {
	if r.Status == types.InstanceRefreshStatusCancelling {
		return nil
	}
	_, err := c.Client.CancelInstanceRefresh(ctx, &autoscaling.CancelInstanceRefreshInput{AutoScalingGroupName: &c.PhysicalID})
	switch awscall.Code(err) {
	case "ActiveInstanceRefreshNotFound":
		return nil
	case "AccessDenied":
		c.Waiting(provider.StopDenied("the instance refresh "+aws.ToString(r.InstanceRefreshId), "autoscaling:CancelInstanceRefresh"))
		return sdk.ErrWait
	}
	return err
}

// cancelAbandonedRefresh cancels the refresh that a forced unlock has left, before the group gets other settings. If that refresh has a
// desired configuration, it must end first, because its success would write that configuration to the group.
func cancelAbandonedRefresh(ctx context.Context, c *call) error {
	if !abandoned(c) || c.UpdatePolicy[resourcepolicy.RollingUpdate] != nil {
		return nil
	}
	last, err := newestRefresh(ctx, c)
	if err != nil || !active(last) {
		return errorKinds.Unless(err, provider.KindAccessDenied) // Such a role has started no refresh.
	}

	if err := awaitEarlierRefresh(ctx, c, last); !errors.Is(err, sdk.ErrWait) {
		return err
	}
	if last.DesiredConfiguration != nil {
		return sdk.ErrBusy
	}
	return nil
}

func startRefresh(ctx context.Context, c *call, policy resourcepolicy.Refresh) error {
	g, err := getGroup(ctx, c)
	if err != nil {
		return err
	}
	in := autoscaling.StartInstanceRefreshInput{
		AutoScalingGroupName: &c.PhysicalID, Strategy: types.RefreshStrategy(policy.Strategy), Preferences: preferences(c, policy, g),
	}
	if policy.Strategy == resourcepolicy.StrategyRootVolume { // It takes the new image only from the desired configuration.
		in.DesiredConfiguration = &types.DesiredConfiguration{}
		if err := sdk.Into(c.Properties, in.DesiredConfiguration, nil, "LaunchTemplate", "MixedInstancesPolicy"); err != nil {
			return err
		}
	}
	out, err := c.Client.StartInstanceRefresh(ctx, &in)
	if err != nil {
		return err
	}
	c.Note(noteRefresh, aws.ToString(out.InstanceRefreshId))
	return sdk.ErrWait
}

// preferences returns the policy's preferences with CloudFormation's defaults, which differ from those of the API.
// https://docs.aws.amazon.com/cdk/api/v2/docs/aws-cdk-lib.CfnAutoScalingInstanceRefreshPreferences.html
func preferences(c *call, policy resourcepolicy.Refresh, g *types.AutoScalingGroup) *types.RefreshPreferences {
	p := policy.Preferences
	// Skip matching compares only launch templates and instance types, so it would replace no instance after another change.
	visible := !invisible(c, g) && !c.Has("LaunchConfigurationName")
	out := &types.RefreshPreferences{
		InstanceWarmup: p.InstanceWarmup, SkipMatching: cmp.Or(p.SkipMatching, &visible),
		ScaleInProtectedInstances: types.ScaleInProtectedInstances(p.ScaleInProtectedInstances), StandbyInstances: types.StandbyInstances(p.StandbyInstances),
	}
	out.MinHealthyPercentage, out.MaxHealthyPercentage = healthyPercentages(policy, g.InstanceMaintenancePolicy)
	if c.Undoing {
		// The alarm that has failed the update may still be on, and would stop the rollback too. Nor is there anything to try out in stages.
		return out
	}
	out.BakeTime = p.BakeTime
	if len(p.CheckpointPercentages) > 0 {
		out.CheckpointPercentages = p.CheckpointPercentages
		out.CheckpointDelay = p.CheckpointDelay
	}
	if alarms := p.AlarmSpecification.Alarms; len(alarms) > 0 {
		out.AlarmSpecification = &types.AlarmSpecification{Alarms: alarms}
	}
	return out
}

// healthyPercentages returns the minimum and the maximum. One that the policy leaves out comes from the group's maintenance policy or from
// the strategy, and is kept within 100 of the other, as the API demands.
func healthyPercentages(policy resourcepolicy.Refresh, maintenance *types.InstanceMaintenancePolicy) (least, most *int32) {
	low := int32(100)
	high := int32(110)
	switch {
	case maintenance != nil && aws.ToInt32(maintenance.MaxHealthyPercentage) >= 100:
		low = aws.ToInt32(maintenance.MinHealthyPercentage)
		high = *maintenance.MaxHealthyPercentage
	case policy.Strategy == resourcepolicy.StrategyRootVolume:
		low = 90
		high = 100
	}
	least = policy.Preferences.MinHealthyPercentage
	most = policy.Preferences.MaxHealthyPercentage
	if most == nil {
		most = new(min(high, *cmp.Or(least, &low)+100))
	}
	return cmp.Or(least, new(max(low, *most-100))), most
}

// awaitRefresh returns nil once this operation's refresh has succeeded, or a stopping run has cancelled it.
func awaitRefresh(ctx context.Context, c *call, id string) error {
	r, err := newestRefresh(ctx, c, id)
	switch {
	case err != nil || r.Status == types.InstanceRefreshStatusSuccessful:
		return err
	case r.Status == "" && c.Since(noteUnlisted) > time.Minute:
		return sdk.Broken("Auto Scaling does not list the instance refresh " + id)
	case r.Status == "":
		return sdk.ErrWait
	case c.Stop && (r.Status == types.InstanceRefreshStatusCancelled || r.Status == types.InstanceRefreshStatusRollbackInProgress):
		c.Stopped(nil)
		return nil
	case c.Stop && active(r):
		if err := cancelRefresh(ctx, c, r); err != nil {
			return err
		}
		c.Stopped(nil)
		return nil
	case !active(r):
		return sdk.Broken("the instance refresh "+id+" has ended as "+string(r.Status), r.StatusReason)
	}
	c.Waiting(fmt.Sprintf("the instance refresh is %d%% complete, and has the status %s", aws.ToInt32(r.PercentageComplete), r.Status))
	return sdk.ErrWait
}
