package inprocess

import (
	"context"
	"encoding/json"
	"errors"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/shipped"
)

// These are the names of the Lambda functions and the ARNs of the state machines that this package runs locally. The ARNs don't exist in
// AWS, and only need to be well-formed.
const (
	plannerFunction     = "slipway-planner"
	provisionerFunction = "slipway-provisioner"
	publisherFunction   = "slipway-publisher"
	janitorFunction     = "slipway-janitor"
	rolloutFunction     = "slipway-rollout"
	rolloutMachine      = "arn:aws:states:us-east-1:000000000000:stateMachine:slipway-rollout"
	runMachine          = "arn:aws:states:us-east-1:000000000000:stateMachine:slipway-run"
	recoveryMachine     = "arn:aws:states:us-east-1:000000000000:stateMachine:slipway-settle"
	runExecutions       = "arn:aws:states:us-east-1:000000000000:execution:slipway-run:"
)

// machines loads the state machine definitions that ship with Slipway. Lambda's time limit does not apply to builds and uploads here,
// and the scheduler may make a wave wider than Step Functions allows.
var machines = sync.OnceValues(func() (map[string]*asl.Machine, error) {
	loaded, err := shipped.Machines(shipped.Names{
		Planner: plannerFunction, Provisioner: provisionerFunction, Publisher: publisherFunction, Janitor: janitorFunction,
		Run: runMachine, Settle: recoveryMachine, RolloutFunction: rolloutFunction, Rollout: rolloutMachine,
	})
	if err != nil {
		return nil, err
	}
	loaded[runMachine] = loaded[runMachine].WithoutTimeout("Publish asset").WithConcurrencyField("Run wave", "width")
	return loaded, nil
})

// ended is called when a state machine execution ends. If the execution was deploying one stack, ended wakes the parent run, which covers
// the whole deploy and waits for its stacks.
func (p *Plane) ended(x asl.Execution) {
	var of struct {
		RunID string `json:"runId"`
	}
	if x.Machine != runMachine || json.Unmarshal(x.Input, &of) != nil {
		return
	}
	// Wake the parent run, which waits for its stacks. Errors can be ignored, because the parent also polls for the end of each stack's
	// run.
	h, err := p.Engine.Log.Header(context.Background(), of.RunID)
	if err != nil || h.Parent == "" {
		return
	}
	if parent, err := p.Engine.Log.Header(context.Background(), h.Parent); err == nil {
		p.executor.Wake(runExecutions + parent.Execution)
	}
}

// functions calls the deploy engine's Lambda handlers inside this process. As in Lambda, payloads are JSON, and each error has a type name.
type functions struct{ plane *Plane }

// Invoke implements asl.Functions.
func (f functions) Invoke(ctx context.Context, name string, payload []byte) ([]byte, error) {
	if f.plane.Fresh != nil && !f.plane.Fresh() {
		// This process was suspended for so long that another process may have taken over its runs. This process must therefore send no
		// more requests. Retrying the invocation could never succeed, so stop executing the runs.
		f.plane.abandonRuns(suspension(name))
		return nil, errSuspended
	}
	var out []byte
	var err error
	engine := f.plane.Engine
	if f.plane.Invoking != nil {
		ctx = f.plane.Invoking(ctx, name)
	}
	switch name {
	case plannerFunction:
		out, err = engine.HandlePlanner(ctx, payload)
	case provisionerFunction:
		out, err = engine.HandleProvisioner(ctx, payload)
	case publisherFunction:
		out, err = engine.HandleUntimedPublisher(ctx, payload)
	case janitorFunction:
		out, err = engine.HandleJanitor(ctx, payload)
	case rolloutFunction:
		out, err = f.plane.rollouts().handle(ctx, payload)
	default:
		return nil, asl.ErrFunctionNotFound
	}
	if err != nil && f.plane.Unwritable != nil && f.plane.Unwritable(err) {
		f.plane.abandonRuns(err)
	}
	if failed, ok := errors.AsType[*run.HandlerError](err); ok {
		name := failed.Name
		if name == run.ErrorUnavailable && !awscall.Temporary(err) {
			// Report the error as permanent, so that it is not retried. Unlike an AWS outage, a problem with the user's disk, network or
			// credentials won't go away by itself.
			name = run.ErrorRejected
		}
		return nil, &asl.FunctionError{Type: name, Message: failed.Error()}
	}
	return out, err
}

// suspension returns the error to show if this process was suspended for so long that it had to stop executing its runs. The argument names
// the Lambda handler that was about to be invoked.
func suspension(function string) error {
	if function == rolloutFunction {
		return pausedBy(errSuspended)
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.ProcessSuspended, Summary: "the run was interrupted", Detail: errSuspended.Error(),
		Next: "Run the command again. It recovers the interrupted run and continues.",
	}}
}
