package scheduler

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Waker ends the Step Functions task that waits with a task token. It returns nil if the task is no longer waiting.
type Waker func(ctx context.Context, token string) error

// Notifier wakes the execution that waits for a stack's run, with SendTaskSuccess. It only saves time: an execution that is not woken
// checks its stacks when its wait ends (see Turn.WaitForStacks).
type Notifier struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Mode    Mode
	Wake    Waker // used only if the mode is distributed
	Logger  *slog.Logger
}

// waitToken is waits/{n}.json, the task token of the wait before decision n. The token is useless without the IAM permission to complete
// the task, and completing it only makes the run check its stacks.
type waitToken struct {
	Token string `json:"token"`
}

// Await stores the task token with which a run waits for its stacks, and then checks whether one of them has already ended. A stack's run
// ends first and then looks for the token, so at least one of the two sees the other.
func (n Notifier) Await(ctx context.Context, runID string, decision int, token string) error {
	var wait Decision
	if err := runstore.Get(ctx, n.Objects, runstore.DecisionKey(runID, decision-1), &wait); err != nil {
		return err
	}
	if err := runstore.PutOnce(ctx, n.Objects, runstore.WaitKey(runID, decision), &waitToken{token}); err != nil {
		return err
	}
	ended, err := parallel.Map(wait.Step.Stacks, func(id string) (*runlog.Header, error) {
		h, err := n.Runs.Header(ctx, id)
		if err != nil || h.Status != runlog.StatusClosed {
			return nil, err
		}
		if running, err := n.Runs.Running(ctx, h); err != nil || running {
			return nil, err
		}
		return &h, nil
	})
	if err != nil {
		return err
	}
	if h := cmp.Or(ended...); h != nil {
		n.Notify(ctx, *h)
	}
	return nil
}

// Notify wakes the parent of a run that has closed and released its lock. It only logs errors.
func (n Notifier) Notify(ctx context.Context, h runlog.Header) {
	if !n.Mode.Distributed || h.Parent == "" || h.Inline {
		return
	}
	var s waitToken
	parent, err := n.Runs.Header(ctx, h.Parent)
	if err == nil {
		err = runstore.Get(ctx, n.Objects, runstore.WaitKey(h.Parent, parent.Decision+1), &s)
	}
	if err == nil {
		err = n.Wake(ctx, s.Token)
	}
	if err != nil && !runstore.IsAbsent(err) {
		n.Logger.WarnContext(ctx, "the run that waits could not be woken", "run", h.Parent, "error", err)
	}
}
