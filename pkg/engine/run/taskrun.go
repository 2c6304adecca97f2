package run

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Commands are the state commands, which package commands implements. A deploy moves and imports resources with their code.
type Commands interface {
	// Kind describes a state command. It returns the zero value for any other command.
	Kind(command runlog.Command) task.Kind
	// FindDueMoves returns what the request's file of moves means for the present state.
	FindDueMoves(ctx context.Context, states stackstate.Bucket, req request.Request) (planner.DueMoves, error)
	// Move makes moves in a session, as `slipway refactor` does. It returns them, and those of the parts that follow them.
	Move(ctx context.Context, s *task.Session, due []tasks.Move) (planner.MovePlan, error)
	planner.Importer
}

// isTask reports whether a command is a state command.
func (e *Engine) isTask(command runlog.Command) bool { return e.Commands.Kind(command).Turn != nil }

// ReadingSession returns a session for a command that only reads, and starts no run.
func (e *Engine) ReadingSession(req request.Request) *task.Session {
	return task.Reading(e.planner(), e.Clock, req)
}

// TaskReport returns the report of a task that has ended.
func TaskReport(ctx context.Context, e *Engine, runID string) (request.TaskReport, error) {
	return task.ReportOf(ctx, e.Objects, e.Vault, runID)
}

// taskRunner executes tasks.
func (e *Engine) taskRunner() task.Runner {
	return task.Runner{
		Planner: e.planner(), Clock: e.Clock, Events: e.events(), Locker: e.locker(), Mover: e.mover(),
		Reports: e.TaskReports, Linger: e.sleepRealTime, Close: e.closeHeader, Parks: e.mode().Distributed,
	}
}

// taskRun is the run of a state command. It has no plan and no waves: the planner function does its work, in one or more turns.
type taskRun struct{ *Engine }

// open takes a turn of the command, unless it waits for an approval or in the queue.
func (e taskRun) open(ctx context.Context, h runlog.Header) (step.Step, error) {
	runner := e.taskRunner()
	if e.mode().Admits {
		held, seen, err := e.passGateAsTask(ctx, &h)
		if held != nil || err != nil {
			return *cmp.Or(held, &step.Step{}), err
		}
		runner.Approved = seen
	}
	return runner.Turn(ctx, h, e.Commands.Kind(h.Command))
}

// next takes another turn.
func (e taskRun) next(ctx context.Context, _ runlog.Header, in PlannerInput) (step.Step, error) {
	h, err := e.ownHeader(ctx, in)
	if err != nil {
		return step.Step{}, err
	}
	return e.Engine.open(ctx, h)
}

// conclude is reached only by a Close that comes before the last turn, which closes the run itself.
func (e taskRun) conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	return deploymentRun(e).conclude(ctx, h)
}

func (e taskRun) recoverRun(ctx context.Context, h runlog.Header) (Settled, error) {
	return Settled{RunID: h.RunID, Settled: true}, e.taskRunner().Recover(ctx, h)
}

func (e taskRun) abandon(ctx context.Context, h runlog.Header) error {
	return deploymentRun(e).abandon(ctx, h)
}

func (e taskRun) unlock(ctx context.Context, h runlog.Header) error {
	return e.reportUnreleased(ctx, h, e.taskRunner().Unlock(ctx, h))
}
