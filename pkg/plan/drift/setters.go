package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// setBy looks for another managed resource that sets the given property on this resource. It returns the other resource's type, or "" if
// there is none. A custom resource is assumed to set the property if its input mentions both this resource and the property, as the
// parameters of an AwsCustomResource do.
func (s Subject) setBy(name string) string {
	for _, r := range s.Dependents {
		if sets := resourcetype.Of(r.ResourceType).Sets; sets.Target != "" {
			if r.Properties[sets.Target] == s.PhysicalID && slices.Contains(sets.Properties, name) {
				return r.ResourceType
			}
		} else if input := s.inputOf(r); strings.Contains(input, `"`+name+`":`) || strings.Contains(input, `\"`+name+`\":`) {
			return r.ResourceType
		}
	}
	return ""
}

// mayBeAddedBy guesses who set a property that exists in AWS, but is in neither the template nor the values recorded after the deploy. It
// returns "AWS", or the CloudFormation type of another resource. It returns "" if only somebody outside of Slipway can have added the
// property. It accepts any plausible guess, because "" makes the property count as drift, and reverting the drift would remove it.
func (s Subject) mayBeAddedBy(name string) string {
	facts := resourcetype.Of(s.ResourceType)
	objectLock := enablesObjectLock(s.Declared()) || enablesObjectLock(s.ObservedProperties)
	if slices.Contains(facts.SetIndirectly, name) || objectLock && slices.Contains(facts.SetByObjectLock, name) {
		return "AWS"
	}
	if slices.Contains(itemLists, name) || s.shape().isTags([]string{name}) {
		// The list items that other resources have added were filtered out earlier. The remaining items therefore came from outside of
		// Slipway.
		return ""
	}
	service := s.ResourceType[:strings.LastIndex(s.ResourceType, ":")+1]
	for _, r := range s.Dependents {
		sibling := strings.HasPrefix(r.ResourceType, service) && !facts.AllSettersListed
		if resourcetype.Of(r.ResourceType).Sets.Target == "" && (sibling || s.inputOf(r) != "") {
			return r.ResourceType
		}
	}
	return ""
}

// enablesObjectLock reports whether the properties of a bucket turn on Object Lock.
func enablesObjectLock(properties map[string]any) bool {
	return text(properties["ObjectLockEnabled"]) == text(true) || properties["ObjectLockConfiguration"] != nil
}

// inputOf returns the properties of the custom resource r as JSON, if they mention the physical ID of the resource that is being checked
// for drift. Otherwise it returns "".
func (s Subject) inputOf(r *state.Resource) string {
	if !isCustom(r) || resourcetype.Of(r.ResourceType).ContentOnly {
		return ""
	}
	input := map[string]any{}
	for name, value := range r.Properties {
		// Skip ServiceToken. It names the custom resource's handler, and not a resource that the handler changes.
		if name != "ServiceToken" {
			input[name] = value
		}
	}
	if all := text(input); s.PhysicalID != "" && strings.Contains(all, s.PhysicalID) {
		return all
	}
	return ""
}

func isCustom(r *state.Resource) bool {
	return resourcetype.IsCustom(r.ResourceType)
}
