package run

import (
	"context"
	"errors"
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Settle ends a run whose execution has died. It fences the run, so that a late process of it is refused;
// outwaits what may still be working; recovers every open operation under its own token; folds; leaves a
// rollback journal; closes the run and frees its lock. It may be repeated, and run beside itself or beside
// the live run: the fence decides who goes on.
func (e *Engine) Settle(ctx context.Context, runID string) (Settled, error) {
	return e.settle(ctx, runID, nil)
}

// settle is Settle with the error that the run's execution has caught, which may be nil.
func (e *Engine) settle(ctx context.Context, runID string, caught *Refusal) (Settled, error) {
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		// An execution whose input was refused: it has made no run, so there is nothing to settle.
		return Settled{RunID: runID, Settled: true}, nil
	}
	if err != nil {
		return Settled{}, err
	}
	if h.AccountPrefix, err = e.accountPrefix(ctx, h); err != nil {
		return Settled{}, err
	}
	if h.Result == "" && h.Status != runlog.StatusSettling {
		h.Cause = e.causeOf(ctx, h, caught)
		if h, err = e.fence(ctx, h); err != nil {
			return Settled{}, err
		}
	}
	if h.Result != "" {
		if h, err = e.closeHeader(ctx, h, h.Result); err != nil {
			return Settled{}, err
		}
		return Settled{RunID: runID, Settled: true}, e.unlock(ctx, h)
	}
	return e.work(h).settle(ctx, h)
}

// accountPrefix returns that field of a run's header. Release 0.2.0 drops it when it fences a dead run, before it refuses the run's
// request, so the request decides.
func (e *Engine) accountPrefix(ctx context.Context, h runlog.Header) (bool, error) {
	if own := e.States.Account; h.AccountPrefix || h.Kind != runlog.KindStack || own == "" || h.Stack.Account == own {
		return h.AccountPrefix, nil
	}
	req, err := e.Request(ctx, h.RunID)
	if runstore.IsAbsent(err) {
		return false, nil // the run only holds the events of a task
	}
	return err == nil && len(req.Stacks) == 1 && req.Stacks[0].AccountPrefix, err
}

// closeRecovered closes a run with its result and frees its lock.
func (e *Engine) closeRecovered(ctx context.Context, h runlog.Header, result runlog.Result) (Settled, error) {
	h, err := e.closeHeader(ctx, h, result)
	if err != nil {
		return Settled{}, err
	}
	return Settled{RunID: h.RunID, Settled: true}, e.unlock(ctx, h)
}

// closeInterrupted closes a settled run.
func (e *Engine) closeInterrupted(ctx context.Context, h runlog.Header) (Settled, error) {
	if h.Failure == nil {
		h.Failure = &runlog.Failure{
			Summary: "the run was interrupted",
			Detail:  h.Interruption() + "; what it had done was saved",
		}
		stop, err := e.Cancellation(ctx, h)
		if err != nil {
			return Settled{}, err
		}
		if stop != nil {
			h.Failure.Summary = stop.Summary()
		}
	}
	return e.closeRecovered(ctx, h, runlog.ResultFailed)
}

// settleRequested settles a run, unless it was another's execution that has died.
func (e *Engine) settleRequested(ctx context.Context, in SettleInput) (Settled, error) {
	if in.Asked == nil || in.Asked.Dead == "" {
		return e.Settle(ctx, in.RunID)
	}
	h, err := e.runs().Header(ctx, in.RunID)
	if errors.Is(err, runlog.ErrNotFound) {
		return Settled{RunID: in.RunID, Settled: true}, nil
	}
	if err != nil {
		return Settled{}, err
	}
	owns, err := e.runs().Owns(ctx, h, in.Asked.Dead)
	if err != nil {
		return Settled{}, err
	}
	if !owns {
		e.logger().LogAttrs(ctx, slog.LevelWarn, "an execution has died that does not carry the run which it names",
			slog.String("run", in.RunID), slog.String("execution", in.Asked.Dead))
		return Settled{RunID: in.RunID, Settled: true}, nil
	}
	return e.settle(ctx, in.RunID, in.Asked.Error)
}
