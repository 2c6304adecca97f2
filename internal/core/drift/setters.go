package drift

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// setBy returns the type of a managed resource that sets a property, or "" if there is none. A custom resource counts if its
// properties name both this resource and the property, as the parameters of an AwsCustomResource do.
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

// mayBeAddedBy returns what may have added a property that neither the template nor the baseline has: "AWS" or a resource type. It returns
// "" if only a change outside of Slipway explains it. A revert would remove the property, so any plausible source counts.
func (s Subject) mayBeAddedBy(name string) string {
	facts := resourcetype.Of(s.ResourceType)
	objectLock := text(s.Properties["ObjectLockEnabled"]) == text(true) || s.Properties["ObjectLockConfiguration"] != nil
	if slices.Contains(facts.SetIndirectly, name) || objectLock && slices.Contains(facts.SetByObjectLock, name) {
		return "AWS"
	}
	if slices.Contains(itemLists, name) || s.shape().isTags([]string{name}) {
		return "" // The items of other resources were already left out.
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

// inputOf returns the properties of a custom resource as JSON if they name this resource, and "" otherwise.
func (s Subject) inputOf(r *state.Resource) string {
	if !isCustom(r) || resourcetype.Of(r.ResourceType).ContentOnly {
		return ""
	}
	input := map[string]any{}
	for name, value := range r.Properties {
		if name != "ServiceToken" { // The handler is not a target.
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
