package resourcepolicy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The strategies of an instance refresh.
const (
	StrategyRolling    = "Rolling"
	StrategyRootVolume = "ReplaceRootVolume"
)

// Refresh holds the settings of an AutoScalingInstanceRefresh policy, which has EC2 Auto Scaling replace a group's instances.
type Refresh struct {
	Strategy    string
	Preferences RefreshPreferences
}

// RefreshPreferences are the preferences of an instance refresh. A nil or empty field is one that the policy leaves out. Times are in seconds.
type RefreshPreferences struct {
	MinHealthyPercentage, MaxHealthyPercentage  *int32
	InstanceWarmup, CheckpointDelay, BakeTime   *int32
	CheckpointPercentages                       []int32
	SkipMatching                                *bool
	ScaleInProtectedInstances, StandbyInstances string
	AlarmSpecification                          struct{ Alarms []string }
}

// MayRefresh reports whether an UpdatePolicy whose conditions are not resolved yet may start an instance refresh.
func MayRefresh(updatePolicy any) bool {
	return strings.Contains(fmt.Sprint(updatePolicy), InstanceRefresh+":")
}

// RefreshOf reads the AutoScalingInstanceRefresh of an UpdatePolicy. The result is zero if there is none.
func RefreshOf(policy map[string]any) (r Refresh, err error) {
	if policy[InstanceRefresh] == nil {
		return r, nil
	}
	if policy[RollingUpdate] != nil {
		return r, errors.New(InstanceRefresh + " and " + RollingUpdate + " exclude each other")
	}
	var top struct {
		Strategy    string
		Preferences any
	}
	if err := read(policy, InstanceRefresh, &top); err != nil {
		return r, err
	}
	const preferences = InstanceRefresh + ".Preferences"
	if err := read(map[string]any{preferences: top.Preferences}, preferences, &r.Preferences); err != nil {
		return r, err
	}
	r.Strategy = top.Strategy
	return r, r.check()
}

// check rejects what StartInstanceRefresh would reject after the group has been changed.
// https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_RefreshPreferences.html
func (r Refresh) check() error {
	p := r.Preferences
	outside := func(n *int32, least, most int32) bool { return n != nil && (*n < least || *n > most) }
	problem := ""
	switch {
	case r.Strategy != StrategyRolling && r.Strategy != StrategyRootVolume:
		problem = "the Strategy " + StrategyRolling + " or " + StrategyRootVolume
	case outside(p.MinHealthyPercentage, 0, 100):
		problem = "a MinHealthyPercentage from 0 to 100"
	case outside(p.MaxHealthyPercentage, 100, 200):
		problem = "a MaxHealthyPercentage from 100 to 200"
	case p.MinHealthyPercentage != nil && outside(p.MaxHealthyPercentage, 100, *p.MinHealthyPercentage+100):
		problem = "healthy percentages that differ by at most 100"
	case !slices.IsSorted(p.CheckpointPercentages):
		problem = "CheckpointPercentages in ascending order"
	case !slices.Contains([]string{"", "Refresh", "Ignore", "Wait"}, p.ScaleInProtectedInstances):
		problem = "Refresh, Ignore or Wait for ScaleInProtectedInstances"
	case !slices.Contains([]string{"", "Terminate", "Ignore", "Wait"}, p.StandbyInstances):
		problem = "Terminate, Ignore or Wait for StandbyInstances"
	default:
		return nil
	}
	return errors.New(InstanceRefresh + " needs " + problem)
}
