package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recordGroup puts a run's group and app into the working state. A run saves the group before its first operation.
func recordGroup(ws *workingstate.State, req request.Request, file planner.File) error {
	if m := file.Group.Membership; m != nil {
		ws.SetMembership(*m, file.Group.AbsentLogGroups)
	}
	ws.AddLeftovers(file.Group.Leftovers)
	if app := req.Stacks[0].Part.App; app != nil {
		return ws.SetApp(app)
	}
	return nil
}

// leaveGroup removes a destroyed stack from the index of groups.
func (c Closer) leaveGroup(ctx context.Context, h runlog.Header, name string) error {
	if name == "" {
		return nil
	}
	return stackgroup.Index{Objects: c.Objects, States: c.States}.Update(ctx, func(all stackgroup.Groups) error {
		all.Remove(name, h.Stack)
		// The lock is confirmed after the index is read, so that a suspended process can't remove the entry of a later deploy.
		return c.Files.Confirm(ctx)
	})
}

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
