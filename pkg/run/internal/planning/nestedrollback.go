package planning

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/facts"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// nestedInReplay finds the nested stacks that a rollback reverts or deletes, so that its plan can show what happens inside them.
func nestedInReplay(replay plan.Replay) (found []nestedStack) {
	for _, op := range replay.Plan.Operations {
		if op.Type != nested.Type || plan.RoleOf(op.ID) != (plan.Role{Undo: true}) || op.Action == plan.ActionRecord {
			continue
		}
		at := slices.IndexFunc(found, func(n nestedStack) bool { return n.logicalID == op.LogicalID })
		if at < 0 {
			at, found = len(found), append(found, nestedStack{logicalID: op.LogicalID})
		}
		switch n := &found[at]; op.Action {
		case plan.ActionDelete, plan.ActionForget:
			n.gone, n.retained = true, op.Action == plan.ActionForget
		default:
			n.reverts = append(n.reverts, nested.DeploymentUndoneBy(replay, op.ID))
		}
	}
	return found
}

// planReverted plans the rollback of a nested stack, as the runs that its parent's rollback starts will carry it out.
func (planner Planner) planReverted(ctx context.Context, req request.Request, child request.Stack, n nestedStack, earlier *facts.Earlier) (*Stack, diag.Diagnostics, error) {
	req.Options.Orphans = nil // they name resources of the outermost stack
	child.Passed.Deployments = n.reverts
	return planner.Stack(ctx, req, child, runlog.CommandRollback, earlier)
}
