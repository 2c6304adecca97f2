package scheduler

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// nextWave chooses the next wave. A revert that has failed with a conflict has one more attempt, which waits until the rest of the rollback
// has come as far as it can. Until then the revert counts as failed, but the operations that need it are not skipped.
func (s *StackTurn) nextWave(opts plan.Options) plan.Wave {
	states := s.OpStates()
	var assumed map[string]plan.OpState
	for _, id := range s.open {
		if s.Stop == nil && retry.AfterDeletes(s.Ops[id]) {
			if assumed == nil {
				assumed = maps.Clone(states)
			}
			assumed[id] = plan.OpState{Status: plan.StatusFailed}
		}
	}
	for assumed != nil {
		next := s.order.Next(assumed, opts)
		if next.Done {
			break
		}
		blocked := collections.Set(next.Skip)
		held := false
		for _, id := range next.Start {
			if s.waitsForStore(s.byID[id], func(store plan.Operation) bool { return !blocked[store.ID] }) {
				assumed[id] = plan.OpState{Status: plan.StatusSkipped}
				held = true
			}
		}
		if !held {
			next.Skip = nil
			return next
		}
	}
	return s.order.Next(states, opts)
}
