package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// sweepMost is how many runs one sweep settles, sweepTime how long after its begin it starts on another one: with
	// the time that one call of Settle may take it stays within an invocation.
	sweepMost = 20
	sweepTime = 5 * time.Minute
	// sweepEvery is how often the sweep comes round.
	sweepEvery = 5 * time.Minute
	// unstartedGrace is how long a requested run may be without an execution: its caller is about to start that.
	unstartedGrace = 5 * time.Minute
)

// Swept is what a sweep has done.
type Swept struct {
	// Ended are the runs that were not closed, nor carried on by anybody, and are closed now. The next sweep goes on with
	// those in Waiting: somebody may still be at work on them.
	Ended   []string `json:"ended,omitempty"`
	Waiting []string `json:"waiting,omitempty"`
	// Emptied are the runs whose vault had been left full.
	Emptied []string `json:"emptied,omitempty"`
	// Queued is how many runs wait in the queue.
	Queued int `json:"queued,omitempty"`
}

// Dead lists the runs that are not closed and that nobody carries on, deployments before the runs of their stacks, then
// the oldest first. The list that it starts from may lag; each run is looked at again as it stands. Whoever asks
// settles them: Settle decides again, so nothing happens to one that has come back to life. A run that could not be
// looked at is left out and part of the error.
func (e *Engine) Dead(ctx context.Context) ([]runlog.Header, error) {
	listed, err := e.Log.ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, fmt.Errorf("looking for interrupted runs: %w", err)
	}
	var dead []runlog.Header
	var errs []error
	for _, h := range listed {
		// Whether it runs is asked first: an execution that has ended has written all it will write before.
		running, err := e.runs().Running(ctx, h)
		if err == nil && running {
			continue
		}
		if err == nil {
			h, err = e.runs().Header(ctx, h.RunID)
		}
		abandoned := false
		if err == nil {
			abandoned, err = e.abandonedRuns(ctx, h)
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

// abandonedRuns decides about a run whose execution does not run.
func (e *Engine) abandonedRuns(ctx context.Context, h runlog.Header) (bool, error) {
	switch {
	case h.Status == runlog.StatusClosed:
		return false, nil
	case h.Status != runlog.StatusNew:
		// It may have begun after its execution was asked for.
		running, err := e.runs().Running(ctx, h)
		return err == nil && !running, err
	case h.Root != "" && h.Root != h.RunID:
		// The run of a stack: its deployment starts it, or closes it at its own end.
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

// Sweep finds what nobody has told of, because the notices of dead executions are best effort, and settles it: runs that
// are not closed and that nobody carries on, locks and places in a line that closed runs have left, vaults that were not emptied. It is
// bounded, may be repeated, and may run beside itself and beside every run. What fails is part of the error, and does
// not keep it from the rest.
func (e *Engine) Sweep(ctx context.Context) (Swept, error) {
	var out Swept
	var errs []error
	failed := func(err error) {
		if err != nil {
			e.logger().LogAttrs(ctx, slog.LevelError, "part of the sweep has failed", slog.String("error", err.Error()))
			errs = append(errs, err)
		}
	}
	dead, err := e.Dead(ctx)
	failed(err)
	began := e.Clock.Now()
	for _, h := range turnOf(dead, began) {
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
	left := lock.Sweeper{States: e.states(), Runs: e.runs(), Clock: e.Clock, Desk: e.locker(), Vault: e.Vault, Unlock: e.unlock}
	failed(left.Locks(ctx))
	out.Emptied, err = left.Vaults(ctx)
	failed(err)
	failed(e.sweepInboxNotices(ctx))
	out.Queued, err = e.pruneQueue(ctx)
	failed(err)
	return out, errors.Join(errs...)
}

// turnOf chooses the runs of one sweep. Where there are more than it can settle every sweep begins further on, so that
// runs that can't be settled do not keep the others from their turn.
func turnOf(dead []runlog.Header, now time.Time) []runlog.Header {
	if len(dead) <= sweepMost {
		return dead
	}
	first := int(now.Unix()/int64(sweepEvery.Seconds())*sweepMost) % len(dead)
	return slices.Concat(dead[first:], dead[:first])[:sweepMost]
}
