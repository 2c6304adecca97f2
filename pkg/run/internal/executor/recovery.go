package executor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// settleSlice is how long one call of Settle works on an open operation before it answers.
	settleSlice = 4 * time.Minute
	// recoveries is how many operations Settle recovers at a time.
	recoveries = 20
)

// Recover brings every open operation of a dead run to its end, in ops too, several at a time. Where one
// can't be ended yet it returns how long to wait: somebody may still be working on it, or it is slow.
func (w Executor) Recover(ctx context.Context, h runlog.Header, ops map[string]runlog.Op) (time.Duration, error) {
	var open []runlog.Op
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		if op := ops[id]; !op.Status.Ended() {
			open = append(open, op)
		}
	}
	var mu sync.Mutex
	var wait time.Duration
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(recoveries)
	for _, op := range open {
		if left := w.leaseLeft(ctx, h.RunID, op); left > 0 {
			mu.Lock()
			wait = max(wait, left)
			mu.Unlock()
			continue
		}
		g.Go(func() error {
			op, err := w.recover(ctx, h, op)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			ops[op.OpID] = op
			if !op.Status.Ended() {
				wait = max(wait, op.NotBefore.Sub(w.Clock.Now()), time.Second)
			}
			return nil
		})
	}
	err := g.Wait()
	return wait, err
}

// leaseLeft is how long to wait for whoever may still be working on an operation. Of a lease of its own this process
// knows whether somebody is, and looks again soon.
func (w Executor) leaseLeft(ctx context.Context, runID string, op runlog.Op) time.Duration {
	left := op.Lease.Until.Sub(w.Clock.Now())
	switch {
	case left <= 0:
		return 0
	case op.Lease.Holder != w.Holder:
		if w.HolderAlive(ctx, op.Lease.Holder) {
			return left
		}
	case w.AtWork.On(runID, op.OpID):
		return min(left, time.Second)
	}
	return 0
}

// recover carries an open operation of a dead run to its end, under the token it was begun with.
func (w Executor) recover(ctx context.Context, h runlog.Header, op runlog.Op) (runlog.Op, error) {
	input, err := w.Waves.Operation(ctx, h.RunID, op.Wave, op.OpID)
	if err != nil {
		return runlog.Op{}, err
	}
	input.Attempt = op.Attempt
	return w.CarryOut(ctx, Order{RunID: h.RunID, Wave: op.Wave, Epoch: h.Epoch, In: runlog.StatusSettling, Slice: settleSlice}, input)
}
