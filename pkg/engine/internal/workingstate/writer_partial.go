package workingstate

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recordPartialUpdates records which properties have already changed for each update whose run ended between two attempts. The executor
// does this only after the last attempt. The properties of an update with an unknown outcome are marked as unsettled.
func (w Writer) recordPartialUpdates(ctx context.Context, h runlog.Header, ops map[string]runlog.Op, ws *State) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		unknown := runstore.NotRepeated(op) && op.Action == plan.ActionUpdate
		betweenAttempts := (runstore.MayHaveUpdated(op) || op.Unfinished) && retry.Due(op)
		if !unknown && !betweenAttempts {
			continue
		}
		in, err := w.Waves.Operation(ctx, h.RunID, op.Wave, id)
		if err != nil {
			return err
		}
		before := runstore.Resource(op.Before)
		attempted := runstore.Resource(op.After)

		switch current := ws.Record.Resources[op.LogicalID]; {
		case !physical.SameID(current, before):
		case unknown:
			ws.Unsettle(op, in.Recordable(), attempted)
		case op.Unfinished:
			ws.Record.Resources[op.LogicalID] = attempted
			ws.Changed = true
		default:
			found, err := w.Live.Read(ctx, h.Stack, current, provider.Request{})
			if err == nil && found.Properties == nil {
				continue
			}
			if after := AfterFailedUpdate(current, in.Recordable(), in.Properties, found.Properties, err); after != nil {
				ws.Record.Resources[op.LogicalID] = after
				ws.Changed = true
			}
		}
	}
	return nil
}
