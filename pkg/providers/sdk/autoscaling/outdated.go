package autoscaling

import (
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// This file decides which instances a rolling update or an instance refresh has to replace.

// noteRelaunch is set once the update sends other launch settings.
const noteRelaunch = "relaunch"

const mixedTemplate = "MixedInstancesPolicy/LaunchTemplate/LaunchTemplateSpecification"

// halfRolled reports whether the group's last rolling update or refresh has not completed.
func halfRolled(c *call) bool { return c.Unfinished != nil && c.Unfinished.Spreading }

// abandoned reports whether a forced unlock has cut that off, so that the refresh may still run, or the processes may be suspended.
func abandoned(c *call) bool { return halfRolled(c) && c.Unfinished.Partial }

// changes is c.Changed, except that the previous value of an unfinished group may be the live one, with the fields that AWS adds.
func changes(c *call, name string) bool {
	if c.Unfinished != nil && c.Has(name) && sdk.Covers(c.Type, name, c.Previous[name], c.Properties[name]) {
		return false
	}
	return c.Changed(name)
}

func changesLaunch(c *call) bool {
	return slices.ContainsFunc(resourcepolicy.Launching(), func(name string) bool { return changes(c, name) })
}

// replacesInstances reports whether an operation follows the group's UpdatePolicy. A later poll may see no change, if the engine
// reads the previous values from the live group.
func replacesInstances(c *call) bool {
	return !c.Creating() && (changesLaunch(c) || halfRolled(c) || c.Noted(noteRelaunch) != "")
}

// outdated returns the instances that are not known to match the template. In a rollback, the instances that match are those that the
// failed update did not replace.
func outdated(c *call, g *types.AutoScalingGroup) []types.Instance {
	// If the launch template is the same, the change is elsewhere in the mixed instances policy.
	sameTemplate := sdk.Text(sdk.Dig(c.Previous, mixedTemplate)) == sdk.Text(templateOf(c.Properties))
	all := invisible(c, g) || (sameTemplate && changesLaunch(c))
	return filter(g.Instances, func(i types.Instance) bool { return counts(i) && (all || !launchedWith(c, c.Properties, i)) })
}

// invisible reports whether the instances don't show the change that is to be spread. That must be assumed of an unfinished change
// if every instance seems to have it.
func invisible(c *call, g *types.AutoScalingGroup) bool {
	if changesLaunch(c) {
		return changes(c, "VPCZoneIdentifier") || changes(c, "PlacementGroup")
	}
	return !slices.ContainsFunc(g.Instances, func(i types.Instance) bool { return counts(i) && !launchedWith(c, c.Properties, i) })
}

func templateOf(properties map[string]any) map[string]any {
	return sdk.Filled(properties["LaunchTemplate"], sdk.Filled(sdk.Dig(properties, mixedTemplate), nil))
}

// launchedWith reports whether an instance has the launch configuration or the launch template of the given properties.
func launchedWith(c *call, properties map[string]any, i types.Instance) bool {
	if name := properties["LaunchConfigurationName"]; name != nil {
		return aws.ToString(i.LaunchConfigurationName) == sdk.Text(name)
	}
	return sdk.Covers(c.Type, "LaunchTemplate", sdk.Tree(i.LaunchTemplate), templateOf(properties))
}
