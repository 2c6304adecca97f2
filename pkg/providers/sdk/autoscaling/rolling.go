package autoscaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// These are the keys under which a rolling update saves its progress with Call.Note. A note is stored only when the provider returns to
// wait for the next poll. The update therefore notes each action, returns once, and only then performs the action. After a crash, another
// process can then terminate the same instances and restore the same group sizes.
const (
	// noteOld stores the IDs of the instances to replace.
	noteOld = "old"
	// noteSizes stores the group's minimum and desired size from before the group was enlarged.
	noteSizes = "sizes"
	// notePrepared is set once the scaling processes are suspended and the group is enlarged.
	notePrepared = "prepared"
	// noteBatch stores the IDs of the instances that are being terminated now.
	noteBatch = "batch"
	// noteWaiting stores when the current batch of instances finished terminating.
	noteWaiting = "waiting"
	// notePausing stores when the replacements for the current batch of instances came up.
	notePausing = "pausing"
)

// rolling holds a rolling update policy and the live Auto Scaling group that it applies to.
type rolling struct {
	resourcepolicy.Rolling
	group *types.AutoScalingGroup
}

// roll performs an AutoScalingRollingUpdate, even with --no-wait. It terminates a batch of instances, waits until the replacement
// instances are up, and then starts the next batch.
func roll(ctx context.Context, c *call) error {
	if c.UpdatePolicy[resourcepolicy.RollingUpdate] == nil {
		return nil
	}
	policy, invalid := resourcepolicy.RollingOf(c.UpdatePolicy)
	c.Spreading(leftByRolling(c, policy))

	g, err := getGroup(ctx, c)
	if err != nil {
		return err
	}
	if err = cmp.Or(invalid, policy.Fits(int(aws.ToInt32(g.MaxSize)))); err != nil {
		return sdk.Invalid(err.Error())
	}
	r := rolling{policy, g}
	if c.Noted(noteOld) == "" {
		return r.begin(ctx, c)
	}
	if c.Stop && c.Noted("failure") == "" {
		c.Stopped(nil)
		return r.restore(ctx, c)
	}

	old, _ := r.oldAndNew(c)
	c.Waiting(fmt.Sprintf("the rolling update has %d of %d instances left to replace", len(old), len(strings.Fields(c.Noted(noteOld)))))
	err = r.advance(ctx, c)
	passes := func(k provider.Kind) bool { return errorKinds.IsKind(err, k) }
	if errors.Is(err, sdk.ErrWait) || passes(provider.KindThrottled) || passes(provider.KindUnavailable) || passes(provider.KindConflict) {
		return err
	}
	return cmp.Or(r.restore(ctx, c), err)
}

func (r rolling) begin(ctx context.Context, c *call) error {
	old := outdated(c, r.group)
	switch {
	case len(old) == 0 && abandoned(c):
		return r.restore(ctx, c)
	case len(old) == 0:
		return nil
	case c.Stop:
		c.Stopped(nil)
		return nil
	}

	c.Note(noteOld, strings.Join(ids(old), " "))
	if desired(r.group) <= r.MinInstancesInService {
		c.Note(noteSizes, fmt.Sprint(aws.ToInt32(r.group.MinSize), desired(r.group)))
	}
	c.Spreading(leftByRolling(c, r.Rolling))
	return sdk.ErrWait
}

// leftByRolling says what a rolling update leaves if it is cut off.
func leftByRolling(c *call, policy resourcepolicy.Rolling) string {
	leaves := "instances of two versions"
	if c.Noted(noteSizes) != "" {
		leaves += ", a raised MinSize and DesiredCapacity"
	}
	if len(policy.SuspendProcesses) > 0 {
		leaves += ", and the suspended scaling processes " + strings.Join(policy.SuspendProcesses, ", ")
	}
	return leaves
}

// counts reports whether an instance counts toward the group's capacity.
func counts(i types.Instance) bool {
	return i.LifecycleState == types.LifecycleStateInService || strings.HasPrefix(string(i.LifecycleState), "Pending")
}

func (r rolling) prepare(ctx context.Context, c *call) error {
	if len(r.SuspendProcesses) > 0 {
		if _, err := c.Client.SuspendProcesses(ctx, &autoscaling.SuspendProcessesInput{AutoScalingGroupName: &c.PhysicalID, ScalingProcesses: r.SuspendProcesses}); err != nil {
			return err
		}
	}
	if c.Noted(noteSizes) != "" {
		size := min(r.MinInstancesInService+r.MaxBatchSize, int(aws.ToInt32(r.group.MaxSize)))
		if err := update(ctx, c, map[string]any{"MinSize": size, "DesiredCapacity": size}); err != nil {
			return err
		}
	}
	c.Note(notePrepared, "yes")
	return sdk.ErrWait
}

// restore returns the group to its original size and resumes the suspended scaling processes. If the update ends early, old instances
// remain, and Auto Scaling would terminate those first when it scales in. So restore itself terminates the surplus new instances, unhealthy
// ones first.
func (r rolling) restore(ctx context.Context, c *call) error {
	var least, size int
	if _, none := fmt.Sscan(c.Noted(noteSizes), &least, &size); none == nil {
		if err := update(ctx, c, map[string]any{"MinSize": least}); err != nil {
			return err
		}
		if old, fresh := r.oldAndNew(c); len(old) > 0 {
			slices.SortStableFunc(fresh, r.unhealthyFirst(ctx, c, fresh))
			surplus := min(desired(r.group), capacity(old)+capacity(fresh)) - size // The last batch may have no replacements yet.
			if err := terminate(ctx, c, fresh[:max(min(len(fresh), surplus), 0)], true); err != nil {
				return err
			}
		}
		if err := update(ctx, c, map[string]any{"DesiredCapacity": size}); err != nil {
			return err
		}
	}
	if len(r.SuspendProcesses) == 0 {
		return nil
	}
	return sdk.Err(c.Client.ResumeProcesses(ctx, &autoscaling.ResumeProcessesInput{AutoScalingGroupName: &c.PhysicalID, ScalingProcesses: r.SuspendProcesses}))
}

// unhealthyFirst returns a comparison that sorts unhealthy instances first. If their health can't be read, it keeps their order.
func (r rolling) unhealthyFirst(ctx context.Context, c *call, instances []types.Instance) func(a, b types.Instance) int {
	up, _ := r.up(ctx, c, instances)
	rank := map[string]int{}
	for _, id := range ids(up) {
		rank[id] = 1
	}
	return func(a, b types.Instance) int { return rank[*a.InstanceId] - rank[*b.InstanceId] }
}

// split separates the instances whose IDs are in list from the other instances.
func split(instances []types.Instance, list []string) (named, others []types.Instance) {
	in := collections.Set(list)
	return filter(instances, func(i types.Instance) bool { return in[*i.InstanceId] }), filter(instances, func(i types.Instance) bool { return !in[*i.InstanceId] })
}

func (r rolling) oldAndNew(c *call) (old, fresh []types.Instance) {
	return split(filter(r.group.Instances, counts), strings.Fields(c.Noted(noteOld)))
}

func (r rolling) up(ctx context.Context, c *call, instances []types.Instance) ([]types.Instance, error) {
	if !r.WaitOnResourceSignals {
		return inService(instances), nil
	}
	return healthy(ctx, c, r.group, inService(instances))
}

func terminate(ctx context.Context, c *call, instances []types.Instance, shrink bool) error {
	for _, i := range instances {
		in := autoscaling.TerminateInstanceInAutoScalingGroupInput{InstanceId: i.InstanceId, ShouldDecrementDesiredCapacity: &shrink}
		if _, err := c.Client.TerminateInstanceInAutoScalingGroup(ctx, &in); err != nil {
			return err
		}
	}
	return nil
}

// advance takes the next step of the rolling update. It returns nil when no old instance is left.
func (r rolling) advance(ctx context.Context, c *call) error {
	if failure := c.Noted("failure"); failure != "" {
		return sdk.Broken(failure)
	}
	if c.Noted(notePrepared) == "" {
		return r.prepare(ctx, c)
	}
	if batch, _ := split(r.group.Instances, strings.Fields(c.Noted(noteBatch))); len(batch) > 0 {
		return cmp.Or(terminate(ctx, c, filter(batch, counts), false), sdk.ErrWait)
	}
	old, fresh := r.oldAndNew(c)
	up, err := r.up(ctx, c, slices.Concat(old, fresh))
	if err != nil {
		return err
	}
	oldUp, freshUp := split(up, ids(old))
	_, unhealthy := split(old, ids(oldUp))
	if halfRolled(c) { // The instances of the unfinished update are the likeliest to be broken.
		suspect, others := split(oldUp, ids(filter(oldUp, func(i types.Instance) bool { return launchedWith(c, c.Previous, i) })))
		oldUp = append(suspect, others...)
	}
	// An old instance that is not up (in service and, if required, healthy) can always be terminated. The old instances that are up are
	// chosen only as far as MinInstancesInService allows.
	next := append(unhealthy, oldUp[:max(min(len(oldUp), len(up)-r.MinInstancesInService), 0)]...)
	size := desired(r.group)
	have := capacity(old) + capacity(freshUp)
	stuck := len(old) > 0 && len(next) == 0
	hasLaunched := c.Noted(noteBatch) != "" || c.Noted(noteSizes) != ""
	percent := r.MinActiveInstancesPercent
	if r.WaitOnResourceSignals {
		percent = r.MinSuccessfulInstancesPercent
	}
	switch {
	case (have < size || stuck) && c.Since(noteWaiting) <= r.BatchTimeout():
		return sdk.ErrWait
	case have < resourcepolicy.Share(size, percent) || stuck:
		failure := fmt.Sprintf("the rolling update has stopped: %d new instances have come up in time, and %d old ones are left", len(freshUp), len(old))
		c.Note("failure", failure)
		return sdk.Broken(failure, launchFailure(ctx, c))
	case !r.WaitOnResourceSignals && hasLaunched && len(fresh) > 0 && c.Since(notePausing) < r.PauseTime:
		return sdk.ErrWait
	case len(old) == 0:
		return nil
	}
	c.Note(noteBatch, strings.Join(ids(next[:min(len(next), r.MaxBatchSize)]), " "))
	c.Note(noteWaiting, "")
	c.Note(notePausing, "")
	c.Prolong()
	return sdk.ErrWait
}
