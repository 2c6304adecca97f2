package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// nestedInReplay finds the nested stacks that a rollback reverts or deletes, so that its plan can show what happens inside them.
func nestedInReplay(replay plan.Replay) (found []nestedStack) {
	for _, op := range replay.Plan.Operations {
		if !resourcetype.IsStack(op.Type) || !op.Role().Reverts() || op.Action == plan.ActionRecord || op.Role().FollowUp {
			continue
		}
		at := slices.IndexFunc(found, func(n nestedStack) bool { return n.logicalID == op.LogicalID })
		if at < 0 {
			at = len(found)
			found = append(found, nestedStack{logicalID: op.LogicalID})
		}
		switch n := &found[at]; op.Action {
		case plan.ActionDelete, plan.ActionForget:
			n.gone = true
			n.retained = op.Action == plan.ActionForget
		default:
			n.reverts = append(n.reverts, nested.DeploymentsUndoneBy(replay, op.ID)...)
		}
	}
	return found
}

// planReverted plans the rollback of a nested stack, as the runs that its parent's rollback starts will carry it out.
func (planner Planner) planReverted(ctx context.Context, req request.Request, child request.Stack, n nestedStack, earlier *resolver.EarlierStacks) (*Stack, diag.Diagnostics, error) {
	req.Options.Orphans = nil // they name resources of the outermost stack
	child.Passed.Deployments = n.reverts
	return planner.planStack(ctx, situationOf(req).below(runlog.CommandRollback), req, child, earlier)
}

// planRevertedAndGone plans a nested stack that one failed deploy has created and a later one has changed. The rollback first reverts
// what the stack's journal lists, and then deletes what is left under the policies that it has restored.
func (planner Planner) planRevertedAndGone(ctx context.Context, req request.Request, child request.Stack, n nestedStack, earlier *resolver.EarlierStacks) (*Stack, diag.Diagnostics, error) {
	reverted, diags, err := planner.planReverted(ctx, req, child, n, earlier)
	if err != nil || diags.HasErrors() {
		return nil, diags, err
	}
	gone, diags, err := planner.planGone(ctx, req, child, n, reverted.file.Replay)
	if err != nil || diags.HasErrors() {
		return nil, diags, err
	}
	gone.View.Changes = append(reverted.View.Changes, gone.View.Changes...)
	gone.View.Broadened = append(reverted.View.Broadened, gone.View.Broadened...)
	gone.View.Access = append(reverted.View.Access, gone.View.Access...)
	for _, inner := range reverted.nested {
		if at := slices.IndexFunc(gone.nested, func(n nestedStack) bool { return n.logicalID == inner.logicalID }); at >= 0 {
			gone.nested[at].reverts = inner.reverts
		} else {
			gone.nested = append(gone.nested, inner)
		}
	}
	return gone, diags, nil
}

// assumeReverted changes a working state to what it will be after a rollback. The caller must not save it.
func assumeReverted(ws *workingstate.State, replay plan.Replay) {
	if ws.Persisted == nil {
		return
	}
	ws.Persisted = workingstate.CopyRecord(ws.Persisted, addrs.StackRef{})
	for id, before := range workingstate.Restored(replay) {
		if before == nil {
			delete(ws.Persisted.Resources, id)
			continue
		}
		ws.Persisted.Resources[id] = before
		ws.Cleanup = slices.DeleteFunc(ws.Cleanup, func(old state.OldHalf) bool { return physical.SameID(old.Resource, before) })
	}
	ws.Record = workingstate.CopyRecord(ws.Persisted, addrs.StackRef{})
}
