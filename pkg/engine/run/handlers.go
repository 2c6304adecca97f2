package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These are the error names that the state machine sees when a function fails. Its Retry rules retry Unavailable and Throttled for
// hours, and Rejected for less than a minute, which lets a new IAM policy take effect. The other errors
// end the execution, and the settle state machine then recovers the run.
const (
	ErrorUnavailable = "Slipway.Unavailable" // a store or service failed, and the same call may succeed later
	ErrorThrottled   = "Slipway.Throttled"   // AWS has throttled a request of the function
	ErrorRejected    = "Slipway.Rejected"    // AWS has denied a request of the function, or found it invalid
	ErrorFenced      = "Slipway.Fenced"      // another process is recovering this run
	ErrorLockLost    = "Slipway.LockLost"    // this run no longer holds the stack's lock
	ErrorBadRequest  = "Slipway.BadRequest"  // the payload is not valid
	ErrorUnreadable  = "Slipway.Unreadable"  // a stored document is damaged, or a newer release wrote it
)

// HandlerError is a function's failure with the name that the state machine sees.
type HandlerError struct {
	Name string
	Err  error
}

// Error implements error.
func (e *HandlerError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *HandlerError) Unwrap() error { return e.Err }

// withErrorName wraps an error in a HandlerError with the name that fits it.
func withErrorName(err error) error {
	var already *HandlerError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &already):
		return err
	case errors.Is(err, runlog.ErrFenced):
		return &HandlerError{Name: ErrorFenced, Err: err}
	case errors.Is(err, state.ErrLockLost):
		return &HandlerError{Name: ErrorLockLost, Err: err}
	case awscall.Throttled(err):
		return &HandlerError{Name: ErrorThrottled, Err: err}
	case format.IsRefused(err):
		return &HandlerError{Name: ErrorUnreadable, Err: err}
	case awscall.Rejected(err), errors.Is(err, runlog.ErrNotFound), runstore.IsAbsent(err):
		return &HandlerError{Name: ErrorRejected, Err: err}
	}
	return &HandlerError{Name: ErrorUnavailable, Err: err}
}

// handlerTimeout limits a call of a handler in every mode to Lambda's maximum timeout
// (https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html). A process that was suspended for longer must not write any
// more. An object that it has read may have been deleted and recreated since, which a conditional write can't detect. An untimed
// publisher is exempt, because it writes only its own operation, and only while the run has the epoch that it was given.
const handlerTimeout = 15 * time.Minute

// handle decodes a payload, calls fn for at most handlerTimeout, and encodes its response.
func handle[In, Out any](ctx context.Context, payload []byte, fn func(context.Context, In) (Out, error)) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, handlerTimeout)
	defer cancel()
	return handleUntimed(ctx, payload, fn)
}

// handleUntimed is handle without the time limit.
func handleUntimed[In, Out any](ctx context.Context, payload []byte, fn func(context.Context, In) (Out, error)) ([]byte, error) {
	var in In
	if err := runstore.Unmarshal(payload, &in); err != nil {
		return nil, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("reading the payload: %w", err)}
	}
	out, err := fn(ctx, in)
	if err != nil {
		return nil, withErrorName(err)
	}
	return format.Marshal(out)
}

// errOldStateMachine ends an execution whose definition would misread the planner's responses. The execution then has its run recovered.
var errOldStateMachine = errors.New("the planner can't continue this run, because its execution has the state machine of release 0.2.0 or earlier; " +
	"run the command again")

// HandlePlanner is the planner function. Its actions are admit, open, next, unstarted, await, park, close and explain.
func (e *Engine) HandlePlanner(ctx context.Context, payload []byte) ([]byte, error) {
	return e.handlePlanner(ctx, payload, proceedFor)
}

// handlePlanner is HandlePlanner with the time during which it begins further steps.
func (e *Engine) handlePlanner(ctx context.Context, payload []byte, limit time.Duration) ([]byte, error) {
	return handle(ctx, payload, func(ctx context.Context, in PlannerInput) (any, error) {
		switch in.Action {
		case ActionAdmit, ActionOpen, ActionNext, ActionClose:
			if !in.Proceed {
				return nil, &HandlerError{Name: ErrorBadRequest, Err: errOldStateMachine}
			}
			return e.proceed(ctx, in, limit)
		case ActionUnstarted:
			status, err := e.Unstarted(ctx, in)
			if err == nil && scheduler.Throttled(in.Refusal.Error, in.Refusal.Cause) {
				return ItemResult{Throttled: in.Op}, nil
			}
			return status, err
		case ActionAwait:
			return struct{}{}, e.notifier().Await(ctx, in.RunID, in.Decision, in.Token)
		case ActionPark:
			return struct{}{}, e.parkAtGate(ctx, in)
		case actionExplain:
			return e.explain(ctx, in.RunID), nil
		}
		return nil, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("the planner has no action %q", in.Action)}
	})
}

// HandleProvisioner is the provisioner function.
func (e *Engine) HandleProvisioner(ctx context.Context, payload []byte) ([]byte, error) {
	return handle(ctx, payload, func(ctx context.Context, in ProvisionInput) (any, error) {
		if in.Polling != nil {
			return e.poll(ctx, in)
		}
		return e.provision(ctx, in)
	})
}

// HandlePublisher is the publisher function.
func (e *Engine) HandlePublisher(ctx context.Context, payload []byte) ([]byte, error) {
	return handle(ctx, payload, e.Publish)
}

// HandleUntimedPublisher is the publisher function outside Lambda, where a build or an upload may take any time. It renews the lease of
// its operation, and stops if the run is cancelled.
func (e *Engine) HandleUntimedPublisher(ctx context.Context, payload []byte) ([]byte, error) {
	return handleUntimed(ctx, payload, func(ctx context.Context, in PublishInput) (OperationStatus, error) { return e.publish(ctx, in, true) })
}

// HandleJanitor is the janitor function. Its actions are settle and sweep.
func (e *Engine) HandleJanitor(ctx context.Context, payload []byte) ([]byte, error) {
	return handle(ctx, payload, func(ctx context.Context, in SettleInput) (any, error) {
		switch in.Action {
		case ActionSettle:
			settled, err := e.recoverRequested(ctx, in)
			if isDamage(err) {
				err = &HandlerError{Name: ErrorUnreadable, Err: err}
			}
			return settled, err
		case ActionSweep:
			return e.Sweep(ctx)
		}
		return nil, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("the janitor has no action %q", in.Action)}
	})
}
