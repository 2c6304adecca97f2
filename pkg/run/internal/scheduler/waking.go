// Package waking has the end of a stack's run wake the run that waits for it, where both are executions of Step Functions. Nothing depends
// on it: who is not woken looks for itself when its wait is over. How long that is, package turn says.
package scheduler

import (
	"context"
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Waker ends the task of a state machine that waits under a token. That it no longer waits is no error.
type Waker func(ctx context.Context, token string) error

// Notifier is between runs and those that wait for them.
type Notifier struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Wake    Waker // nil where nobody waits under a token
	Logger  *slog.Logger
}

// sleeper is waits/{n}.json: the token of the wait before decision n. It is of no use without the permission to answer for it, and an answer only
// has the run look at its stacks.
type sleeper struct {
	Token string `json:"token"`
}

// Await leaves the token of a run's wait for the runs of its stacks. It looks at them afterwards, and they look for it after their end, so
// one of the two sees the other.
func (b Notifier) Await(ctx context.Context, runID string, decision int, token string) error {
	var wait Decision
	if err := runstore.Get(ctx, b.Objects, runstore.DecisionKey(runID, decision-1), &wait); err != nil {
		return err
	}
	if err := runstore.PutOnce(ctx, b.Objects, runstore.WaitKey(runID, decision), &sleeper{token}); err != nil {
		return err
	}
	for _, id := range wait.Step.Stacks {
		h, err := b.Runs.Header(ctx, id)
		running := true
		if err == nil && h.Status == runlog.StatusClosed {
			running, err = b.Runs.Running(ctx, h)
		}
		switch {
		case err != nil:
			return err
		case !running:
			b.Ring(ctx, h)
			return nil
		}
	}
	return nil
}

// Ring wakes who waits for a run that is closed and has freed its lock.
func (b Notifier) Ring(ctx context.Context, h runlog.Header) {
	if b.Wake == nil || h.Parent == "" {
		return
	}
	var s sleeper
	parent, err := b.Runs.Header(ctx, h.Parent)
	if err == nil {
		err = runstore.Get(ctx, b.Objects, runstore.WaitKey(h.Parent, parent.Decision+1), &s)
	}
	if err == nil {
		err = b.Wake(ctx, s.Token)
	}
	if err != nil && !runstore.IsAbsent(err) {
		b.Logger.WarnContext(ctx, "the run that waits could not be woken", "run", h.Parent, "error", err)
	}
}
