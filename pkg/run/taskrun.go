package run

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/run/internal/task"
	"github.com/slipway-cdk/slipway/pkg/run/internal/task/kinds"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// TaskCommands are the commands that work on the records of stacks, as Options.Task tells them.
func TaskCommands() []runlog.Command { return kinds.Commands() }

// TaskReport returns what a task that has ended tells its caller.
func TaskReport(ctx context.Context, e *Engine, runID string) (request.TaskReport, error) {
	return task.ReportOf(ctx, e.Objects, runID)
}

// tasksOf carries out tasks.
func tasksOf(e *Engine) task.Runner {
	reports, _ := e.Reports.(task.Reports)
	return task.Runner{
		Planner: e.planner(), Clock: e.Clock, Events: e.events(), Desk: e.queue().desk(), Mover: e.mover(),
		Reports: reports, Linger: e.linger, Close: e.header().closeHeader,
	}
}

// taskTurn takes a turn of a task, unless it waits for an approval or in the queue.
func (e *Engine) taskTurn(ctx context.Context, h runlog.Header) (step.Step, error) {
	runner := tasksOf(e)
	if e.Admission != nil {
		held, seen, err := e.gate().passTask(ctx, &h)
		if held != nil || err != nil {
			return *cmp.Or(held, &step.Step{}), err
		}
		runner.Approved, h.Waiting = seen, nil
	}
	return runner.Turn(ctx, h, kinds.Of(h.Command))
}
