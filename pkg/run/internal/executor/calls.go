package executor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/customresource"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// callProvider calls the provider until the operation ends or the slice is over. It returns the operation for the caller to record. An
// error means that the outcome is unknown, and that the operation stays open in the run log.
func (e Executor) callProvider(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, until time.Time) (runlog.Op, error) {
	req, before, err := requestOf(input, op)
	if err != nil {
		return op, err
	}
	chosen, err := e.providerOf(input, op, before)
	if err != nil {
		return failed(op, &provider.Error{Kind: provider.KindUnsupported, Err: err}), nil
	}
	if input.FinalSnapshot != "" && !provider.CanSnapshot(op.Type) {
		return failed(op, unsupportedSnapshot(op)), nil
	}
	p := chosen.provider
	route := chosen.route
	req.OwnStack = chosen.ownStack
	if perr := lacksSecret(input, req); perr != nil {
		return failed(op, perr), nil
	}
	req.Operation = runstore.IdempotencyToken(o.RunID, op.OpID, op.Action, 0)
	if p, req, err = e.Sealing.Reveal(ctx, p, input, req); err != nil {
		return e.withoutSecrets(ctx, o, op, err)
	}
	if input.Operation.Action == plan.ActionDelete {
		req.FinalSnapshot = input.FinalSnapshot
		op.PhysicalID = req.PhysicalID
	}
	if input.Dispose {
		p = disposer{p}
	}
	deleting := input.Operation.DeleteFirst && op.Stage == ""
	if deleting && before == nil {
		deleting = false
		op.Stage = retry.StageDeleted
	}
	if req, err = readUnsettled(ctx, p, req, input.Operation.Action, before); err != nil {
		return op, err
	}
	req.Release = e.released(o)
	if req.Release != nil && op.Status == runlog.OpRunning {
		// The operation may have been included in this wave before its next poll is due.
		if left, err := e.sleep(ctx, req.Release, op.NotBefore.Sub(e.Clock.Now())); left || err != nil {
			return op, interrupted(op, err)
		}
	}
	byCloudControl := req.OwnStack == nil && (route == provider.RouteCloudControl || routeOf(input, op, before) == provider.RouteHandOver)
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
		if declined(err) && input.UpdatePolicy == nil && !byCloudControl && req.OwnStack == nil {
			input.Route = provider.RouteHandOver
			return e.callProvider(ctx, o, input, op, until)
		}
	}
	for {
		if err != nil {
			if ctx.Err() != nil {
				return op, fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, ctx.Err())
			}
			unknown := provider.IsUndecided(err) || input.Creates() && !deleting && o.mayYetSucceed(op, err)
			if unknown && op.Doubts < retry.MaxUnknownOutcomes {
				return retry.UnknownOutcome(op, err, e.Clock.Now(), clock.Wall(e.Clock)), nil
			}
			return e.fail(ctx, p, req, failedCall{
				op: op, route: route, before: before, creates: input.Creates() && !deleting,
				recorded: input.Recordable(), until: until, newAccess: input.NewAccess, written: input.Written,
				byCloudControl: byCloudControl, replaceable: input.Replaceable,
			}, err)
		}
		op.Doubts = 0
		op.Doubt = ""
		if progress.Done && deleting && progress.Skipped == "" {
			// Record that the old resource is deleted before creating the replacement.
			op.Stage = retry.StageDeleted
			op.Status = runlog.OpIntent
			op.Handle = nil
			if op, err = e.Log.PutOp(ctx, o.RunID, o.RunStatus, op); err != nil {
				return op, fmt.Errorf("recording the progress of %s: %w", op.OpID, err)
			}
			return e.callProvider(ctx, o, input, op, until)
		}
		if progress.PhysicalID != "" && !deleting {
			op.PhysicalID = progress.PhysicalID
		}
		if progress.Done {
			op, err = e.succeed(ctx, op, input, route, before, progress)
			if err != nil || req.OwnStack == nil {
				return op, err
			}
			return markOwnStack(op, progress.OwnStack)
		}
		if progress.Handle == nil {
			return failed(op, &provider.Error{Kind: provider.KindFailed, Message: "the provider gave neither a result nor a handle to poll"}), nil
		}
		op.Status = runlog.OpRunning
		op.Handle = progress.Handle
		if op.AcceptedAt.IsZero() {
			op.AcceptedAt = e.Clock.Now()
		}
		op.NotBefore = e.Clock.Now().Add(clock.Wall(e.Clock)(progress.RetryAfter))
		if op.NotBefore.After(until) {
			return op, nil
		}
		// Record the handle before waiting, so that another process can resume polling if this one dies.
		if op, err = e.Log.PutOp(ctx, o.RunID, o.RunStatus, op); err != nil {
			return op, fmt.Errorf("recording the progress of %s: %w", op.OpID, err)
		}
		if left, err := e.sleep(ctx, req.Release, progress.RetryAfter); left || err != nil {
			return op, interrupted(op, err)
		}
		progress, err = p.Poll(ctx, stageRequest(req, before, deleting, input.FinalSnapshot), *op.Handle)
	}
}

// interrupted adds the operation's name to an error that interrupted a wait. It returns nil if err is nil.
func interrupted(op runlog.Op, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, err)
}

// stageRequest returns the request that deletes the old resource if deleting is true, and req otherwise.
func stageRequest(req provider.Request, before *state.Resource, deleting bool, snapshot string) provider.Request {
	if !deleting {
		return req
	}
	req.PhysicalID = before.PhysicalID
	req.Properties = nil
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

// requestOf builds the provider's request, and decodes the resource's state entry from before the operation, if there is one.
func requestOf(in runstore.OperationInput, op runlog.Op) (provider.Request, *state.Resource, error) {
	req := provider.Request{
		Registered: in.Schema,
		StackID:    in.StackID,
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
	req.Previous = before.Properties
	req.Attributes = before.Attributes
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
	if req.Undoing && in.Operation.Action == plan.ActionUpdate && customresource.HandlerChanges(before, op.Type, in.Recordable()) {
		req.PhysicalID = cmp.Or(in.Operation.PhysicalID, req.PhysicalID) // the earlier handler gets the ID that it has returned
	}
	return req, before, nil
}

// readUnsettled puts the live values of the unsettled properties into req.Previous. Properties are marked as unsettled after an update that
// failed partway, when AWS may have either the old or the new value. A property that can't be read is sent as if it were new.
func readUnsettled(ctx context.Context, p provider.Provider, req provider.Request, action plan.Action, before *state.Resource) (provider.Request, error) {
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
