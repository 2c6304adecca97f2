package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// orderPrunes turns the operations of pruned stacks into destroys. Each waits for the deferred cleanups that don't wait for it, because
// their old resources may still use its exports. operationOf has the operations by the IDs of their stacks.
func orderPrunes(p plan.Plan, stacks []request.Stack, operationOf map[string]string) {
	for _, s := range stacks {
		if !s.Part.Pruned {
			continue
		}
		prune := &p.Operations[slices.IndexFunc(p.Operations, func(op plan.Operation) bool { return op.ID == operationOf[s.ID()] })]
		prune.Action = plan.ActionDestroy
		later := p.WithDependents([]string{prune.ID})
		for _, op := range p.Operations {
			if op.Kind == plan.KindStack && op.Role().Old && !later[op.ID] {
				prune.DependsOn = append(prune.DependsOn, op.ID)
			}
		}
	}
}
