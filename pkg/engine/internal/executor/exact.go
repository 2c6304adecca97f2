package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Cloud Control gives a handler the patched live model, whereas CloudFormation gives it the template. The exact route therefore has
// CloudFormation make an update, in a temporary stack. This file decides which updates take that route, and deletes the stack however the
// update ends. The resource keeps its provider.

// exactToken is the suffix of the idempotency token with which CloudFormation repeats an update.
const exactToken = "-exact"

// needsCloudFormation reports whether an update must not go to the provider that has the given route.
func needsCloudFormation(input runstore.OperationInput, op runlog.Op, before *state.Resource, route provider.Route) bool {
	t := provider.Request{Type: op.Type, Registered: input.Schema}.Schema()
	switch {
	case input.Operation.Action != plan.ActionUpdate || before == nil:
		return false
	case op.Exact != nil || resourcetype.Unpatchable(op.Type, input.Properties):
		return true
	case input.Operation.Role().Undo:
		made := input.Restores != nil && runstore.DecodeOverwritten(input.Restores.Overwritten).ByCloudFormation
		return made && !lacksSecret(input)
	}
	return route == provider.RouteCloudControl && len(ownstack.Unpatched(t, before, input.Recordable())) > 0
}

// exactRetry returns the Exact of the attempt that follows last, or nil if that attempt chooses its route again.
func exactRetry(last runlog.Op) *runlog.Exact {
	if !last.Exact.Repeats() {
		return nil
	}
	return &runlog.Exact{Rejection: last.Exact.Rejection, Written: !last.NoEffect}
}

// repeatsRejection reports whether CloudFormation is to repeat an operation that Cloud Control has rejected.
func (e Executor) repeatsRejection(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) bool {
	if retry.Due(op) || isStopping(op) || o.RunStatus != runlog.StatusOpen || !c.mayImport() {
		return false
	}

	_, _, err := e.Providers.For(op.Type, provider.RouteCloudFormation, nil)
	return err == nil && !c.importOverwrites(ctx)
}

// mayImport reports whether a call is a forward update that CloudFormation can make in a temporary stack.
func (c *providerCall) mayImport() bool {
	planned := c.input.Operation
	if planned.Action != plan.ActionUpdate || planned.Role().Undo || lacksSecret(c.input) {
		return false
	}

	// CloudFormation sends nothing for an unchanged template.
	changes := !onlyResends(c.input) && !jsonvalue.Equal(c.req.Previous, c.req.Properties)
	return changes && ownstack.CanBeTemporary(c.req.Schema(), c.before, c.input.Recordable())
}

// importOverwrites reports whether CloudFormation would overwrite a change by hand that Cloud Control keeps. The plan has not shown that.
func (c *providerCall) importOverwrites(ctx context.Context) bool {
	subject, now := c.observed(nil)
	if live, err := c.readCurrent(ctx); err == nil {
		subject, now = c.observed(&live)
	}

	write := c.write()
	shown := subject.Overwritten(write, now)
	write.Route = provider.RouteCloudFormation
	return len(subject.Overwritten(write, now)) > len(shown)
}

// repeatExactly records that CloudFormation repeats a failed operation's update, and then begins the import.
func (e Executor) repeatExactly(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	rejection := *op.Error
	rejection.Message = cmp.Or(op.FullMessage, rejection.Message)
	op.Exact = &runlog.Exact{Rejection: &rejection, Written: !op.NoEffect}
	op.Token += exactToken
	op.Error = nil
	op.FullMessage = ""
	op.NoEffect = false
	op.NotBefore = time.Time{}
	return e.beginStage(ctx, o, c, op, op.Stage)
}

// afterRejection returns the error of an update that CloudFormation could not make either. That is Cloud Control's error, unless
// CloudFormation's is temporary or leaves the outcome open.
func afterRejection(op runlog.Op, err error) error {
	perr, ok := errors.AsType[*provider.Error](err)
	if !ok || !op.Exact.Repeats() {
		return err
	}

	merged := *perr
	merged.NoEffect = perr.NoEffect && !op.Exact.Written
	if perr.Undecided || perr.Code == provider.CodeStopped || provider.Retryable(perr) {
		return &merged
	}

	first := op.Exact.Rejection
	merged = provider.Error{Kind: first.Kind, Code: first.Code, Call: first.Call, RequestID: first.RequestID, NoEffect: merged.NoEffect}
	switch {
	case perr.Code == provider.CodeStackDenied:
		merged.Message = first.Message + wayOut(op.Type)
	case strings.Contains(perr.Message, first.Message):
		merged.Message = first.Message + " (CloudFormation has rejected the update too)"
	default:
		merged.Message = first.Message + " (CloudFormation could not make the update either: " + perr.Message + ")"
		merged.Advised = perr.Advised
	}
	return &merged
}

// callAndRelease is callProvider. If that ends an update on the exact route, it records the result without ending the operation, and
// deletes the temporary stack. A process that takes over then finds that only the delete is left.
func (e Executor) callAndRelease(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, until time.Time) (runlog.Op, error) {
	op, err := e.callProvider(ctx, o, input, op, until)
	hasResult := op.Status == runlog.OpSucceeded || op.Status == runlog.OpFailed
	if err != nil || op.Exact == nil || op.Exact.Releases() || !hasResult {
		return op, err
	}

	op.NoEffect = op.NoEffect && !op.Exact.Written
	if op, err = withExactResult(op, input); err != nil {
		return op, err
	}

	op.Exact = &runlog.Exact{Rejection: op.Exact.Rejection, Written: op.Exact.Written, Outcome: op.Status}
	op.Status = runlog.OpIntent
	op.Doubts = 0
	if op, err = e.putProgress(ctx, o, op); err != nil {
		return op, err
	}
	return e.callProvider(ctx, o, input, op, until)
}

// withExactResult says in the result of an operation, and to its rollback, that CloudFormation has made the update.
func withExactResult(op runlog.Op, input runstore.OperationInput) (_ runlog.Op, err error) {
	succeeded := op.Status == runlog.OpSucceeded
	if succeeded {
		made := "CloudFormation has made this update"
		if op.Exact.Repeats() {
			made += ", because Cloud Control has rejected it with " + cmp.Or(op.Exact.Rejection.Code, "an error")
		}
		op.Reason = texts.JoinNonEmpty("; ", made, op.Reason)
	}

	// CloudFormation rolls back an update that fails, so only what Cloud Control has applied before is left to revert.
	if input.Operation.Role().Undo || (!succeeded && (op.NoEffect || op.Exact.Repeats())) {
		return op, nil
	}

	kept := runstore.DecodeOverwritten(op.Overwritten)
	kept.ByCloudFormation = true
	if op.Overwritten, err = format.Marshal(kept); err != nil {
		return op, fmt.Errorf("encoding the route of %s: %w", op.LogicalID, err)
	}
	return op, nil
}

// releaseCall returns the call that deletes the temporary stack. Its request has no properties, and so needs no secrets.
func releaseCall(o Invocation, input runstore.OperationInput, req provider.Request, before *state.Resource, chosen choice, until time.Time) *providerCall {
	req.Properties = nil
	req.Previous = nil
	req.OwnStack = &provider.OwnStack{Temporary: true, Release: true, Identifier: ownstack.ImportIdentifier(req.Schema(), before)}
	return &providerCall{input: input, provider: traced{chosen.provider, o.trail}, route: chosen.route, req: req, before: before, until: until}
}

// released ends an operation with the outcome of its update. err is the error with which the delete of its stack has failed, or nil.
func released(op runlog.Op, err error) runlog.Op {
	op.Status = op.Exact.Outcome
	op.Handle = nil
	op.NotBefore = time.Time{}

	perr, ok := errors.AsType[*provider.Error](err)
	switch {
	case !ok:
	case op.Error == nil:
		op.Reason = texts.JoinNonEmpty("; ", op.Reason, perr.Message)
	case perr.Code != provider.CodeStackDenied: // A role that may not use CloudFormation has created no stack.
		failure := *op.Error
		failure.Message += "; " + perr.Message
		op.Error = &failure
	}
	return op
}
