package run

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// close ends a run whose work is done. It writes the outputs, the state, the exports index, the rollback journal, the terminal event and
// the header, and releases the lock last. It is idempotent.
func (e *Engine) close(ctx context.Context, h runlog.Header) (_ runlog.Header, err error) {
	if h.Kind == runlog.KindStack && h.Result == "" {
		ctx = e.readsOfClose(h).begin(ctx, h.Status == runlog.StatusOpen)
		ctx = e.states().Of(h.State()).AheadOfWork(ctx)
	}
	if h.Result == "" {
		if h, err = e.decideResult(ctx, h); err != nil {
			return h, err
		}
	}
	// Read the lock now, so that the read overlaps with the writes that close the run.
	unlockCtx := e.prefetchLock(ctx, h)
	if h, err = e.closeHeader(ctx, h, h.Result); err != nil {
		return h, err
	}
	return h, e.unlock(unlockCtx, h)
}

// decideResult writes the last files of a run, and stores its result in the header.
func (e *Engine) decideResult(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if h.Status == runlog.StatusSettling {
		return h, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	concluded := h
	result, err := e.work(h).conclude(ctx, &concluded)
	if err != nil {
		// A duplicate invocation may have closed the run in the meantime, and released the lock.
		if now, again := e.runs().Header(ctx, h.RunID); again == nil && now.Result != "" {
			return now, nil
		}
		return h, err
	}
	return e.setResult(ctx, concluded, result)
}
