package recording

import (
	"context"
	"reflect"

	"github.com/slipway-cdk/slipway/pkg/run/internal/ledger"
	"github.com/slipway-cdk/slipway/pkg/run/internal/live"
	"github.com/slipway-cdk/slipway/pkg/run/internal/names"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/wave"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// halfway notes how far the updates have come that a run leaves between two attempts: only the last attempt looks for itself. Where the
// service can't be asked the record stays as it is.
func (r Recorder) halfway(ctx context.Context, h runlog.Header, ops map[string]runlog.Op, l *ledger.Ledger) error {
	for _, id := range names.Sorted(ops) {
		op := ops[id]
		if !wave.Touched(op) || !retry.Due(op) {
			continue
		}
		in, err := r.Waves.Operation(ctx, h.RunID, op.Wave, id)
		if err != nil {
			return err
		}
		before, err := ledger.Decode(op.Before)
		if err != nil {
			return err
		}
		if stands := l.Record.Resources[op.LogicalID]; ledger.Same(stands, before) {
			found, err := r.Live.Look(ctx, h.Stack, stands)
			if err != nil || found.Properties == nil {
				continue
			}
			after := *stands
			after.Properties = live.Arrived(stands.Properties, stands.ObservedProperties, in.Recordable(), in.Properties, found.Properties)
			if !reflect.DeepEqual(after.Properties, stands.Properties) {
				l.Record.Resources[op.LogicalID], l.Changed = &after, true
			}
		}
	}
	return nil
}
