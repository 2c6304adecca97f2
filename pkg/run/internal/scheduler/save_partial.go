package scheduler

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// recordPartialUpdates records which properties have already changed for each update whose run ended between two attempts. The executor
// does this only after the last attempt. If the resource can't be read, its entry stays unchanged.
func (w StateWriter) recordPartialUpdates(ctx context.Context, h runlog.Header, ops map[string]runlog.Op, ws *workingstate.State) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if !runstore.MayHaveUpdated(op) || !retry.Due(op) {
			continue
		}
		in, err := w.Waves.Operation(ctx, h.RunID, op.Wave, id)
		if err != nil {
			return err
		}
		before, err := workingstate.DecodeResource(op.Before)
		if err != nil {
			return err
		}
		if current := ws.Record.Resources[op.LogicalID]; workingstate.SameResource(current, before) {
			found, err := w.Live.Probe(ctx, h.Stack, current)
			if err != nil || found.Properties == nil {
				continue
			}
			after := *current
			after.Properties = workingstate.AppliedProperties(current.Properties, current.ObservedProperties, in.Recordable(), in.Properties, found.Properties)
			if !reflect.DeepEqual(after.Properties, current.Properties) {
				ws.Record.Resources[op.LogicalID], ws.Changed = &after, true
			}
		}
	}
	return nil
}
