package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// egressRules finds the security groups whose egress rules are resources of their own. Creating such a resource revokes the group's default
// rule. The CDK relies on that for allowAllOutbound: false, and writes the group without inline egress rules.
type egressRules struct {
	changes []Change
	rec     *state.Record
	desired func(logicalID string) map[string]any
}

// closing removes the default rule from each side of a transition on which the group is known not to have it.
func (r egressRules) closing(t transition) transition {
	var group *state.Resource
	if r.rec != nil {
		group = r.rec.Resources[t.LogicalID]
	}

	wasClosed := t.before.hasDefaultEgress() && r.deployedFor(group)
	if wasClosed {
		t.before.grants = withoutDefaultEgress(t.before.grants)
	}
	wasClosed = wasClosed || (staysRestricted(group) && !t.MayReplace)

	if t.Action != ActionUpdate { // A new group starts with the default rule, and has another ID.
		group = nil
		wasClosed = false
	}
	if t.after.hasDefaultEgress() && (wasClosed || r.desiredFor(t.LogicalID, group)) {
		t.after.grants = withoutDefaultEgress(t.after.grants)
	}
	return t
}

// staysRestricted reports whether a group has inline egress rules whose removal does not bring the default rule back. The SDK provider
// only revokes them, except for a rule that allows all traffic. CloudFormation's handler is not known to do the same.
func staysRestricted(group *state.Resource) bool {
	if group == nil || writerOf(group) != provider.RouteSDK {
		return false
	}

	rules := jsonvalue.Objects(group.Properties["SecurityGroupEgress"])
	return len(rules) > 0 && !slices.ContainsFunc(rules, func(rule map[string]any) bool {
		return readable(rule["IpProtocol"]) == "-1" && rule["CidrIp"] == "0.0.0.0/0"
	})
}

// deployedFor reports whether the state has a rule for a group.
func (r egressRules) deployedFor(group *state.Resource) bool {
	for _, rule := range r.rec.Resources {
		if rule != nil && isEgressRule(rule.ResourceType) && isGroupID(rule.Properties["GroupId"], group) {
			return true
		}
	}
	return false
}

// desiredFor reports whether the template has a rule for a group. group is nil if the group's ID is not known yet.
func (r egressRules) desiredFor(logicalID string, group *state.Resource) bool {
	isFor := func(ruleID, typ string) bool {
		if !isEgressRule(typ) {
			return false
		}
		target := r.desired(ruleID)["GroupId"]
		refs := intrinsic.HasUnknown(target)
		return isGroupID(target, group) || (len(refs) == 1 && topLevel(refs[0]) == logicalID)
	}

	if slices.ContainsFunc(r.changes, func(c Change) bool { return isFor(c.LogicalID, c.Type) }) {
		return true
	}
	if r.rec != nil {
		for id, rule := range r.rec.Resources {
			if rule != nil && isFor(id, rule.ResourceType) {
				return true
			}
		}
	}
	return false
}

func isEgressRule(typ string) bool {
	return resourcetype.Of(typ).Access.Form == resourcetype.EgressRule
}

// isGroupID reports whether a value is the ID of a deployed group. The physical ID of a group without a VpcId is its name.
func isGroupID(value any, group *state.Resource) bool {
	id, _ := value.(string)
	return group != nil && id != "" && (id == group.PhysicalID || id == group.Attributes["GroupId"])
}

func isDefaultEgress(e accessEntry) bool { return e.defaultEgress }

func (a access) hasDefaultEgress() bool { return slices.ContainsFunc(a.grants, isDefaultEgress) }

func withoutDefaultEgress(grants []accessEntry) []accessEntry {
	return slices.DeleteFunc(slices.Clone(grants), isDefaultEgress)
}
