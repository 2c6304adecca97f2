package durable

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/callback"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/policy"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The commands in this file are idempotent, and report a rejection as diag.Diagnostics. The rollout reacts to a command after the next
// call to Reconcile or Resume.

// Begin stores a new rollout. It fails if the receiver, a function or a policy of the rollout can't be used.
func (e *Engine) Begin(ctx context.Context, o *spec.Order, secrets spec.Secrets) error {
	if err := e.usable(ctx, o); err != nil {
		return err
	}
	sealed, err := secrets.Seal(ctx, e.Runs.Vault.Sealer, openKey(o.ID))
	if err != nil {
		return err
	}
	o.Hash = rollout.Hash(o.Program())
	stored, err := write(ctx, e, orderKey(o.ID), o, "")
	if err != nil {
		return err
	}
	if !stored.CreatedAt.Equal(o.CreatedAt) || stored.Origin.Upload != o.Origin.Upload {
		return refusal("there is another rollout "+o.ID, "", "Run the command again.")
	}
	if _, err := write(ctx, e, openKey(o.ID), &runner{Sealed: sealed}, ""); err != nil {
		return err
	}
	return e.log().Append(ctx, o.ID, started(o))
}

func started(o *spec.Order) eventlog.Event {
	return fitted(eventlog.Event{Number: 1, Time: o.CreatedAt, Type: eventlog.Started, Message: o.Name, By: o.Caller, Steps: eventlog.Steps(o.Flow)})
}

func (e *Engine) usable(ctx context.Context, o *spec.Order) error {
	var functions []spec.Function
	for _, name := range slices.Sorted(maps.Keys(o.Functions)) {
		functions = append(functions, o.Functions[name])
	}
	for _, p := range o.Policies {
		if p.Language == "" {
			functions = append(functions, spec.Function{ARN: p.Name})
		} else if err := policy.Check(ctx, p); err != nil {
			return err
		}
	}
	for _, f := range functions {
		if _, err := e.Site.Function(ctx, o, f); err != nil {
			return err
		}
	}
	if o.Callback == "" {
		return nil
	}
	return e.mayReport(ctx, o)
}

// mayReport returns an error unless the rollout may send events to its receiver.
func (e *Engine) mayReport(ctx context.Context, o *spec.Order) error {
	origin, err := callback.Origin(o.Callback)
	if err != nil {
		return err
	}
	return e.Site.MayReach(ctx, o, origin)
}

// Order returns the spec that a rollout was started with.
func (e *Engine) Order(ctx context.Context, id string) (*spec.Order, error) {
	o, _, err := read[spec.Order](ctx, e, orderKey(id))
	if err == nil && o == nil {
		err = refusal("there is no rollout "+id, "", "`slipway rollout list` shows the rollouts.")
	}
	return o, err
}

// Decide records the decision on an approval request. The first decision wins.
func (e *Engine) Decide(ctx context.Context, id string, d spec.Decision) error {
	j, now, err := e.journal(ctx, id)
	if err != nil {
		return err
	}
	next := "`slipway rollout show " + id + "` shows its status."
	var stored *spec.Decision
	switch {
	case d.Result != spec.Approve && d.Result != spec.Reject:
		return refusal("the decision neither approves nor rejects", "", "")
	case now.Approval != nil && now.Approval.Reply == d.Reply:
		stored, err = write(ctx, e, decisionKey(id, d.Reply), &d, "")
	case slices.ContainsFunc(j.Events, func(e eventlog.Event) bool { return e.Data.Reply == d.Reply }):
		stored, _, err = read[spec.Decision](ctx, e, decisionKey(id, d.Reply))
	}
	switch {
	case err != nil:
		return err
	case stored == nil:
		return refusal("rollout "+id+" does not wait for this approval", "", next)
	case stored.Result != d.Result:
		return refusal("the approval is decided already", strings.TrimSpace(stored.Name+" "+stored.Result), next)
	}
	return nil
}

// Cancel requests that a rollout stop. The current run is cancelled, a function call in progress is allowed to finish, and no new step
// starts. Completed steps are not rolled back.
func (e *Engine) Cancel(ctx context.Context, id, by string) error {
	stop := spec.Failf("cancelled", "%s has cancelled the rollout", by)
	if _, err := write(ctx, e, stopKey(id), stop, ""); err != nil {
		return err
	}
	j, now, err := e.journal(ctx, id)
	switch {
	case err != nil:
		return err
	case j.ProgramEnded && (now.Failure == nil || now.Failure.Reason != stop.Reason):
		return refusal("rollout "+id+" can't be cancelled any more", "it has no step left", "`slipway rollout show "+id+"` shows its result.")
	case j.Pending != nil && j.Pending.Run != "":
		return e.cancelRun(ctx, j.Pending.Run, by)
	}
	return nil
}

// Stopped returns the reason why the rollout was told to stop, or nil if it wasn't.
func (e *Engine) Stopped(ctx context.Context, id string) (*spec.Failure, error) {
	stop, _, err := read[spec.Failure](ctx, e, stopKey(id))
	return stop, err
}

func (e *Engine) cancelRun(ctx context.Context, runID, by string) error {
	if err := e.Runs.Cancel(ctx, runID, by); !errors.Is(err, run.ErrEnded) && !errors.Is(err, runlog.ErrNotFound) {
		return err
	}
	return nil
}

func refusal(summary, detail, next string) error {
	return diag.Diagnostics{{Severity: diag.Error, Summary: summary, Detail: detail, Next: next}}
}

// asFailure converts diag.Diagnostics to a *spec.Failure with the given code. Other errors are returned unchanged.
func asFailure(code string, err error) error {
	if list, ok := errors.AsType[diag.Diagnostics](err); ok && len(list) > 0 {
		return spec.Failf(code, "%s", strings.TrimSpace(fmt.Sprintf("%v. %s", list, list[0].Next)))
	}
	return err
}
