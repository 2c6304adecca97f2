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

// attaching are the types that are items in a list of another resource, with the properties that name it.
var attaching = map[string][]string{
	"AWS::EC2::SecurityGroupEgress":  {"GroupId"},
	"AWS::EC2::SecurityGroupIngress": {"GroupId"},
	"AWS::IAM::GroupPolicy":          {"GroupName"},
	"AWS::IAM::ManagedPolicy":        {"Groups", "Roles", "Users"},
	"AWS::IAM::Policy":               {"Groups", "Roles", "Users"},
	"AWS::IAM::RolePolicy":           {"RoleName"},
	"AWS::IAM::UserPolicy":           {"UserName"},
	"AWS::SNS::Subscription":         {"TopicArn"},
}

// AttachedTo lists the physical IDs of what a resource is an item of, in whichever stack that is.
func AttachedTo(r *state.Resource) (ids []string) {
	for _, name := range attaching[r.ResourceType] {
		list, _ := r.Properties[name].([]any)
		for _, holder := range append(slices.Clip(list), r.Properties[name]) {
			if id, ok := holder.(string); ok {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// MayBeAttached reports whether a difference is in a list that may hold resources of other stacks.
func MayBeAttached(d Difference) bool {
	return slices.Contains([]string{"ManagedPolicyArns", "Policies", "SecurityGroupEgress", "SecurityGroupIngress", "Subscription"}, d.Path)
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
			!slices.ContainsFunc(sent, func(declared any) bool { return text(asFarAs(declared, item)) == text(declared) })
		if theirs {
			others = append(others, item)
		}
		return theirs
	}), others
}

// standsFor reports whether an item is the id of a resource, or has nothing but properties of it.
func standsFor(item any, r *state.Resource) bool {
	members, ok := item.(map[string]any)
	if !ok {
		return item == r.PhysicalID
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
