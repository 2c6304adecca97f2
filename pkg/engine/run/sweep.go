package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// sweepMaxRuns is how many runs one sweep recovers, and sweepTime is how long it keeps starting recoveries. sweepTime and the longest
	// call of Settle together fit into one invocation.
	sweepMaxRuns = 20
	sweepTime    = 5 * time.Minute
	// sweepMaxChecks is how many open runs one sweep of a control plane checks. A check calls DescribeExecution once, or twice if the run is
	// dead. That API allows a burst of 250 calls and then 10 a second, and deploys need it too
	// (https://docs.aws.amazon.com/step-functions/latest/dg/service-quotas.html).
	sweepMaxChecks = 80
	// sweepEvery is the interval between sweeps.
	sweepEvery = 5 * time.Minute
	// unstartedGrace is how long a submitted run may have no execution, because its caller may be about to start one.
	unstartedGrace = 5 * time.Minute
)

// Swept is the result of a sweep.
type Swept struct {
	// Ended are the dead runs that the sweep has closed. Waiting are those that a process may still be working on, which the next sweep
	// continues to recover.
	Ended   []string `json:"ended,omitempty"`
	Waiting []string `json:"waiting,omitempty"`
	// Emptied are the runs whose leftover secrets the sweep has deleted from the vault.
	Emptied []string `json:"emptied,omitempty"`
	// Queued is how many runs wait in the queue.
	Queued int `json:"queued,omitempty"`
}

// Dead lists the runs that are not closed and have no running execution. Deployments come before stack runs, and older runs before newer
// ones. The listing of runs is eventually consistent, so Dead reads each header again. The caller passes the runs to Settle. A run that
// can't be checked is left out and reported in the error.
func (e *Engine) Dead(ctx context.Context) ([]runlog.Header, error) {
	return e.deadAmong(ctx, func(open []runlog.Header) []runlog.Header { return open })
}

// deadAmong is Dead for the open runs that choose returns.
func (e *Engine) deadAmong(ctx context.Context, choose func(open []runlog.Header) []runlog.Header) ([]runlog.Header, error) {
	listed, err := e.Log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, fmt.Errorf("looking for interrupted runs: %w", err)
	}
	var dead []runlog.Header
	var errs []error
	for _, h := range choose(listed) {
		// Check the execution before reading the header. An execution that has ended writes nothing more, so the header is then final.
		running, err := e.runs().Running(ctx, h)
		if err == nil && running && !h.LockLost {
			continue
		}
		if err == nil {
			h, err = e.runs().Header(ctx, h.RunID)
		}
		abandoned := false
		if err == nil {
			abandoned, err = e.isAbandoned(ctx, h)
		}
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("looking at run %s: %w", h.RunID, err))
		case abandoned:
			dead = append(dead, h)
		}
	}
	slices.SortFunc(dead, func(a, b runlog.Header) int {
		if a.Kind != b.Kind {
			if a.Kind == runlog.KindDeployment {
				return -1
			}
			return 1
		}
		return cmp.Or(a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.RunID, b.RunID))
	})
	return dead, errors.Join(errs...)
}

// isAbandoned reports whether a run whose execution was not running needs to be recovered.
func (e *Engine) isAbandoned(ctx context.Context, h runlog.Header) (bool, error) {
	switch {
	case h.Status == runlog.StatusClosed:
		return false, nil
	case h.LockLost:
		return true, nil
	case h.Status != runlog.StatusNew:
		// The run may have started since its execution was checked.
		running, err := e.runs().Running(ctx, h)
		return err == nil && !running, err
	case h.Root != "" && h.Root != h.RunID:
		// This is a stack's run. Its deployment starts it, or closes it when the deployment ends.
		root, err := e.runs().Header(ctx, h.Root)
		if errors.Is(err, runlog.ErrNotFound) {
			return true, nil
		}
		return root.Status == runlog.StatusClosed, err
	case e.Clock.Now().Sub(h.CreatedAt) > unstartedGrace:
		return true, nil
	}
	var req request.Request
	err := runstore.Get(ctx, e.Objects, runstore.RequestKey(h.RunID), &req)
	if runstore.IsAbsent(err) {
		return false, nil
	}
	return err == nil && req.Holder != "" && !e.Executions.HolderAlive(ctx, req.Holder), err
}

// Sweep cleans up what no event has reported, because the events about failed executions are best effort. It recovers dead runs, removes
// the locks and tickets that closed runs have left, and empties leftover vaults. It also checks the uploads of inboxes and prunes the
// queue.
//
// Sweep does a bounded amount of work and is idempotent. It may run concurrently with itself and with any run. If a part fails, Sweep
// continues with the rest and returns all errors.
func (e *Engine) Sweep(ctx context.Context) (Swept, error) {
	var out Swept
	var errs []error
	failed := func(err error) {
		if err != nil {
			e.logger().LogAttrs(ctx, slog.LevelError, "part of the sweep has failed", slog.String("error", err.Error()))
			errs = append(errs, err)
		}
	}
	turn := int(e.Clock.Now().Unix() / int64(sweepEvery.Seconds()))
	dead, err := e.deadAmong(ctx, func(open []runlog.Header) []runlog.Header {
		if e.mode().Distributed {
			open, turn = sweepBatch(open, sweepMaxChecks, turn)
		}
		return open
	})
	failed(err)
	began := e.Clock.Now()
	dead, _ = sweepBatch(dead, sweepMaxRuns, turn)
	for _, h := range dead {
		if ctx.Err() != nil || e.Clock.Now().Sub(began) > sweepTime {
			break
		}
		settled, err := e.Settle(ctx, h.RunID)
		switch {
		case err != nil:
			failed(fmt.Errorf("recovering run %s: %w", h.RunID, err))
		case settled.Settled:
			out.Ended = append(out.Ended, h.RunID)
		default:
			out.Waiting = append(out.Waiting, h.RunID)
		}
	}
	left := lock.Sweeper{States: e.states(), Runs: e.runs(), Clock: e.Clock, Locker: e.locker(), Vault: e.Vault, Unlock: e.unlock}
	failed(left.Locks(ctx))
	out.Emptied, err = left.Vaults(ctx)
	failed(err)
	failed(e.sweepInboxNotices(ctx))
	out.Queued, err = e.pruneQueue(ctx)
	failed(err)
	return out, errors.Join(errs...)
}

// sweepBatch chooses at most size runs. If there are more, each turn starts at a later offset, so that runs which stay open don't starve
// the others. cycle is how often the turns have gone through all runs, and serves as the turn for a choice among the batch.
func sweepBatch(runs []runlog.Header, size, turn int) (batch []runlog.Header, cycle int) {
	if len(runs) <= size {
		return runs, turn
	}
	first := turn * size % len(runs)
	return slices.Concat(runs[first:], runs[:first])[:size], turn * size / len(runs)
}
