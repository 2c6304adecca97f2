package run

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// rollbackPatience is how long the plan of a rollback waits for a recovery. A stopping run ends its waits within that time.
const rollbackPatience = time.Minute

// recoverBeforeRollback recovers the run that holds a stack's lock if that run is dead. Only then does the rollback journal list
// everything to revert. While another run works on the stack, the rollback is refused, so that it never wrongly finds nothing to revert.
func (e *Engine) recoverBeforeRollback(ctx context.Context, req request.Request, s request.Stack) (diag.Diagnostics, error) {
	deadline := e.Clock.Now().Add(clock.Wall(e.Clock)(rollbackPatience))
	for {
		refused, wait, err := e.tryRecoveryForRollback(ctx, req, s)
		if err != nil || wait == 0 {
			return refused, err
		}

		stop, err := e.Cancellation(ctx, runlog.Header{RunID: req.RunID, Root: req.RunID})
		if err != nil {
			return nil, err
		}
		if stop != nil {
			return stop.Refusal(s.Name), nil
		}

		pause := time.Duration(wait) * time.Second
		if e.Clock.Now().After(deadline) {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: codes.StackBusy, Summary: "what an interrupted run has begun on stack " + s.Name + " is not recovered yet",
				Detail: "the recovery has to wait for an operation",
			}}.WithNext("Roll back again in ", pause, ". ", diag.Slipway("runs show").On(s.StackRef), " shows the operation."), nil
		}
		if err := e.Clock.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// tryRecoveryForRollback makes one attempt. wait is the number of seconds before the recovery can continue.
func (e *Engine) tryRecoveryForRollback(ctx context.Context, req request.Request, s request.Stack) (refused diag.Diagnostics, wait int, err error) {
	held, err := e.states().Of(s.State()).ReadLock(ctx)
	switch {
	case state.IsNotFound(err) && e.mode().Distributed && !req.ReadOnly:
		wait, _, err = e.recoverUnlocked(ctx, s.StackRef, req.RunID) // The last run may not have noticed a forced unlock yet.
		return nil, wait, err
	case state.IsNotFound(err):
		return nil, 0, nil
	case err != nil:
		return nil, 0, err
	}

	holder, ours := layout.RunOfOwner(held.Owner)
	if ours && holder == req.RunID {
		return nil, 0, nil
	}

	refused = diag.Diagnostics{{
		Severity: diag.Error, Code: codes.StackBusy, Summary: "stack " + s.Name + " can't be rolled back while another run has its lock",
		Detail: "its lock is held by " + held.Who(), Next: "Wait for that run to finish, or cancel it. Then roll back. --wait-for-lock 10m waits for it.",
	}}
	if ours && req.ReadOnly {
		h, err := e.runs().Header(ctx, holder)
		if err != nil {
			return refused, 0, nil
		}
		if h.Result != "" {
			return nil, 0, nil
		}
		if running, err := e.runs().Running(ctx, h); err == nil && !running {
			refused[0].Summary = "the rollback of stack " + s.Name + " can't be planned until an interrupted run is recovered"
			refused[0].Detail = "run " + holder + " has died before it has listed its changes, and a dry run recovers nothing"
			refused[0] = refused[0].WithNext("Run ", diag.Slipway("rollback").On(s.StackRef),
				". It recovers that run, shows the plan, and asks before it reverts anything.")
		}
		return refused, 0, nil
	}

	free, wait, err := e.displaceLockHolder(ctx, held)
	if err != nil || free || wait > 0 {
		return nil, wait, err
	}
	if why := waits.WhyStillLocked(ctx, e.Log, held.Owner); why.Plain != "" {
		refused[0] = refused[0].WithNext("Roll back when that run has ended. ", why)
	}
	return refused, 0, nil
}
