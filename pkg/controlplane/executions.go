package controlplane

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// executions starts, inspects and wakes the Step Functions executions that carry out Slipway's commands, such as a deploy.
type executions struct {
	client *sfn.Client
	env    Environment
}

var _ run.Executions = executions{}

// Running implements run.Executions.
func (e executions) Running(ctx context.Context, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	out, err := e.client.DescribeExecution(ctx, &sfn.DescribeExecutionInput{
		ExecutionArn: aws.String(e.env.executionARN(name)), IncludedData: types.IncludedDataMetadataOnly,
	})
	var absent *types.ExecutionDoesNotExist
	switch {
	case errors.As(err, &absent):
		return false, execution.ErrUnknown
	case err != nil:
		return false, fmt.Errorf("describing execution %s: %w", name, err)
	}
	return out.Status == types.ExecutionStatusRunning || out.Status == types.ExecutionStatusPendingRedrive, nil
}

// Ending returns the reason why an execution failed, or nil if the execution has not failed.
func (e executions) Ending(ctx context.Context, name string) (*run.Refusal, error) {
	out, err := e.client.DescribeExecution(ctx, &sfn.DescribeExecutionInput{ExecutionArn: aws.String(e.env.executionARN(name))})
	var absent *types.ExecutionDoesNotExist
	switch {
	case errors.As(err, &absent):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("describing execution %s: %w", name, err)
	case out.Status == types.ExecutionStatusRunning || out.Status == types.ExecutionStatusSucceeded:
		return nil, nil
	}
	return &run.Refusal{Error: cmp.Or(aws.ToString(out.Error), "the status "+string(out.Status)), Cause: aws.ToString(out.Cause)}, nil
}

// Start starts an execution of the run state machine, unless an execution with that name already exists.
func (e executions) Start(ctx context.Context, name string, input []byte) error {
	_, err := e.client.StartExecution(ctx, &sfn.StartExecutionInput{
		StateMachineArn: aws.String(e.env.RunStateMachine.String()), Name: &name, Input: aws.String(string(input)),
	})
	if err != nil && awscall.Code(err) != "ExecutionAlreadyExists" {
		return fmt.Errorf("starting an execution: %w", err)
	}
	return nil
}

// HolderAlive implements run.Executions. It is meant to report whether the process that is working on an operation is still running. Lambda
// offers no way to find out, so it always returns true. Another process can therefore take over the operation only after the first one's
// lease (its time-limited claim) has expired.
func (executions) HolderAlive(context.Context, string) bool { return true }

// Wake completes the Step Functions task that waits for the given task token. If the task is no longer waiting, Wake still returns nil.
func (e executions) Wake(ctx context.Context, token string) error {
	_, err := e.client.SendTaskSuccess(ctx, &sfn.SendTaskSuccessInput{TaskToken: &token, Output: aws.String("{}")})
	if code := awscall.Code(err); code == "TaskTimedOut" || code == "TaskDoesNotExist" || code == "InvalidToken" {
		return nil
	}
	return err
}
