package inprocess

import (
	"context"
	"fmt"
)

// StartExecution starts a named execution of the run state machine. As in Step Functions, an existing execution is left unchanged.
func (p *Plane) StartExecution(ctx context.Context, name string, input []byte) error {
	if _, err := p.executor.Start(ctx, runMachine, name, input); err != nil {
		return fmt.Errorf("starting execution %s: %w", name, err)
	}
	return nil
}

// WaitExecution waits until an execution that StartExecution has started has succeeded or failed.
func (p *Plane) WaitExecution(ctx context.Context, name string) error {
	if _, err := p.executor.Wait(ctx, runExecutions+name); err != nil {
		return fmt.Errorf("waiting for execution %s: %w", name, err)
	}
	return nil
}
