package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// grantFirst moves the creation of a policy before the update of the distribution that it names. The policy of a new origin refers to the
// distribution, which exists already, and the edge locations need the policy as soon as they switch. A rollback then switches back before
// it deletes the policy.
func grantFirst(p *plan.Plan) {
	ops := p.Operations
	for user := range ops {
		if !resourcetype.Of(ops[user].Type).GrantsFirst || ops[user].Action != plan.ActionUpdate {
			continue
		}
		for policy := range ops {
			if ops[policy].Action != plan.ActionCreate || !resourcetype.IsAttachedGrant(ops[policy].Type) || !slices.Contains(ops[policy].DependsOn, ops[user].ID) {
				continue
			}
			wasUser := ops[user].DependsOn
			wasPolicy := ops[policy].DependsOn
			rest := slices.DeleteFunc(slices.Concat(wasPolicy, wasUser), func(id string) bool { return id == ops[user].ID })
			ops[user].DependsOn, ops[policy].DependsOn = append(slices.Clone(wasUser), ops[policy].ID), slices.Compact(slices.Sorted(slices.Values(rest)))
			if p.Validate() != nil { // the policy also needs something that comes after the distribution
				ops[user].DependsOn, ops[policy].DependsOn = wasUser, wasPolicy
			}
		}
	}
}
