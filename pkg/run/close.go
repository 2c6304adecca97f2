package run

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Close ends a run whose work is done: outputs, state, exports index, journal, terminal event, header, and
// last the lock.
func (e *Engine) Close(ctx context.Context, in PlannerInput) (Ended, error) {
	h, err := e.ownHeader(ctx, in)
	if err != nil {
		return Ended{}, err
	}
	if h.Kind == runlog.KindStack && h.Result == "" {
		ctx = e.states().Of(h.State()).AheadOfWork(ctx)
		ctx = e.states().Of(h.State()).AheadOfEnd(ctx)
	}
	if h.Result == "" {
		if h, err = e.decideResult(ctx, h); err != nil {
			return Ended{}, err
		}
	}
	// The end of the run is written after this, and the lock is still the one that was read when that stands.
	leaving := e.prefetchLock(ctx, h)
	if h, err = e.closeHeader(ctx, h, h.Result); err != nil {
		return Ended{}, err
	}
	return Ended{RunID: h.RunID, Result: string(h.Result)}, e.unlock(leaving, h)
}

// decideResult finishes the files of a run and says in the header, which is not stored yet, how it has ended.
func (e *Engine) decideResult(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if h.Status == runlog.StatusSettling {
		return h, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	concluded := h
	result, err := e.work(h).conclude(ctx, &concluded)
	if err != nil {
		// A twin may have closed the run meanwhile, and given up the lock.
		if now, again := e.runs().Header(ctx, h.RunID); again == nil && now.Result != "" {
			return now, nil
		}
		return h, err
	}
	return e.setResult(ctx, concluded, result)
}
