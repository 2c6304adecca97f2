package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// grants are the lists that give access and are empty unless somebody fills them: a first item is drift, too.
var grants = map[string][]string{
	"AWS::EC2::SecurityGroup": {"SecurityGroupIngress"},
	"AWS::IAM::Role":          {"ManagedPolicyArns", "Policies"},
}

// itemLists are the lists whose items can be resources of their own, and are added and removed one by one.
var itemLists = []string{"Groups", "ManagedPolicyArns", "Policies", "SecurityGroupEgress", "SecurityGroupIngress", "Subscription"}

// attaching are the types that are items in a list of another resource, with the properties that name it.
var attaching = map[string][]string{
	"AWS::EC2::SecurityGroupEgress":  {"GroupId"},
	"AWS::EC2::SecurityGroupIngress": {"GroupId"},
	"AWS::IAM::GroupPolicy":          {"GroupName"},
	"AWS::IAM::ManagedPolicy":        {"Groups", "Roles", "Users"},
	"AWS::IAM::Policy":               {"Groups", "Roles", "Users"},
	"AWS::IAM::RolePolicy":           {"RoleName"},
	"AWS::IAM::UserPolicy":           {"UserName"},
	"AWS::IAM::UserToGroupAddition":  {"Users"},
	"AWS::SNS::Subscription":         {"TopicArn"},
}

// AttachedTo lists the physical IDs of the resources that r is an item of, or sets a property of. They can be in any stack.
func AttachedTo(r *state.Resource) (ids []string) {
	names := attaching[r.ResourceType]
	if known, ok := setters[r.ResourceType]; ok {
		names = []string{known.target}
	}
	for _, name := range names {
		list, _ := r.Properties[name].([]any)
		for _, holder := range append(slices.Clip(list), r.Properties[name]) {
			if id, ok := holder.(string); ok {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// MayBeAttached reports whether a resource of another stack can explain the live value of a property.
func MayBeAttached(property string) bool {
	for _, known := range setters {
		if slices.Contains(known.sets, property) {
			return true
		}
	}
	return slices.Contains(itemLists, property)
}

// Own is a live model without the items that are resources themselves.
func (s Subject) Own(live map[string]any) map[string]any {
	out := maps.Clone(live)
	for name, v := range live {
		out[name], _ = s.attached(name, v)
	}
	return out
}

// attached divides the value of a property into the resource's own and the items that are resources themselves: a policy of a role, a
// rule of a security group, a subscription of a topic.
func (s Subject) attached(name string, v any) (own any, others []any) {
	list, ok := v.([]any)
	if !ok || len(s.Dependents) == 0 {
		return v, nil
	}
	sent, _ := s.Properties[name].([]any)
	return slices.DeleteFunc(slices.Clone(list), func(item any) bool {
		theirs := slices.ContainsFunc(s.Dependents, func(r *state.Resource) bool { return standsFor(item, r) }) &&
			!slices.ContainsFunc(sent, func(declared any) bool { return covers(declared, item) })
		if theirs {
			others = append(others, item)
		}
		return theirs
	}), others
}

// standsFor reports whether a list item is the work of a resource. The item is then the resource's ID, the group that it adds users to,
// a managed policy that a custom resource names, or an object with nothing but properties of the resource.
func standsFor(item any, r *state.Resource) bool {
	members, ok := item.(map[string]any)
	if !ok {
		id, _ := item.(string)
		return item == r.PhysicalID || r.ResourceType == "AWS::IAM::UserToGroupAddition" && item == r.Properties["GroupName"] ||
			isCustom(r) && strings.Contains(id, ":policy/") && strings.Contains(text(r.Properties), id)
	}
	shared := 0
	for name, member := range members {
		switch {
		case name == "PolicyDocument" && r.Properties[name] != nil, text(member) == text(r.Properties[name]): // its document is that resource's drift
			shared++
		case member != "" && !strings.HasSuffix(name, "OwnerId"):
			return false
		}
	}
	return shared > 1
}
