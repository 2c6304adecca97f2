package run

import (
	"cmp"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// refuseOrAwaitLock ends a deployment or a plan run whose plan has errors. A rollback can't be planned while another run has one of its
// stacks, because that run may still add to the journal. With --wait-for-lock it therefore waits here, and is then planned again.
func (e *Engine) refuseOrAwaitLock(ctx context.Context, h runlog.Header, req request.Request, problems diag.Diagnostics) (step.Step, error) {
	waited := e.Clock.Now().Sub(h.CreatedAt)
	left := time.Duration(min(req.Options.WaitForLock, MaxWaitForLock))*time.Second - waited
	busy, only := onlyBusyStacks(problems)
	if !only || req.Options.WaitForLock == 0 || left <= 0 {
		return e.refuse(ctx, h, problems)
	}

	why := runlog.Waiting{For: runlog.ForLock, Reason: busy.Summary + ": " + busy.Detail}
	why.Advised = busy.Advised.In(why.Reason)
	pause := time.Duration(lock.PollSeconds(waited)) * time.Second
	held, err := e.waitAtGate(ctx, h, req, why, min(pause, left))
	return *cmp.Or(held, &step.Step{}), err
}

// onlyBusyStacks reports whether all errors of a plan are about the stacks of other runs, and returns one of them.
func onlyBusyStacks(problems diag.Diagnostics) (busy diag.Diagnostic, only bool) {
	for _, d := range problems {
		if d.Severity != diag.Error {
			continue
		}
		if d.Code != codes.StackBusy {
			return diag.Diagnostic{}, false
		}
		busy = d
	}
	return busy, busy.Code != ""
}
