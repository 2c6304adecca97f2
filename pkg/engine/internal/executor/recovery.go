package executor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// recoverySlice is how long one call of Recover polls an operation.
	recoverySlice = 4 * time.Minute
	// longestRecoveryPause bounds how long a recovery that waits takes to notice a cancellation.
	longestRecoveryPause = 30 * time.Second
	// concurrentRecoveries is how many operations Recover executes at once.
	concurrentRecoveries = 20
	// holderCheck is how often the holder of a lease is checked after a forced unlock or a cancellation. It may look alive only until its
	// heartbeat lapses, and a live holder stops by itself.
	holderCheck = 5 * time.Second
)

// Recover finishes the open operations of an interrupted run concurrently, and updates them in ops. If an operation is still leased or
// still in progress, Recover returns how long to wait before the next call. If the run has lost its lock, Recover sends no update and no delete.
func (e Executor) Recover(ctx context.Context, h runlog.Header, ops map[string]runlog.Op) (time.Duration, error) {
	var open []runlog.Op
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		if op := ops[id]; !op.Status.Ended() {
			open = append(open, op)
		}
	}
	stopping := len(open) > 0 && runstore.AnyExists(ctx, e.Waves.Objects, runstore.CancelKeys(h.RunID, h.Root))

	var mu sync.Mutex
	var wait time.Duration
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentRecoveries)
	for _, op := range open {
		if left := e.leaseLeft(ctx, h.RunID, op); left > 0 {
			if h.LockLost || stopping {
				left = min(left, holderCheck)
			}
			mu.Lock()
			wait = max(wait, left)
			mu.Unlock()
			continue
		}
		g.Go(func() error {
			op, err := e.recover(ctx, h, op, stopping)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			ops[op.OpID] = op
			if !op.Status.Ended() {
				wait = max(wait, op.NotBefore.Sub(e.Clock.Now()), time.Second)
			}
			return nil
		})
	}
	err := g.Wait()
	return min(wait, longestRecoveryPause), err
}

// leaseLeft returns how long to wait for a process that may still be executing an operation. If this process holds the lease, AtWork shows
// whether it is in use, and the wait is at most a second.
func (e Executor) leaseLeft(ctx context.Context, runID string, op runlog.Op) time.Duration {
	left := op.Lease.Until.Sub(e.Clock.Now())
	switch {
	case left <= 0:
		return 0
	case op.Lease.Holder != e.Holder:
		if e.HolderAlive(ctx, op.Lease.Holder) {
			return left
		}
	case e.AtWork.On(runID, op.OpID):
		return min(left, time.Second)
	}
	return 0
}

// recover resumes an open operation of an interrupted run with its original input and idempotency token.
func (e Executor) recover(ctx context.Context, h runlog.Header, op runlog.Op, stopping bool) (runlog.Op, error) {
	input, err := e.Waves.Operation(ctx, h.RunID, op.Wave, op.OpID)
	if err != nil {
		return runlog.Op{}, err
	}
	input.Attempt = op.Attempt
	input.Stopping = input.Stopping || stopping

	// The command that waits for this recovery notices its own cancellation only between two calls. beginStop shortens the other slices.
	slice := recoverySlice
	if input.Stopping && input.Nested() {
		slice = stoppingSlice
	}
	return e.Execute(ctx, Invocation{RunID: h.RunID, Wave: op.Wave, Epoch: h.Epoch, RunStatus: runlog.StatusSettling, Slice: slice, lockLost: h.LockLost}, input)
}
