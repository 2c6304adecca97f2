package diff

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// writerOf returns the route whose rules an update of a resource follows. A CloudFormation stack of its own runs the same handler as Cloud
// Control.
func writerOf(r *state.Resource) provider.Route {
	if ownstack.Of(r) != nil {
		return provider.RouteCloudControl
	}
	return cmp.Or(provider.Route(r.ProvisionedBy), provider.RouteSDK)
}

// keptSettings returns the settings that a change removes from the template, and that are known to keep their values in AWS.
func keptSettings(c Change, route provider.Route, old, desired map[string]any) []provider.RemovedSetting {
	if c.Action != ActionUpdate || c.MayReplace {
		return nil
	}
	if c.ResetByHandler {
		route = provider.RouteCloudControl
	}
	return slices.DeleteFunc(removedSettings(c.Type, route, old, desired), func(s provider.RemovedSetting) bool { return s.Value != nil })
}

// markKept sets PropertyChange.Kept.
func markKept(c *Change, kept []provider.RemovedSetting) {
	for i, pc := range c.Changes {
		if pc.New != nil || pc.Unknown {
			continue
		}

		path := cmp.Or(pc.OldPath, pc.Path)
		if resourcetype.IsAttributeList(c.Type, pc.Property()) && (pc.Item || path == pc.Property()) {
			// Attributes are kept by their keys. All of a removed list's are, so the first one stands for the list.
			key, _ := jsonvalue.At(jsonvalue.Items(pc.Old), []string{"0", "Key"})
			path = pc.Property() + "." + readable(key)
		}
		c.Changes[i].Kept = slices.ContainsFunc(kept, func(s provider.RemovedSetting) bool { return s.Path == path })
	}
}

// markLeftToAWS sets PropertyChange.LeftToAWS for the top-level properties that an update through Cloud Control removes.
func markLeftToAWS(c *Change, route provider.Route, old, desired map[string]any) {
	if c.Action != ActionUpdate || c.MayReplace || route != provider.RouteCloudControl {
		return
	}

	known := removedSettings(c.Type, route, old, desired)
	tags := provider.Request{Type: c.Type}.Schema().TagProperty
	for i, pc := range c.Changes {
		name := pc.Property()
		isRemoved := pc.New == nil && !pc.Unknown && desired[name] == nil && name != tags
		c.Changes[i].LeftToAWS = isRemoved && !slices.ContainsFunc(known, func(s provider.RemovedSetting) bool { return s.Path == name })
	}
}

// withKept returns the desired properties with the top-level ones that are kept.
func withKept(desired map[string]any, kept []provider.RemovedSetting) map[string]any {
	out := collections.Merge(desired)
	for _, s := range kept {
		if !strings.Contains(s.Path, ".") {
			out[s.Path] = s.Old
		}
	}
	return out
}
