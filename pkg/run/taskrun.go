package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/run/internal/task"
	"github.com/slipway-cdk/slipway/pkg/run/internal/task/kinds"
	"github.com/slipway-cdk/slipway/pkg/run/request"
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
