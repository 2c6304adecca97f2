package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// targetGroupConflicts returns the deployed listeners and rules that forward to a target group of a changed one, and that may belong to
// another load balancer. Elastic Load Balancing rejects a second one with TargetGroupAssociationLimit.
func (p *Stack) targetGroupConflicts(change diff.Change, holders []holder, plans []*Stack, simulated bool) (conflicts []conflict) {
	property := resourcetype.Of(change.Type).Network.ForwardsBy
	if property == "" || change.Action == diff.ActionDelete || change.Action == diff.ActionNone {
		return nil
	}

	find := balancerFinder{plans: plans, simulated: simulated}
	wanted := find.wanted(p, change.LogicalID)
	balancer := knownText(wanted)
	for _, value := range p.addedTargetGroups(change) {
		for _, h := range holders {
			isItself := h.plan == p && h.logicalID == change.LogicalID && !h.leaves()
			group := sharedTargetGroup(value, h)
			if isItself || group == "" || sameListener(p.wanted[change.LogicalID], h) {
				continue
			}
			held := knownText(find.of(h.Properties))
			if held != "" && held == balancer {
				continue
			}

			known := knownText(value) != "" && held != "" && (balancer != "" || p.namesNew(wanted))
			conflicts = append(conflicts, conflict{
				holder: h, certain: known && h.change.Action != diff.ActionUpdate && !deletedByOthers(plans, p, h, held),
				holds:   func(live map[string]any) bool { return slices.Contains(knownTargetGroups(h.ResourceType, live), group) },
				subject: "the target group " + p.nameOfTargetGroup(group), predicate: "get a second load balancer",
				problem: diag.Diagnostic{
					Path:   "Properties." + property,
					Detail: "AWS allows only one, but " + h.nameIn(p) + " already forwards to it" + h.lifetime(),
					Next:   "Give " + change.LogicalID + " a new target group, with another logical ID and without the name of the old one.",
				},
			})
		}
	}
	return conflicts
}

// addedTargetGroups returns the target groups that a change may attach to a load balancer, except those that the plan creates.
func (p *Stack) addedTargetGroups(change diff.Change) []any {
	var attached []string
	if was := workingstate.Entry(p.current, change.LogicalID); was != nil && change.Action == diff.ActionUpdate {
		attached = knownTargetGroups(was.ResourceType, was.Properties)
	}
	return slices.DeleteFunc(targetGroups(change.Type, p.wanted[change.LogicalID]), func(v any) bool {
		return p.namesNew(v) || slices.Contains(attached, knownText(v))
	})
}

// sharedTargetGroup returns the ARN of the holder's target group that a value names, or "". An unknown value may name that of a holder
// which leaves.
func sharedTargetGroup(value any, h holder) string {
	for _, group := range knownTargetGroups(h.ResourceType, h.Properties) {
		if arn := knownText(value); arn == group || (arn == "" && h.leaves()) {
			return group
		}
	}
	return ""
}

// targetGroups returns the values that name the target groups of a listener or a rule.
func targetGroups(typeName string, properties map[string]any) (groups []any) {
	property := resourcetype.Of(typeName).Network.ForwardsBy
	jsonvalue.Walk(properties[property], []string{property}, func(path []string, leaf any) {
		if path[len(path)-1] == "TargetGroupArn" {
			groups = append(groups, leaf)
		}
	})
	return groups
}

func knownTargetGroups(typeName string, properties map[string]any) (arns []string) {
	for _, value := range targetGroups(typeName, properties) {
		if arn := knownText(value); arn != "" {
			arns = append(arns, arn)
		}
	}
	return arns
}

// sameListener reports whether a rule with the given properties belongs to the holder, or to the same listener as the holder.
func sameListener(rule map[string]any, h holder) bool {
	listener, _ := rule["ListenerArn"].(string)
	return listener != "" && (listener == h.PhysicalID || listener == h.Properties["ListenerArn"])
}

// deletedByOthers reports whether another stack than p deletes a holder's listener or load balancer, which takes the holder with it.
func deletedByOthers(plans []*Stack, p *Stack, h holder, balancer string) bool {
	listener := knownText(h.Properties["ListenerArn"])
	return slices.ContainsFunc(plans, func(other *Stack) bool {
		leaving := other.leavingByPhysicalID()
		return other != p && (leaving[balancer].Action != "" || (listener != "" && leaving[listener].Action != ""))
	})
}

// nameOfTargetGroup returns the logical ID of a target group, or its ARN if it is not in the stack.
func (p *Stack) nameOfTargetGroup(arn string) string {
	if id, r := p.withPhysicalID(arn); r != nil {
		return id
	}
	return arn
}

// withPhysicalID returns the entry of the state that has a physical ID, or nil. A custom resource may have the ID of what it changes.
func (p *Stack) withPhysicalID(physicalID string) (string, *state.Resource) {
	if p.current == nil {
		return "", nil
	}
	for _, id := range slices.Sorted(maps.Keys(p.current.Resources)) {
		if r := p.current.Resources[id]; r != nil && r.PhysicalID == physicalID && !resourcetype.IsBuiltIn(r.ResourceType) {
			return id, r
		}
	}
	return "", nil
}

// balancerFinder finds the load balancer of a listener or a rule.
type balancerFinder struct {
	plans []*Stack
	// simulated is true in the sandbox, where the ARN of a listener does not contain that of its load balancer.
	simulated bool
}

// wanted returns the value that names the load balancer of a resource after the deploy. It may be unknown or nil.
func (f balancerFinder) wanted(p *Stack, logicalID string) any {
	properties := p.wanted[logicalID]
	if listener := p.awaitedID(properties["ListenerArn"]); listener != "" {
		return p.wanted[listener]["LoadBalancerArn"]
	}
	return f.of(properties)
}

// of returns the value that names the load balancer of a listener, or of a rule whose listener exists. It may be unknown or nil.
func (f balancerFinder) of(properties map[string]any) any {
	listener := knownText(properties["ListenerArn"])
	if listener == "" {
		return properties["LoadBalancerArn"]
	}
	for _, p := range f.plans {
		if _, r := p.withPhysicalID(listener); r != nil {
			return r.Properties["LoadBalancerArn"]
		}
	}

	// A listener's ARN ends in listener/TYPE/NAME/BALANCER-ID/ID, and that of its load balancer in loadbalancer/TYPE/NAME/BALANCER-ID.
	prefix, path, _ := strings.Cut(listener, ":listener/")
	parts := strings.Split(path, "/")
	if f.simulated || len(parts) != 4 {
		return nil
	}
	return prefix + ":loadbalancer/" + strings.Join(parts[:3], "/")
}
