package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// work makes the provider calls of one operation until it has ended or the slice is over. It returns the
// operation as it is to be recorded; an error means that nothing is known and the intent stays open.
func (w Executor) work(ctx context.Context, o Order, input runstore.OperationInput, op runlog.Op, until time.Time) (runlog.Op, error) {
	req, before, err := requestOf(input, op)
	if err != nil {
		return op, err
	}
	p, route, err := w.providerOf(input, op, before)
	if err != nil {
		return Failed(op, &provider.Error{Kind: provider.KindUnsupported, Err: err}), nil
	}
	if input.FinalSnapshot != "" && !provider.CanSnapshot(op.Type) {
		return Failed(op, unsupportedSnapshot(op)), nil
	}
	req.Operation = runstore.IdempotencyToken(o.RunID, op.OpID, op.Action, 0)
	if p, req, err = w.Sealing.Reveal(ctx, p, input, req); err != nil {
		if ctx.Err() != nil {
			return op, fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, ctx.Err())
		}
		if errors.Is(err, secret.ErrVaultUnread) || awscall.Throttled(err) {
			return op, err // as where any other store fails: what is in flight must not count as failed
		}
		return Failed(op, secrets.Unresolvable(err)), nil
	}
	if input.Operation.Action == plan.ActionDelete {
		req.FinalSnapshot = input.FinalSnapshot
		op.PhysicalID = req.PhysicalID
	}
	deleting := input.Operation.DeleteFirst && op.Stage == ""
	if deleting && before == nil {
		deleting, op.Stage = false, retry.StageDeleted
	}
	if req, err = settle(ctx, p, req, input.Operation.Action, before); err != nil {
		return op, err
	}
	req.Release = w.released(o)
	if req.Release != nil && op.Status == runlog.OpRunning {
		// It may have been taken along in this wave, to be polled when that is due.
		if left, err := w.rest(ctx, req.Release, op.NotBefore.Sub(w.Clock.Now())); left || err != nil {
			return op, interrupted(op, err)
		}
	}
	var progress provider.Progress
	switch {
	case op.Status == runlog.OpRunning && op.Handle != nil:
		progress, err = p.Poll(ctx, stageRequest(req, before, deleting, input.FinalSnapshot), *op.Handle)
	case deleting:
		progress, err = p.Delete(ctx, stageRequest(req, before, true, input.FinalSnapshot))
	default:
		if op.Drifted == nil && input.Operation.Action == plan.ActionUpdate {
			op.Drifted, op.Former = readBeforeUpdate(ctx, p, req, before, input.Recordable())
		}
		progress, err = start(ctx, p, input.Operation.Action, req)
		if declined(err) && input.UpdatePolicy == nil && route == provider.RouteSDK && routeOf(input, op) != provider.RouteHandOver {
			input.Route = provider.RouteHandOver
			return w.work(ctx, o, input, op, until)
		}
	}
	for {
		if err != nil {
			if ctx.Err() != nil {
				return op, fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, ctx.Err())
			}
			if provider.IsUndecided(err) && op.Doubts < retry.MaxDoubts {
				return retry.Doubt(op, err, w.Clock.Now(), clock.Wall(w.Clock)), nil
			}
			return w.fail(ctx, p, req, attempted{
				op: op, route: route, before: before, creates: input.Creates() && !deleting,
				recorded: input.Recordable(), until: until, newAccess: input.NewAccess, written: input.Written,
			}, err)
		}
		op.Doubts, op.Doubt = 0, ""
		if progress.Done && deleting && progress.Skipped == "" {
			// The old half is gone: that is recorded before the new one is begun.
			op.Stage, op.Status, op.Handle = retry.StageDeleted, runlog.OpIntent, nil
			if op, err = w.Log.PutOp(ctx, o.RunID, o.In, op); err != nil {
				return op, fmt.Errorf("recording the progress of %s: %w", op.OpID, err)
			}
			return w.work(ctx, o, input, op, until)
		}
		if progress.PhysicalID != "" && !deleting {
			op.PhysicalID = progress.PhysicalID
		}
		if progress.Done {
			return w.succeed(ctx, op, input, route, before, progress)
		}
		if progress.Handle == nil {
			return Failed(op, &provider.Error{Kind: provider.KindFailed, Message: "the provider gave neither a result nor a handle to poll"}), nil
		}
		op.Status, op.Handle = runlog.OpRunning, progress.Handle
		if op.AcceptedAt.IsZero() {
			op.AcceptedAt = w.Clock.Now()
		}
		op.NotBefore = w.Clock.Now().Add(clock.Wall(w.Clock)(progress.RetryAfter))
		if op.NotBefore.After(until) {
			return op, nil
		}
		// The handle is recorded before the wait: a process that dies here can be followed by another one.
		if op, err = w.Log.PutOp(ctx, o.RunID, o.In, op); err != nil {
			return op, fmt.Errorf("recording the progress of %s: %w", op.OpID, err)
		}
		if left, err := w.rest(ctx, req.Release, progress.RetryAfter); left || err != nil {
			return op, interrupted(op, err)
		}
		progress, err = p.Poll(ctx, stageRequest(req, before, deleting, input.FinalSnapshot), *op.Handle)
	}
}

// interrupted names the operation that an error has ended the wait for.
func interrupted(op runlog.Op, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, err)
}

// stageRequest is the request of the deletion that comes before the creation, or the request itself.
func stageRequest(req provider.Request, before *state.Resource, deleting bool, snapshot string) provider.Request {
	if !deleting {
		return req
	}
	req.PhysicalID, req.Properties = before.PhysicalID, nil
	req.Token += oldToken
	req.FinalSnapshot = snapshot
	return req
}

// start makes the first call of an operation.
func start(ctx context.Context, p provider.Provider, action plan.Action, req provider.Request) (provider.Progress, error) {
	switch action {
	case plan.ActionCreate, plan.ActionReplace:
		return p.Create(ctx, req)
	case plan.ActionUpdate:
		return p.Update(ctx, req)
	case plan.ActionDelete:
		return p.Delete(ctx, req)
	}
	return provider.Progress{}, fmt.Errorf("the provisioner cannot %s a resource", action)
}

// requestOf builds the provider's request and decodes the record before.
func requestOf(in runstore.OperationInput, op runlog.Op) (provider.Request, *state.Resource, error) {
	req := provider.Request{
		Registered: in.Schema,
		Stack:      in.Stack, Region: in.Region, Account: in.Account,
		LogicalID: op.LogicalID, Type: op.Type,
		Properties: in.Properties, Token: op.Token, Attempt: op.Attempt, NameSuffix: in.NameSuffix, NameEnd: in.NameEnd,
		WantAttributes: in.WantAttributes, Wait: in.Wait, Repeat: in.Repeats,
		UpdatePolicy: in.UpdatePolicy, CreationPolicy: in.CreationPolicy, Signals: in.Signals,
		Undoing: in.Operation.Phase == plan.PhaseRollback,
	}
	if len(in.Before) == 0 {
		return req, nil, nil
	}
	before := new(state.Resource)
	if err := runstore.Unmarshal(in.Before, before); err != nil {
		return req, nil, fmt.Errorf("reading the state of %s: %w", op.LogicalID, err)
	}
	req.Previous, req.Attributes = before.Properties, before.Attributes
	if in.Attempted != nil {
		req.Previous = in.Attempted
	}
	if len(in.Former) > 0 {
		if err := format.Unmarshal(in.Former, &req.Former); err != nil {
			return req, nil, fmt.Errorf("reading the former values of %s: %w", op.LogicalID, err)
		}
	}
	if in.Operation.Action != plan.ActionReplace {
		req.PhysicalID = before.PhysicalID
	}
	return req, before, nil
}

// settle gives an update the live values of the properties of which the record does not know whether AWS has the old or
// the new one: cdkd marks them after an update that has failed halfway. Where the service does not tell, they are sent as
// if nothing had been there.
func settle(ctx context.Context, p provider.Provider, req provider.Request, action plan.Action, before *state.Resource) (provider.Request, error) {
	if action != plan.ActionUpdate || before == nil || len(before.UnsettledProperties) == 0 {
		return req, nil
	}
	read := req
	read.Previous = before.Properties
	live, err := p.Read(ctx, read)
	if err != nil && ctx.Err() != nil {
		return req, fmt.Errorf("reading %s before its update: %w", req.LogicalID, ctx.Err())
	}
	req.Previous = maps.Clone(req.Previous)
	for _, name := range before.UnsettledProperties {
		now, reported := live.Properties[name]
		_, wanted := req.Properties[name]
		switch {
		case err == nil && reported:
			req.Previous[name] = now
		case wanted:
			delete(req.Previous, name)
		}
	}
	return req, nil
}
