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

// halfway notes how far the updates have come that a run leaves between two attempts: only the last attempt looks for itself. Where the
// service can't be asked the record stays as it is.
func (r StateWriter) halfway(ctx context.Context, h runlog.Header, ops map[string]runlog.Op, l *workingstate.State) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if !runstore.CodeTouched(op) || !retry.Due(op) {
			continue
		}
		in, err := r.Waves.Operation(ctx, h.RunID, op.Wave, id)
		if err != nil {
			return err
		}
		before, err := workingstate.DecodeResource(op.Before)
		if err != nil {
			return err
		}
		if stands := l.Record.Resources[op.LogicalID]; workingstate.SameResource(stands, before) {
			found, err := r.Live.Look(ctx, h.Stack, stands)
			if err != nil || found.Properties == nil {
				continue
			}
			after := *stands
			after.Properties = workingstate.Arrived(stands.Properties, stands.ObservedProperties, in.Recordable(), in.Properties, found.Properties)
			if !reflect.DeepEqual(after.Properties, stands.Properties) {
				l.Record.Resources[op.LogicalID], l.Changed = &after, true
			}
		}
	}
	return nil
}
