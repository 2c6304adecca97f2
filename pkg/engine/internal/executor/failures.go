package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/consolelink"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// failedCall describes a provider call that has failed.
type failedCall struct {
	op    runlog.Op
	route provider.Route
	// creates is true if the call was meant to create a resource.
	creates bool
	// before is the resource's state entry before the operation, or nil if there was none.
	before *state.Resource
	// recorded has the properties in the form that may be saved in the state.
	recorded map[string]any
	until    time.Time
	// writes is Writes of runstore.OperationInput.
	writes provider.Writes
	// replaceable is Replaceable of runstore.OperationInput.
	replaceable bool
	// lockLost is true if what a create has left behind must only be recorded, and not deleted.
	lockLost bool
	// written is true if the provider has said that the update leaves its resource unfinished.
	written bool
}

// fail returns the operation as failed, after deleting any resource that a failed create has left behind. If that resource can't be
// deleted, it is recorded in op.After for a later cleanup.
func (e Executor) fail(ctx context.Context, p provider.Provider, req provider.Request, call failedCall, cause error) (runlog.Op, error) {
	op := call.op
	var perr *provider.Error
	if !errors.As(cause, &perr) {
		perr = &provider.Error{Kind: provider.KindFailed, Err: cause}
	}
	if op.Action == plan.ActionDelete && provider.Replicated(op.Type, perr) {
		op.Status = runlog.OpSkipped
		op.Handle = nil
		op.Error = nil
		op.Reason = runstore.ReasonReplicated
		op.Code = codes.DeletePostponed
		return op, nil
	}
	if retry.DeniesGivenRole(perr, req.Properties) {
		unusable := *perr
		unusable.Kind = provider.KindPropagation
		perr = &unusable
	}
	perr = secrets.RedactPasswords(perr, req.Schema(), req.Properties, req.Previous)
	op.Young = !perr.Undecided && !op.Exact.Repeats() && retry.MayBeTooEarly(perr, op, call.writes, e.Clock.Now())
	op.Unrecognized = op.Young && provider.Unrecognized(perr, runstore.InputOf(ctx).WrittenNames)
	switch {
	case perr.Code == provider.CodeStopped:
		op.Code = codes.Stopped
		op.Young = false
	case perr.Code == secrets.CodeAddressUnknown:
		op.Young = false
	case perr.Undecided:
		perr = retry.Unresolved(perr, op.Doubts)
	case perr.Kind == provider.KindImmutable && call.replaceable:
		op.Stage = retry.StageNotUpdatable
	case (perr.Kind == provider.KindFailed || perr.Kind == provider.KindInvalid) && provider.OverQuota(perr):
		perr = withQuotaAdvice(perr, op.Type, req.Region)
	}
	op.NotBefore = time.Time{}
	if perr.RetryAfter > 0 {
		op.NotBefore = e.Clock.Now().Add(clock.Wall(e.Clock)(perr.RetryAfter))
	}
	ended := func(op runlog.Op) runlog.Op {
		op = retry.Charged(failed(op, perr), e.Clock.Now())
		if public := secrets.RedactQuoted(perr, req.Schema(), req.Properties, req.Previous); e.PublicEvents && public.Message != op.Error.Message {
			op.FullMessage = op.Error.Message
			op.Error.Message = public.Message
			op.Error.Advised = op.Error.Advised.In(public.Message)
		}
		op.Error.Source = logSource(call, perr)
		return op
	}
	if call.written {
		return ended(op), nil
	}
	if !call.creates {
		return e.recordPartialUpdate(ctx, p, req, call, ended(op))
	}
	op.PhysicalID = ""
	op.After = runlog.Entry{}
	if perr.PhysicalID != "" && (call.lockLost || e.removeRemnant(ctx, p, req, perr.PhysicalID, call.until) != nil) {
		if ctx.Err() != nil {
			return op, fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, ctx.Err())
		}
		entry := &state.Resource{
			PhysicalID: perr.PhysicalID, ResourceType: op.Type, Properties: call.recorded, ProvisionedBy: string(call.route),
			Dependencies: runstore.InputOf(ctx).Dependencies,
		}
		customresource.SetStackID(entry, req.StackID)
		remnant, err := runstore.EncodeEntry(entry)
		if err != nil {
			return op, fmt.Errorf("encoding what the failed creation of %s has left: %w", op.LogicalID, err)
		}
		op.PhysicalID = perr.PhysicalID
		op.After = remnant
	}
	return ended(op), nil
}

// withQuotaAdvice adds to an error where the quota that it names can be raised, or how to stay within a fixed limit.
func withQuotaAdvice(perr *provider.Error, typeName, region string) *provider.Error {
	advice := texts.JoinNonEmpty(": ", "Use less of this quota, or request an increase in Service Quotas", consolelink.Quotas(region, typeName))
	advice = cmp.Or(resourcetype.FixedLimitAdvice(typeName, perr.Message), advice)
	advised := *perr
	advised.Message = texts.JoinNonEmpty(". ", strings.TrimRight(perr.Message, ". "), advice)
	return &advised
}

// withoutSecrets returns an operation whose secrets could not be read. That says nothing about a request that the attempt may already have
// sent. Such an attempt stays open, because a new one would have another idempotency token and could create the resource twice.
func (e Executor) withoutSecrets(ctx context.Context, o Invocation, op runlog.Op, cause error) (runlog.Op, error) {
	perr := secrets.Unresolvable(cause)
	switch {
	case ctx.Err() != nil:
		return op, interrupted(op, ctx.Err())
	case errors.Is(cause, secret.ErrVaultUnread) || awscall.Temporary(cause):
		return op, cause // the state machine retries the invocation, as after any error of a store
	case !o.resumed:
		return failed(op, perr), nil
	case !errors.Is(cause, secret.ErrNotInVault) && e.mayRepeat(ctx, o, op, perr):
		return retry.UnknownOutcome(op, perr, e.Clock.Now(), clock.Wall(e.Clock)), nil
	}
	return failed(op, retry.Unresolved(perr, op.Doubts)), nil
}

// mayRepeat reports whether a call is sent again with the same idempotency token. Throttling has no limit, unless the run is stopping or
// being recovered. Both wait for the operation, and a function without any concurrency is throttled forever.
func (e Executor) mayRepeat(ctx context.Context, o Invocation, op runlog.Op, cause error) bool {
	switch {
	case op.Doubts < retry.MaxUnknownOutcomes:
		return true
	case !provider.IsThrottled(cause):
		return op.Doubt == provider.KindThrottled
	case o.RunStatus == runlog.StatusSettling:
		return false
	}
	return !runstore.AnyExists(ctx, e.Waves.Objects, stopKeys(o, runstore.InputOf(ctx)))
}

// mayYetSucceed reports whether AWS has rejected a create, but may still accept the same request from an overtaken invocation. Lambda can
// run two invocations of one operation at once. The attempt must then stay open, because only its idempotency token finds that resource.
func (o Invocation) mayYetSucceed(op runlog.Op, cause error) bool {
	perr, ok := errors.AsType[*provider.Error](cause)
	return ok && perr.PhysicalID == "" && op.Status == runlog.OpIntent && !o.overtaken.Until.IsZero()
}

// failed returns op with the status FAILED and the given error.
func failed(op runlog.Op, perr *provider.Error) runlog.Op {
	op.Status = runlog.OpFailed
	op.Handle = nil
	op.NoEffect = perr.NoEffect
	op.FullMessage = ""
	message := perr.Message
	if message == "" && perr.Err != nil {
		message = perr.Err.Error()
	}
	op.Error = &runlog.OpError{Kind: perr.Kind, Code: perr.Code, Message: message, RequestID: perr.RequestID, Call: cmp.Or(perr.Call, awscall.Name(perr.Err))}
	op.Error.Advised = perr.Advised.And(diag.AdvisedBy(perr.Err)).In(message)
	return op
}

// removeRemnant deletes the resource that a failed create has left behind, so that it does not conflict with the next attempt.
func (e Executor) removeRemnant(ctx context.Context, p provider.Provider, req provider.Request, physicalID string, until time.Time) error {
	req.PhysicalID = physicalID
	req.Previous = req.Properties
	req.Properties = nil
	req.Token += remnantToken
	progress, err := p.Delete(ctx, req)
	for err == nil && !progress.Done {
		if progress.Handle == nil || e.Clock.Now().Add(clock.Wall(e.Clock)(progress.RetryAfter)).After(until) {
			return errRemains
		}
		if err = e.Clock.Sleep(ctx, progress.RetryAfter); err == nil {
			progress, err = p.Poll(ctx, req, *progress.Handle)
		}
	}
	if err == nil && progress.Skipped != "" {
		return errRemains
	}
	return err
}

// errRemains means that the provider skipped the delete of a remnant, or did not finish it in time.
var errRemains = errors.New("it still exists")

// recordPartialUpdate records how much of an update was applied before its last attempt failed. Services change properties one at a time
// and do not revert them after an error. It reads the resource, and puts the properties that already have their new values into op.After.
// Otherwise a deploy of the old template would see no difference from the state, and would leave the new values in place.
//
// If the read fails, the changed properties are marked as unsettled instead. Properties with secrets are not taken over, because the state
// does not have their values. If the read finds no resource, the update has nothing to revert. Its own error does not prove that, because
// it may be about something that the resource refers to.
func (e Executor) recordPartialUpdate(ctx context.Context, p provider.Provider, req provider.Request, call failedCall, op runlog.Op) (runlog.Op, error) {
	op.After = runlog.Entry{}
	if call.before == nil || !runstore.MayHaveUpdated(op) || retry.Due(op) {
		return op, nil
	}
	read := req
	read.Previous = call.before.Properties
	found, err := p.Read(ctx, read)
	if err != nil && ctx.Err() != nil {
		return op, fmt.Errorf("reading %s after its update has failed: %w", op.LogicalID, ctx.Err())
	}
	if provider.IsNotFound(err) && !runstore.InputOf(ctx).Nested() {
		op.NoEffect = true
	}
	after := workingstate.AfterFailedUpdate(call.before, call.recorded, req.Properties, found.Properties, err)
	if after == nil {
		return op, nil
	}
	if op.After, err = runstore.EncodeEntry(after); err != nil {
		return op, fmt.Errorf("encoding how far the update of %s has come: %w", op.LogicalID, err)
	}
	return op, nil
}
