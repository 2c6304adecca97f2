package executor

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Provisioners in different processes end a wave early as those of one do (release.go), through an object: who has let something begin
// writes it, and who is still at work looks for it. Where either fails the wave ends with its slice.

// waveEnd is waves/{n}.end.json.
type waveEnd struct {
	At time.Time `json:"at"`
}

// The pause between two looks is a hundredth of the time that an operation has been at work, and at least leastPause.
const leastPause = 200 * time.Millisecond

// InWave is CarryOut beside the other operations of a wave.
func (w Executor) InWave(ctx context.Context, o Order, input runstore.OperationInput) (runlog.Op, error) {
	all, err := w.Waves.Inputs(ctx, o.RunID, o.Wave)
	if err != nil {
		return runlog.Op{}, err
	}
	if len(all.Awaited) == 0 || len(all.Operations) == 1 {
		return w.CarryOut(ctx, o, input)
	}
	key, grace := runstore.WaveEndKey(o.RunID, o.Wave), moment*time.Duration(len(all.Operations)-1)
	watching, stop := context.WithCancel(ctx)
	defer stop()
	o.released = w.watch(watching, key, grace)
	op, err := w.CarryOut(ctx, o, input)
	if err == nil && over(op) && w.frees(ctx, o.RunID, op.OpID, all.Awaited) {
		_ = runstore.PutOnce(ctx, w.Waves.Objects, key, &waveEnd{At: w.Clock.Now().Add(clock.Wall(w.Clock)(grace))})
	}
	return op, err
}

// over reports whether an operation has ended for good.
func over(op runlog.Op) bool { return op.Status.Ended() && !retry.Due(op) }

// frees reports whether an operation that has ended was the last of a group. It reads each of the others once at most.
func (w Executor) frees(ctx context.Context, runID, opID string, groups [][]string) bool {
	ended := map[string]bool{opID: true}
	open := func(id string) bool {
		if _, known := ended[id]; !known {
			op, err := w.Log.Op(ctx, runID, id)
			ended[id] = err == nil && over(op)
		}
		return !ended[id]
	}
	return slices.ContainsFunc(groups, func(g []string) bool { return slices.Contains(g, opID) && !slices.ContainsFunc(g, open) })
}

// watch returns a channel that is closed when the wave is to end. Another process's clock may be off: it waits for grace at most.
func (w Executor) watch(ctx context.Context, key string, grace time.Duration) <-chan struct{} {
	released, began := make(chan struct{}), w.Clock.Now()
	go func() {
		for w.Clock.Sleep(ctx, max(leastPause, clock.Played(w.Clock, w.Clock.Now().Sub(began))/100)) == nil {
			var end waveEnd
			if runstore.Get(ctx, w.Waves.Objects, key, &end) == nil {
				_ = w.Clock.Sleep(ctx, min(max(clock.Played(w.Clock, end.At.Sub(w.Clock.Now())), 0), grace))
				close(released)
				return
			}
		}
	}()
	return released
}
