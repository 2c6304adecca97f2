package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/model/resourcepolicy"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// waitFor is the run's wait mode, but --no-wait applies to a resource that is unusable early only if nothing depends on it.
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

// waitInRollback waits for a service or a distribution if the rollback deletes something that it has used since its update.
func (s *StackTurn) waitInRollback(planned plan.Operation) provider.WaitMode {
	if resourcetype.Of(planned.Type).ServesOldConfiguration &&
		planner.WorthWaiting(planner.DeletesInUse(s.ledger.Record, planned.LogicalID, s.Current().Operations)) {
		return provider.WaitFull
	}
	return provider.WaitDefault
}

// follow gives an operation the members of its resource's policies that its provider follows.
func follow(resolver *intrinsic.Resolver, res *template.Resource, in *runstore.OperationInput) (err error) {
	switch {
	case in.Creates():
		in.CreationPolicy, _, err = planner.Followed(resolver, res, "CreationPolicy", res.CreationPolicy)
	case in.Operation.Action == plan.ActionUpdate:
		in.UpdatePolicy, _, err = planner.Followed(resolver, res, "UpdatePolicy", res.UpdatePolicy)
	}
	return err
}

// rollBack has the instances that an update has launched replaced again, by the policy of the run's template. An alias goes back at once.
func (s *StackTurn) rollBack(ctx context.Context, in *runstore.OperationInput) error {
	if s.tmpl == nil || in.Operation.Type != resourcepolicy.Group || in.Operation.Action != plan.ActionUpdate {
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
	return follow(resolver, res, in)
}
