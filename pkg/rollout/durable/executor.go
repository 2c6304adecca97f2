package durable

import (
	"context"
	"errors"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
)

// InProcess implements Executions with a state machine executor in this process.
type InProcess struct {
	Executor *asl.Executor
	Machine  string // the ARN of the state machine
}

// Start implements Executions.
func (x InProcess) Start(ctx context.Context, name string, input []byte) error {
	if _, err := x.Executor.Start(ctx, x.Machine, name, input); !asl.IsExecutionAlreadyExists(err) {
		return err
	}
	return nil
}

// Ending implements Executions.
func (x InProcess) Ending(ctx context.Context, name string) (string, error) {
	arn := strings.Replace(x.Machine, ":stateMachine:", ":execution:", 1) + ":" + name
	if x.Executor.Carries(arn) {
		return "", nil
	}
	e, err := x.Executor.Describe(ctx, arn)
	if errors.Is(err, asl.ErrNotFound) {
		return "", ErrNotStarted
	}
	return strings.TrimSpace(string(e.Status) + " " + e.Cause), err
}

// Wake implements Executions.
func (x InProcess) Wake(_ context.Context, token string) error {
	_ = x.Executor.SendTaskSuccess(token, []byte("{}")) // An error only means that no task is waiting.
	return nil
}
