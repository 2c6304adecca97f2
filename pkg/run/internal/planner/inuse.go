package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// mayFailLate reports whether an operation can still fail after AWS has accepted it, so that only a full wait shows its result.
func mayFailLate(op plan.Operation, properties map[string]any) bool {
	failsLate := resourcetype.Of(op.Type).FailsLate
	write := resourcetype.Write{Creates: op.Action == plan.ActionCreate, Replaces: op.Action == plan.ActionReplace, Properties: properties}
	return failsLate != nil && failsLate(write)
}

// DeletesInUse returns the deletes among ops that remove something which the deployed resource user needs: the resource itself, its direct
// and indirect dependencies, and the policies and rules that are attached to those.
func DeletesInUse(rec *state.Record, user string, ops []plan.Operation) []plan.Operation {
	used := map[string]bool{}
	for queue := []string{user}; len(queue) > 0; queue = queue[1:] {
		if r := rec.Resources[queue[0]]; r != nil && !used[queue[0]] {
			used[queue[0]] = true
			queue = append(queue, r.Dependencies...)
		}
	}
	var deletes []plan.Operation
	for _, op := range ops {
		r := rec.Resources[op.LogicalID]
		attached := r != nil && resourcetype.IsAttachedGrant(r.ResourceType) && slices.ContainsFunc(r.Dependencies, func(id string) bool { return used[id] })
		if op.Action == plan.ActionDelete && (used[op.LogicalID] || attached) {
			deletes = append(deletes, op)
		}
	}
	return deletes
}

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

// WorthWaiting reports whether the deletes justify waiting for a service or distribution to stabilize. Task definitions alone don't: every
// new image leaves one, and it costs nothing to keep it until the next deploy.
func WorthWaiting(deletes []plan.Operation) bool {
	return slices.ContainsFunc(deletes, func(op plan.Operation) bool { return !resourcetype.Of(op.Type).FreeToKeep })
}
