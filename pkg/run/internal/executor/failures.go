package executor

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// attempted is a call that has failed.
type attempted struct {
	op    runlog.Op
	route provider.Route
	// creates: the call was to make a new resource.
	creates bool
	// before is the record of the resource before the operation, nil where there was none.
	before *state.Resource
	// recorded are the properties as they may be recorded.
	recorded map[string]any
	until    time.Time
	// newAccess and written: see wave.Operation.
	newAccess bool
	written   time.Time
}

// fail records a failure, after removing what a failed create has left behind. What can't be removed is recorded
// as a resource of its own, to be cleaned up.
func (w Executor) fail(ctx context.Context, p provider.Provider, req provider.Request, call attempted, cause error) (runlog.Op, error) {
	op := call.op
	var perr *provider.Error
	if !errors.As(cause, &perr) {
		perr = &provider.Error{Kind: provider.KindFailed, Err: cause}
	}
	if op.Action == string(plan.ActionDelete) && provider.Replicated(op.Type, perr) {
		op.Status, op.Handle, op.Error, op.Reason = runlog.OpSkipped, nil, nil, runstore.ReasonReplicated
		return op, nil
	}
	perr = secrets.RedactQuoted(perr, req.Schema(), req.Properties, req.Previous)
	op.Young = retry.Young(call.written, op.StartedAt) && provider.MayPass(perr)
	if perr.Kind == provider.KindPropagation && !call.newAccess && !op.Young {
		// What it relies on has been there for long: it will not do later either.
		perr.Kind = provider.KindAccessDenied
	}
	if perr.Undecided {
		perr = retry.Unresolved(perr, op.Doubts)
	}
	op.NotBefore = time.Time{}
	if perr.RetryAfter > 0 {
		op.NotBefore = w.Clock.Now().Add(clock.Wall(w.Clock)(perr.RetryAfter))
	}
	if !call.creates {
		return w.halfway(ctx, p, req, call, Failed(op, perr))
	}
	op.PhysicalID, op.After = "", nil
	if perr.PhysicalID != "" && w.removeRemnant(ctx, p, req, perr.PhysicalID, call.until) != nil {
		if ctx.Err() != nil {
			return op, fmt.Errorf("%s %s: %w", op.Action, op.LogicalID, ctx.Err())
		}
		remnant, err := format.Marshal(&state.Resource{
			PhysicalID: perr.PhysicalID, ResourceType: op.Type, Properties: call.recorded, ProvisionedBy: string(call.route),
		})
		if err != nil {
			return op, fmt.Errorf("encoding what the failed creation of %s has left: %w", op.LogicalID, err)
		}
		op.PhysicalID, op.After = perr.PhysicalID, remnant
	}
	return Failed(op, perr), nil
}

// Failed is the operation as it is recorded once it has failed.
func Failed(op runlog.Op, perr *provider.Error) runlog.Op {
	op.Status, op.Handle, op.NoEffect = runlog.OpFailed, nil, perr.NoEffect
	message := perr.Message
	if message == "" && perr.Err != nil {
		message = perr.Err.Error()
	}
	op.Error = &runlog.OpError{Kind: perr.Kind, Code: perr.Code, Message: message, RequestID: perr.RequestID}
	return op
}

// removeRemnant deletes what a failed create has left, so that the next attempt does not meet it.
func (w Executor) removeRemnant(ctx context.Context, p provider.Provider, req provider.Request, physicalID string, until time.Time) error {
	req.PhysicalID = physicalID
	req.Previous, req.Properties = req.Properties, nil
	req.Token += remnantToken
	progress, err := p.Delete(ctx, req)
	for err == nil && !progress.Done {
		if progress.Handle == nil || w.Clock.Now().Add(progress.RetryAfter).After(until) {
			return errRemains
		}
		if err = w.Clock.Sleep(ctx, progress.RetryAfter); err == nil {
			progress, err = p.Poll(ctx, req, *progress.Handle)
		}
	}
	if err == nil && progress.Skipped != "" {
		return errRemains
	}
	return err
}

// errRemains: a remnant could not be removed in the time that there was.
var errRemains = errors.New("it still exists")

// halfway notes how far an update has come that has failed for good: services change one property after the other, and
// leave what they have changed. It asks the service, and what it reports as it was to be is recorded so, in op.After.
// Without that a deploy that asks for the values from before would find them recorded, and leave the others in place.
//
// Where the service can't be asked, the record stays as it was. Properties that hold secrets are left out: their record
// does not tell what they are.
func (w Executor) halfway(ctx context.Context, p provider.Provider, req provider.Request, call attempted, op runlog.Op) (runlog.Op, error) {
	op.After = nil
	if call.before == nil || !runstore.CodeTouched(op) || retry.Due(op) {
		return op, nil
	}
	read := req
	read.Previous = call.before.Properties
	found, err := p.Read(ctx, read)
	if err != nil {
		if ctx.Err() != nil {
			return op, fmt.Errorf("reading %s after its update has failed: %w", op.LogicalID, ctx.Err())
		}
		return op, nil
	}
	after := *call.before
	after.Properties = workingstate.Arrived(call.before.Properties, call.before.ObservedProperties, call.recorded, req.Properties, found.Properties)
	if reflect.DeepEqual(after.Properties, call.before.Properties) {
		return op, nil
	}
	if op.After, err = format.Marshal(&after); err != nil {
		return op, fmt.Errorf("encoding how far the update of %s has come: %w", op.LogicalID, err)
	}
	return op, nil
}
