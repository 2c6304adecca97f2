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

// Provisioners in different processes end a wave early through an object in the store (release.go does it within one process). The
// provisioner whose operation unblocks another one writes the object, and the others poll for it. If the write or the read fails, the wave
// ends when its slice does.

// waveEnd is waves/{n}.end.json. It has the time at which the wave should end.
type waveEnd struct {
	At time.Time `json:"at"`
}

// leastPause is the shortest interval between two checks for a waveEnd. The interval grows to a hundredth of the time spent waiting.
const leastPause = 200 * time.Millisecond

// ExecuteInWave is Execute for one of the concurrent operations of a wave. It returns early if another operation ends the wave, and it ends
// the wave if its own operation unblocks one that is waiting.
func (e Executor) ExecuteInWave(ctx context.Context, o Invocation, input runstore.OperationInput) (runlog.Op, error) {
	all, err := e.Waves.Inputs(ctx, o.RunID, o.Wave)
	if err != nil {
		return runlog.Op{}, err
	}
	if len(all.Awaited) == 0 || len(all.Operations) == 1 {
		return e.Execute(ctx, o, input)
	}
	key, grace := runstore.WaveEndKey(o.RunID, o.Wave), gracePerOperation*time.Duration(len(all.Operations)-1)
	watching, stop := context.WithCancel(ctx)
	defer stop()
	o.released = e.watch(watching, key, grace)
	op, err := e.Execute(ctx, o, input)
	if err == nil && isFinal(op) && e.unblocks(ctx, o.RunID, op.OpID, all.Awaited) {
		_ = runstore.PutOnce(ctx, e.Waves.Objects, key, &waveEnd{At: e.Clock.Now().Add(clock.Wall(e.Clock)(grace))})
	}
	return op, err
}

// isFinal reports whether an operation has ended and will not be retried.
func isFinal(op runlog.Op) bool { return op.Status.Ended() && !retry.Due(op) }

// unblocks reports whether an operation was the last of one of the groups to end. It reads each other operation at most once.
func (e Executor) unblocks(ctx context.Context, runID, opID string, groups [][]string) bool {
	ended := map[string]bool{opID: true}
	open := func(id string) bool {
		if _, known := ended[id]; !known {
			op, err := e.Log.Op(ctx, runID, id)
			ended[id] = err == nil && isFinal(op)
		}
		return !ended[id]
	}
	return slices.ContainsFunc(groups, func(g []string) bool { return slices.Contains(g, opID) && !slices.ContainsFunc(g, open) })
}

// watch returns a channel that is closed when the wave should end. The writer's clock may be wrong, so watch waits at most grace after it
// has found the object.
func (e Executor) watch(ctx context.Context, key string, grace time.Duration) <-chan struct{} {
	released, began := make(chan struct{}), e.Clock.Now()
	go func() {
		for e.Clock.Sleep(ctx, max(leastPause, clock.Played(e.Clock, e.Clock.Now().Sub(began))/100)) == nil {
			var end waveEnd
			if runstore.Get(ctx, e.Waves.Objects, key, &end) == nil {
				_ = e.Clock.Sleep(ctx, min(max(clock.Played(e.Clock, end.At.Sub(e.Clock.Now())), 0), grace))
				close(released)
				return
			}
		}
	}()
	return released
}
