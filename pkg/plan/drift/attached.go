package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// itemLists are the list properties whose items can also be declared as separate resources. Their items are added and removed
// individually.
var itemLists = []string{"Groups", "ManagedPolicyArns", "Policies", "SecurityGroupEgress", "SecurityGroupIngress", "Subscription"}

// AttachedTo returns the physical IDs of the other resources that r modifies. For example, an AWS::IAM::Policy modifies a role by adding to
// the role's list of policies. r may also set a property of the other resource. The other resources can be in any stack.
func AttachedTo(r *state.Resource) (ids []string) {
	facts := resourcetype.Of(r.ResourceType)
	names := facts.AttachesTo
	if facts.Sets.Target != "" {
		names = []string{facts.Sets.Target}
	}
	for _, name := range names {
		list, _ := r.Properties[name].([]any)
		for _, target := range append(slices.Clip(list), r.Properties[name]) {
			if id, ok := target.(string); ok {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// MayBeAttached reports whether the live value of a property could have been set by a resource in another stack.
func MayBeAttached(property string) bool {
	for facts := range resourcetype.All() {
		if slices.Contains(facts.Sets.Properties, property) {
			return true
		}
	}
	return slices.Contains(itemLists, property)
}

// WithoutAttachments returns a resource's live properties without the list items that are managed as separate resources, such as a security
// group's standalone rules.
func (s Subject) WithoutAttachments(live map[string]any) map[string]any {
	out := maps.Clone(live)
	for name, v := range live {
		out[name], _ = s.attached(name, v)
	}
	return out
}

// attached splits the value of a property into the resource's own part and the items that are managed as separate resources. Examples of
// such items are a role's policy, a security group's rule and a topic's subscription.
func (s Subject) attached(name string, v any) (own any, others []any) {
	list, ok := v.([]any)
	if !ok || len(s.Dependents) == 0 {
		return v, nil
	}
	sent, _ := s.Declared()[name].([]any)
	return slices.DeleteFunc(slices.Clone(list), func(item any) bool {
		theirs := slices.ContainsFunc(s.Dependents, func(r *state.Resource) bool { return createdBy(item, r) }) &&
			!slices.ContainsFunc(sent, func(declared any) bool { return covers(declared, item) })
		if theirs {
			others = append(others, item)
		}
		return theirs
	}), others
}

// createdBy reports whether resource r added the given item to another resource's list property. That is assumed if the item is:
//   - r's physical ID
//   - a group to which r adds users
//   - an object whose fields are all properties of r
//   - a managed policy ARN that appears in r's properties, if r is a custom resource
func createdBy(item any, r *state.Resource) bool {
	fields, ok := item.(map[string]any)
	if !ok {
		id, _ := item.(string)
		listedAs := resourcetype.Of(r.ResourceType).ListedAs
		return item == r.PhysicalID || listedAs != "" && item == r.Properties[listedAs] ||
			isCustom(r) && strings.Contains(id, ":policy/") && strings.Contains(text(r.Properties), id)
	}
	shared := 0
	for name, field := range fields {
		switch {
		// The policy documents need not be equal. If the document has changed, that is reported as drift of the policy resource r.
		case name == "PolicyDocument" && r.Properties[name] != nil, text(field) == text(r.Properties[name]):
			shared++
		case field != "" && !strings.HasSuffix(name, "OwnerId"):
			return false
		}
	}
	return shared > 1
}
