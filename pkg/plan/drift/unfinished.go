package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// WhyUnfinished returns the reason why an unfinished resource can't be called in sync, or "" for any other resource.
//
// Its baseline is from before the unfinished update, so a resource that somebody has changed back by hand has no differences. AWS may
// also return the old values for as long as it is working. The reason therefore names such properties, but they are not drift.
func (s Subject) WhyUnfinished(live map[string]any) string {
	mark := unfinished.Of(s.Resource)
	switch {
	case mark == nil:
		return ""
	case mark.Create:
		return "its create is unfinished"
	}

	differing := s.unsettledOtherThan(s.Declared(), live)
	if len(differing) == 0 {
		return "its update is unfinished"
	}
	return "its update is unfinished, and AWS has another value for " + strings.Join(differing, ", ")
}

// MayBeRepaired reports whether AWS has accepted all values of an unfinished update, so that another live value may be a repair by hand.
func (s Subject) MayBeRepaired() bool {
	mark := unfinished.Of(s.Resource)
	return mark != nil && *mark == provider.Unfinished{} && len(s.UnsettledProperties) > 0
}

// Repaired returns the properties in which an update may overwrite a repair by hand: the live value is neither that of the unfinished
// update nor the desired one.
func (s Subject) Repaired(w Write, live map[string]any) []string {
	if !s.MayBeRepaired() {
		return nil
	}

	notDesired := s.unsettledOtherThan(w.Desired, live)
	return slices.DeleteFunc(s.unsettledOtherThan(s.Declared(), live), func(name string) bool { return !slices.Contains(notDesired, name) })
}

// unsettledOtherThan returns the unsettled properties whose live values are known to differ from the given ones.
func (s Subject) unsettledOtherThan(values, live map[string]any) (differing []string) {
	for _, name := range s.UnsettledProperties {
		comparable := values[name] != nil && live[name] != nil && s.hidden(name) == ""
		if comparable && !s.shape().satisfies([]string{name}, values[name], live[name]) {
			differing = append(differing, name)
		}
	}
	return differing
}

// isShiftingTraffic reports whether a property has the weights of an alias whose change of version is unfinished. CodeDeploy and Lambda set
// those until the new version has all the traffic.
func (s Subject) isShiftingTraffic(name string) bool {
	changesVersion := unfinished.Of(s.Resource) != nil && slices.Contains(s.UnsettledProperties, "FunctionVersion")
	return changesVersion && name == "RoutingConfig" && resourcetype.Of(s.ResourceType).Policies.ShiftsTraffic
}
