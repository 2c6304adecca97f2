package durable

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The commands in this file are idempotent, and report a rejection as diag.Diagnostics. The rollout reacts to a command after the next
// call to Reconcile or Resume.

// Order returns the spec that a rollout was started with.
func (e *Engine) Order(ctx context.Context, id string) (*spec.Order, error) {
	o, err := e.readOrder(ctx, id)
	if err == nil && o == nil {
		err = commandError("rollout_not_found", "there is no rollout "+id, "", diag.Slipway("rollout list"), " shows the rollouts.")
	}
	return o, err
}

// readOrder returns a stored order, or nil if there is none. It gives an order of release 0.2.0 the Start that it lacks.
func (e *Engine) readOrder(ctx context.Context, id string) (*spec.Order, error) {
	o, _, err := read[spec.Order](ctx, e, orderKey(id))
	if o != nil && o.Start.Version == "" && o.Start.Rank == "" {
		o.Start = spec.Start{Version: o.ID, Rank: o.RankAfter(nil)}
		o.Legacy = true
	}
	return o, err
}

// ordersAtOnce is how many orders Latest reads before it looks for a match.
const ordersAtOnce = 16

// Latest returns the ID of the newest rollout that has a covered stack, or "" if there is none.
func (e *Engine) Latest(ctx context.Context, covered func(addrs.StackRef) bool) (string, error) {
	ids, err := e.log().IDs(ctx)
	if err != nil {
		return "", err
	}

	for batch := range slices.Chunk(ids, ordersAtOnce) {
		matches, err := parallel.Map(batch, func(id string) (bool, error) {
			o, err := e.readOrder(ctx, id)
			return o != nil && slices.ContainsFunc(stackRefsOf(o.Targets()), covered), err
		})
		if err != nil {
			return "", err
		}
		if i := slices.Index(matches, true); i >= 0 {
			return batch[i], nil
		}
	}
	return "", nil
}

// Decide records the decision on an approval request. The first decision wins. During a freeze that would refuse a released step, an
// approval is refused, and the request stays open.
func (e *Engine) Decide(ctx context.Context, id string, d spec.Decision) error {
	j, now, err := e.loadLog(ctx, id)
	if err != nil {
		return err
	}
	var stored *spec.Decision
	switch {
	case d.Result != spec.Approve && d.Result != spec.Reject:
		return commandError("invalid_submission", "the decision neither approves nor rejects", "", "")
	case now.Approval != nil && now.Approval.Reply == d.Reply:
		stored, err = e.storeDecision(ctx, id, j, *now.Approval, d)
	case slices.ContainsFunc(j.Events, func(e eventlog.Event) bool { return e.Data.Reply == d.Reply }):
		stored, _, err = read[spec.Decision](ctx, e, decisionKey(id, d.Reply))
	}
	switch {
	case err != nil:
		return err
	case stored == nil:
		return commandError("not_awaiting_approval", "rollout "+id+" does not wait for this approval", "", showsStatus(id))
	}

	if why := tooLate(id, *stored, d.Result); why != nil {
		return diag.Diagnostics{*why}
	}
	return nil
}

// storeDecision stores a decision on the open approval request. If the decision comes too late, it records that the request has expired
// instead. The timeout is thus enforced even if no process was running the rollout at the deadline. storeDecision returns the decision
// that takes effect.
func (e *Engine) storeDecision(ctx context.Context, id string, j *replayLog, request rollout.Data, d spec.Decision) (*spec.Decision, error) {
	o, err := e.Order(ctx, id)
	if err != nil {
		return nil, err
	}
	if !e.now().Before(approvalDeadline(o, j, d.Reply)) {
		d = spec.Decision{Reply: d.Reply, Result: expired}
	}

	if d.Result == spec.Approve {
		// A freeze that has begun since the first decision does not refuse its repetition.
		if stored, _, err := read[spec.Decision](ctx, e, decisionKey(id, d.Reply)); err != nil || stored != nil {
			return stored, err
		}
		frozen, err := e.freezeOfRequest(ctx, o, j, request)
		if err != nil {
			return nil, err
		}
		if frozen != nil {
			return nil, approvalFrozen(id, frozen)
		}
	}
	return write(ctx, e, decisionKey(id, d.Reply), &d, "")
}

// Cancel requests that a rollout stop. The current runs are cancelled, a function call in progress is allowed to finish, and no new step
// starts. Completed steps are not rolled back.
func (e *Engine) Cancel(ctx context.Context, id, by string) error {
	stop := spec.Failf("cancelled", "%s has cancelled the rollout", by)
	if _, err := write(ctx, e, stopKey(id), stop, ""); err != nil {
		return err
	}
	j, _, err := e.loadLog(ctx, id)
	switch {
	case err != nil:
		return err
	case j.ProgramEnded && !j.Revert.Open() && !wasStopped(j, stop):
		return commandError("cancel_failed", "rollout "+id+" can't be cancelled any more", "it has no step left",
			diag.Slipway("runs show", id), " shows its result.")
	}
	for _, runID := range j.Pending.Running() {
		err = errors.Join(err, e.cancelRun(ctx, runID, by))
	}
	return err
}

// wasStopped reports whether the rollout has acted on a stop request, that is, whether it has emitted an event with the request's reason.
func wasStopped(j *replayLog, stop *spec.Failure) bool {
	return slices.ContainsFunc(j.Events, func(e eventlog.Event) bool { return e.Data.Reason == stop.Reason })
}

// Stopped returns the reason why the rollout was told to stop, or nil if it wasn't.
func (e *Engine) Stopped(ctx context.Context, id string) (*spec.Failure, error) {
	stop, _, err := read[spec.Failure](ctx, e, stopKey(id))
	return stop, err
}

// IsOpen reports whether a rollout has begun and not ended.
func (e *Engine) IsOpen(ctx context.Context, id string) (bool, error) {
	c, _, err := read[runner](ctx, e, openKey(id))
	return c != nil, err
}

// IsEnding reports whether a rollout will start no more steps. That is the case after a stop request, or after an approval request has
// ended without approval.
func (e *Engine) IsEnding(ctx context.Context, id string) (bool, error) {
	if stop, err := e.Stopped(ctx, id); err != nil || stop != nil {
		return stop != nil, err
	}
	_, now, err := e.loadLog(ctx, id)
	if err != nil || now.Approval == nil {
		return false, err
	}
	d, _, err := read[spec.Decision](ctx, e, decisionKey(id, now.Approval.Reply))
	return d != nil && d.Result != spec.Approve, err
}

func (e *Engine) cancelRun(ctx context.Context, runID, by string) error {
	if err := e.Runs.Cancel(ctx, runID, by); !errors.Is(err, run.ErrEnded) && !errors.Is(err, runlog.ErrNotFound) {
		return err
	}
	return nil
}

func commandError(code, summary, detail string, next ...any) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: code, Summary: summary, Detail: detail}}.WithNext(next...)
}

// asFailure converts diag.Diagnostics to a *spec.Failure with the given code. Other errors are returned unchanged.
func asFailure(code string, err error) error {
	if list, ok := errors.AsType[diag.Diagnostics](err); ok && len(list) > 0 {
		message := strings.TrimSpace(strings.TrimSuffix(list.Error(), ".") + ". " + list[0].Next)
		return spec.Failf(code, "%s", list.AdvisedCommands().Of(message))
	}
	return err
}
