package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// setResourcePolicy gives an operation the fields of its resource's CreationPolicy or UpdatePolicy that the provider supports.
func setResourcePolicy(resolver *intrinsic.Resolver, res *template.Resource, in *runstore.OperationInput) (err error) {
	switch {
	case in.Creates():
		in.CreationPolicy, _, err = planner.ResolveResourcePolicy(resolver, res, "CreationPolicy", res.CreationPolicy, false)
	case in.Operation.Action == plan.ActionUpdate:
		in.UpdatePolicy, _, err = planner.ResolveResourcePolicy(resolver, res, "UpdatePolicy", res.UpdatePolicy, in.OwnStack)
		if err == nil && resourcetype.HasShards(res.Type) {
			policy, _ := resolver.Resolve(res.UpdatePolicy, "UpdatePolicy") // It has just been resolved without an error.
			routeResharding(in, policy)
		}
	}
	return err
}

// routeResharding sends an update that changes a cache's shards under the given policy through a CloudFormation stack of its own.
func routeResharding(in *runstore.OperationInput, policy any) {
	before := runstore.Resource(in.Before)
	if before == nil {
		return
	}

	edit := resourcetype.Edit{Type: in.Operation.Type, Before: before.Properties, After: in.Properties, UpdatePolicy: policy}
	if edit.ReshardsOnline() {
		in.OwnStack = true
		in.UpdatePolicy = map[string]any{resourcetype.OnlineResharding: true}
	}
}

// setRollbackPolicy gives the rollback of an Auto Scaling group the UpdatePolicy of the run's template, so that the instances which the
// update launched are replaced again. A Lambda alias gets no policy, and is switched back immediately. A run without a template
// finds the policy in before, the group's entry.
func (s *StackTurn) setRollbackPolicy(ctx context.Context, in *runstore.OperationInput, before *state.Resource) error {
	if resourcetype.HasShards(in.Operation.Type) && in.Operation.Action == plan.ActionUpdate {
		// Shards that were changed in place are changed back in the same way.
		routeResharding(in, map[string]any{resourcetype.OnlineResharding: true})
		return nil
	}
	if !resourcetype.Of(in.Operation.Type).Policies.LaunchesInstances || in.Operation.Action != plan.ActionUpdate {
		return nil
	}
	if s.tmpl == nil {
		in.UpdatePolicy = unfinished.UpdatePolicy(before)
		return nil
	}

	res := s.tmpl.Resources[in.Operation.LogicalID]
	if res == nil {
		return nil
	}
	resolver, err := s.resolver(ctx)
	if err != nil {
		return err
	}
	return setResourcePolicy(resolver, res, in)
}
