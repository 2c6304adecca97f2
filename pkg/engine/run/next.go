package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// next merges the results of the last wave into the state, and decides the next step. It is idempotent: each decision is stored once, and
// a repeated call returns the stored one.
func (e *Engine) next(ctx context.Context, h runlog.Header, in PlannerInput) (step.Step, error) {
	unprefetched := ctx
	ctx = e.readsOfNext(h, in.Decision).begin(ctx, in.Decision == h.Decision+1)
	if h.Kind == runlog.KindStack && h.Status == runlog.StatusOpen && in.Decision == h.Decision+1 {
		files := e.states().Of(h.State())
		prefetch := files.AheadOfWork
		if e.memory().Remembers(in.RunID, h.Decision) {
			prefetch = files.AheadOfMore
		}
		ctx = prefetch(ctx)
		if e.mode().Distributed {
			ctx = ahead.Read(ctx, e.Objects, runstore.PacesKey(h.Stack.Account))
		}
		if e.Limit > 0 {
			ctx = ahead.Read(ctx, e.Objects, e.runQueue().Key())
		}
	}
	var stored scheduler.Decision
	switch err := runstore.Get(ctx, e.Objects, runstore.DecisionKey(in.RunID, in.Decision), &stored); {
	case err == nil:
		return e.repeatDecision(ctx, h, stored)
	case !errors.Is(err, objectstore.ErrNotFound):
		return step.Step{}, err
	}
	switch {
	case h.Result != "":
		return step.Step{RunID: h.RunID, Kind: step.Done, Decision: in.Decision}, nil
	case h.Status == runlog.StatusSettling:
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	case h.Status == runlog.StatusNew:
		return e.open(ctx, h) // open has returned a wait, and now continues
	}

	s, err := e.work(h).next(ctx, h, in)
	if errors.Is(err, state.ErrLockLost) {
		// A duplicate invocation may have taken this step, closed the run and released the lock in the meantime. A recovery raises
		// the epoch, and then the lock is really lost.
		if now, again := e.runs().Header(ctx, h.RunID); again == nil && now.Result != "" && now.Epoch == h.Epoch {
			return e.next(unprefetched, now, in)
		}
	}
	return s, err
}
