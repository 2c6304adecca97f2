package executor

import (
	"context"
	"encoding/json"

	"github.com/slipway-cdk/slipway/internal/core/drift"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// readBeforeUpdate reads a resource before its update. drifted has the properties that differ from its baseline. After the update, they
// would be indistinguishable from the properties that AWS changes as a side effect. former has the values that a rollback restores.
//
// Both are nil if the read is unnecessary or fails. The update then still runs, and moves the baseline only for the properties that it
// writes.
func readBeforeUpdate(ctx context.Context, p provider.Provider, req provider.Request, before *state.Resource, desired map[string]any) (drifted []string, former json.RawMessage) {
	if before == nil || before.ObservedProperties == nil || !drift.MayHaveSideEffects(before, desired) {
		return nil, nil
	}
	live, err := p.Read(ctx, req)
	if err != nil {
		return nil, nil
	}
	return drift.Changed(req.Registered, before, live.Properties), formerValues(req, live)
}

// recordBaseline sets the drift baseline of a resource that was just created or updated.
func recordBaseline(after, before *state.Resource, input runstore.OperationInput, op runlog.Op, p provider.Progress) {
	if before != nil && input.Operation.Action == plan.ActionUpdate {
		drift.AfterUpdate(input.Schema, before, after, op.Drifted, p.Unread)
	} else {
		drift.AfterCreate(after, p.Unread)
	}
	if input.Wait == provider.WaitNone {
		// AWS may still be filling in properties, so one that is missing now is not known to be unset.
		after.SetBaseline(after.ObservedProperties, false, nil)
	}
}
