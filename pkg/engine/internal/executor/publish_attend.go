package executor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// On the user's machine, publishing has no time limit. A build ends when it is silent for too long, and an upload when it makes no
// progress. In the meantime this file renews the operation's lease, and stops the work if the run is cancelled or fenced. It uses real
// time even if the engine's clock is scaled, because builds and uploads are not simulated.

const (
	// renewEvery is the interval between two renewals of a lease. The lease outlasts a renewal that fails.
	renewEvery = publishLease / 3
	// cancelCheckEvery is the interval between two checks for the cancellation of a run. Faster assets cost no request.
	cancelCheckEvery = 2 * time.Second
)

var errCancelled = errors.New("the run was cancelled")

// attend calls work, and attends to the operation until work returns. It returns the operation with its latest version. The error says
// why the context of work was cancelled, and is nil if it was not.
func (e Executor) attend(ctx context.Context, o Invocation, op runlog.Op, work func(context.Context)) (runlog.Op, error) {
	cancelled, leave := e.AtWork.watchCancellation(o.RunID, func(ctx context.Context) bool {
		_, err := e.Waves.Objects.Get(ctx, runstore.CancelKey(o.RunID))
		return err == nil
	})
	defer leave()
	working, stop := context.WithCancel(ctx)
	defer stop()
	returned := make(chan struct{})
	attended := make(chan struct{})
	var reason error
	go func() {
		defer close(attended)
		defer stop()
		renewal := time.NewTicker(renewEvery)
		defer renewal.Stop()
		for reason == nil {
			select {
			case <-returned:
				return
			case <-cancelled:
				reason = errCancelled
			case <-renewal.C:
				op, reason = e.renew(ctx, o, op)
			}
		}
	}()
	func() {
		defer close(returned) // also if work panics
		work(working)
	}()
	<-attended
	return op, reason
}

// renew extends the lease of an operation. It returns an error if this process no longer holds the lease.
func (e Executor) renew(ctx context.Context, o Invocation, op runlog.Op) (runlog.Op, error) {
	renewed := op
	renewed.Lease.Until = e.Clock.Now().Add(publishLease)
	renewed, err := e.Log.PutOp(ctx, o.RunID, o.RunStatus, renewed)
	switch {
	case err == nil:
		return renewed, nil
	case errors.Is(err, runlog.ErrFenced), errors.Is(err, runlog.ErrConflict), !e.Clock.Now().Before(op.Lease.Until):
		return op, fmt.Errorf("renewing the lease: %w", err)
	}
	e.Logger.WarnContext(ctx, "the lease of an asset could not be renewed", "run", o.RunID, "op", op.OpID, "error", err)
	return op, nil
}

// cancellationWatch checks for the cancellation of one run on behalf of all of its assets.
type cancellationWatch struct {
	cancelled chan struct{}
	stop      context.CancelFunc
	users     int
}

// watchCancellation returns a channel that is closed when check has returned true. Concurrent callers for one run share the checks, and
// each must call leave.
func (a *AtWork) watchCancellation(runID string, check func(context.Context) bool) (cancelled <-chan struct{}, leave func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.watches[runID]
	if w == nil {
		ctx, stop := context.WithCancel(context.Background())
		w = &cancellationWatch{cancelled: make(chan struct{}), stop: stop}
		if a.watches == nil {
			a.watches = map[string]*cancellationWatch{}
		}
		a.watches[runID] = w
		go func() {
			for (clock.Real{}).Sleep(ctx, cancelCheckEvery) == nil {
				if check(ctx) {
					close(w.cancelled)
					return
				}
			}
		}()
	}
	w.users++
	return w.cancelled, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if w.users--; w.users == 0 {
			w.stop()
			delete(a.watches, runID)
		}
	}
}
