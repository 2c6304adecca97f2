// Package machines runs the control plane's real Step Functions state machines inside a test's process. It is separate from package
// testworld, so that testworld does not link the state machine interpreter.
package machines

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/shipped"
)

// ARNs holds the ARNs of the control plane's Step Functions state machines. New skips a state machine whose ARN is empty.
type ARNs struct{ Run, Settle, Rollout string }

// New returns a state machine executor that keeps its executions in memory. The executor is closed when the test ends. The state machines
// invoke the Lambda functions planner, provisioner, publisher, janitor and rollout.
func New(t testing.TB, arns ARNs, functions asl.Functions, clk clock.Clock) *asl.Executor {
	t.Helper()
	loaded, err := shipped.Machines(shipped.Names{
		Planner: "planner", Provisioner: "provisioner", Publisher: "publisher", Janitor: "janitor", RolloutFunction: "rollout",
		Run: arns.Run, Settle: arns.Settle, Rollout: arns.Rollout,
	})
	if err != nil {
		t.Fatalf("loading the state machines: %v", err)
	}
	x := &asl.Executor{Machines: loaded, Functions: functions, Store: asl.NewMemoryStore(), Clock: clk}
	t.Cleanup(func() {
		if err := x.Close(); err != nil {
			t.Errorf("closing the executor: %v", err)
		}
	})
	return x
}

// Handlers implements the Lambda functions that two of the control plane's state machines invoke, all with one deploy engine. The state
// machine "run" executes a command such as a deploy. The state machine "settle" recovers one that was interrupted.
type Handlers struct{ Engine *run.Engine }

// Invoke implements asl.Functions.
func (h Handlers) Invoke(ctx context.Context, function string, payload []byte) ([]byte, error) {
	switch function {
	case "planner":
		return Response(h.Engine.HandlePlanner(ctx, payload))
	case "provisioner":
		return Response(h.Engine.HandleProvisioner(ctx, payload))
	case "publisher":
		return Response(h.Engine.HandlePublisher(ctx, payload))
	case "janitor":
		return Response(h.Engine.HandleJanitor(ctx, payload))
	}
	return nil, asl.ErrFunctionNotFound
}

// Response converts the result of one of the engine's Lambda handlers to what Step Functions would receive. A run.HandlerError becomes a
// Lambda function error with the same name.
func Response(out []byte, err error) ([]byte, error) {
	if failed, ok := errors.AsType[*run.HandlerError](err); ok {
		return nil, &asl.FunctionError{Type: failed.Name, Message: failed.Error()}
	}
	return out, err
}

// Running reports whether an execution exists and has not ended.
func Running(ctx context.Context, x *asl.Executor, arn string) (bool, error) {
	execution, err := x.Describe(ctx, arn)
	if errors.Is(err, asl.ErrNotFound) {
		return false, nil
	}
	return execution.Status == asl.StatusRunning, err
}
