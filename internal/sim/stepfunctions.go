package sim

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
)

// stepFunctions is a fake Step Functions client. A simulated process uses it to start and manage the executions that perform deploys.
type stepFunctions struct {
	pl *executionHost
	p  *process
}

// Start implements wiring.Machine.
func (s stepFunctions) Start(_ context.Context, name string, input []byte) error {
	return s.p.call(writes, "executions.Start", name, storeFaults, func() error {
		_, err := s.pl.executor.Start(context.Background(), runMachine, name, input)
		if asl.IsExecutionAlreadyExists(err) {
			return nil
		}
		return err
	})
}

// StartExecution implements trigger.Executions.
func (s stepFunctions) StartExecution(ctx context.Context, in *sfn.StartExecutionInput, _ ...func(*sfn.Options)) (*sfn.StartExecutionOutput, error) {
	if s.pl.w.outage("Step Functions", anyRunID.FindString(*in.Input)) {
		return nil, errStore
	}
	return &sfn.StartExecutionOutput{}, s.Start(ctx, *in.Name, []byte(*in.Input))
}

// Ending implements wiring.Machine.
func (s stepFunctions) Ending(ctx context.Context, name string) (ending *run.Refusal, err error) {
	err = s.p.call(reads, "executions.Ending", name, storeFaults, func() error {
		x, err := s.pl.w.executions.Get(ctx, runExecutions+name)
		if err == nil && x.Status != asl.StatusRunning && x.Status != asl.StatusSucceeded {
			ending = &run.Refusal{Error: cmp.Or(x.Error, string(x.Status)), Cause: x.Cause}
		}
		return nil
	})
	return orZero(ending, err)
}

// Wake implements wiring.Machine.
func (s stepFunctions) Wake(_ context.Context, token string) error {
	return s.p.call(starts, "executions.Wake", "", storeFaults, func() error {
		_ = s.pl.executor.SendTaskSuccess(token, []byte("{}")) // ignore the error that occurs if the task is no longer waiting
		return nil
	})
}
