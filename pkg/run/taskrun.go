package run

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// TaskReport returns what a task that has ended tells its caller.
func TaskReport(ctx context.Context, e *Engine, runID string) (request.TaskReport, error) {
	return statecmd.ReportOf(ctx, e.Objects, runID)
}

// tasksOf carries out tasks.
func tasksOf(e *Engine) statecmd.Runner {
	reports, _ := e.Reports.(statecmd.Reports)
	return statecmd.Runner{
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
	return runner.Turn(ctx, h, taskKinds[h.Command])
}
