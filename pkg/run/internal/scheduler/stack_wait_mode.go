package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// waitFor returns the wait mode of an operation, which is normally that of the run. For a type that is unusable until it has stabilized,
// --no-wait applies only if nothing depends on the resource or reads its attributes.
func (s *StackTurn) waitFor(planned plan.Operation) provider.WaitMode {
	mode := s.Request.Options.Wait
	if planned.Await {
		return provider.WaitFull
	}
	if mode != provider.WaitNone || !resourcetype.Of(planned.Type).UnusableEarly {
		return mode
	}
	if s.dependedOn == nil {
		s.dependedOn = map[string]bool{}
		for _, on := range s.File.Dependencies {
			for _, id := range on {
				s.dependedOn[id] = true
			}
		}
	}
	if s.dependedOn[planned.LogicalID] || len(s.File.Attributes[planned.LogicalID]) > 0 {
		return provider.WaitDefault
	}
	return mode
}

// waitInRollback returns the wait mode of a rollback operation. It waits fully for a resource such as a service or a distribution if the
// rollback deletes something that the resource has used since its update.
func (s *StackTurn) waitInRollback(planned plan.Operation) provider.WaitMode {
	if resourcetype.Of(planned.Type).ServesOldConfiguration &&
		planner.WorthWaiting(planner.DeletesInUse(s.working.Record, planned.LogicalID, s.Current().Operations)) {
		return provider.WaitFull
	}
	return provider.WaitDefault
}

// setResourcePolicy gives an operation the fields of its resource's CreationPolicy or UpdatePolicy that the provider supports.
func setResourcePolicy(resolver *intrinsic.Resolver, res *template.Resource, in *runstore.OperationInput) (err error) {
	switch {
	case in.Creates():
		in.CreationPolicy, _, err = planner.ResolveResourcePolicy(resolver, res, "CreationPolicy", res.CreationPolicy, false)
	case in.Operation.Action == plan.ActionUpdate:
		in.UpdatePolicy, _, err = planner.ResolveResourcePolicy(resolver, res, "UpdatePolicy", res.UpdatePolicy, in.OwnStack)
	}
	return err
}

// setRollbackPolicy gives the rollback of an Auto Scaling group the UpdatePolicy of the run's template, so that the instances which the
// update launched are replaced again. A Lambda alias gets no policy, and is switched back immediately.
func (s *StackTurn) setRollbackPolicy(ctx context.Context, in *runstore.OperationInput) error {
	if s.tmpl == nil || !resourcetype.Of(in.Operation.Type).Policies.LaunchesInstances || in.Operation.Action != plan.ActionUpdate {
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
