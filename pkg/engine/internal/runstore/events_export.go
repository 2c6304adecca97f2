package runstore

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Export writes the events of a finished stack run next to the stack's state, in cdkd's format (docs/maintainers/state-format.md#events), so that both
// tools show the same history. It is best effort, like the events themselves. end is the terminal event, which the log may not list yet.
func (w EventWriter) Export(ctx context.Context, h runlog.Header, end runlog.Event) {
	if h.Kind != runlog.KindStack {
		return
	}
	events, err := w.Log.Events(ctx, h.RunID, "")
	if !slices.ContainsFunc(events, func(ev runlog.Event) bool { return ev.ID == end.ID }) {
		events = append(events, end)
	}
	if w.Background != nil {
		w.Background(func() {
			// The write outlasts its step, but not the step's deadline. After that, another stack may have the address.
			detached := context.WithoutCancel(ctx)
			if deadline, ok := ctx.Deadline(); ok {
				var cancel context.CancelFunc
				detached, cancel = context.WithDeadline(detached, deadline)
				defer cancel()
			}
			w.export(detached, h, events, err)
		})
		return
	}
	w.export(ctx, h, events, err)
}

func (w EventWriter) export(ctx context.Context, h runlog.Header, events []runlog.Event, err error) {
	files := w.States.Of(h.State())
	if err == nil && h.Result == runlog.ResultFailed && h.Decision == 0 && !h.AccountPrefix && w.States.Account() != "" {
		// The run may have ended before it confirmed its address, and the stack of another account may be stored there.
		files, err = w.States.Find(ctx, h.Stack)
	}
	if err == nil {
		err = files.WriteDeployment(ctx, cdkdEvents(h, events), state.DeploymentRun{
			RunID: h.RunID, Command: string(h.Command), Result: cdkdResult(h.Result),
			StartedAt: state.DeploymentTime(h.StartedAt), FinishedAt: state.DeploymentTime(h.FinishedAt),
		})
	}
	if err != nil {
		w.Logger.WarnContext(ctx, "the run's events could not be written next to the state", "run", h.RunID, "error", err)
	}
}

// cdkdResult converts a result for cdkd. cdkd has no PARTIAL, so that becomes FAILED.
func cdkdResult(r runlog.Result) string {
	if r == runlog.ResultSucceeded {
		return string(runlog.ResultSucceeded)
	}
	return string(runlog.ResultFailed)
}

// cdkdEvents converts events to cdkd's format, and omits those that cdkd has no type for.
func cdkdEvents(h runlog.Header, events []runlog.Event) []state.DeploymentEvent {
	runlog.InOrder(events)
	var out []state.DeploymentEvent
	for _, ev := range events {
		d := state.DeploymentEvent{
			Timestamp: state.DeploymentTime(ev.Time), EventType: string(ev.Type), StackName: h.Stack.Name,
			LogicalID: ev.LogicalID, ResourceType: ev.ResourceType, PhysicalID: ev.PhysicalID,
		}
		undo := operation.RoleOf(ev.Subject()).Undo
		switch ev.Type {
		case runlog.RunStarted:
			d.Command = string(h.Command)
			d.Region = h.Stack.Region
		case runlog.RunFinished:
			d.Result = cdkdResult(ev.Result)
			d.DurationMs = &ev.DurationMs
			if c := ev.Counts; c != nil {
				d.Counts = &state.DeploymentCounts{
					Created: c.Created, Updated: c.Updated + c.Replaced, Deleted: c.Deleted, Failed: c.Failed, Skipped: c.Skipped,
				}
			}
			if f := ev.Failure; f != nil {
				d.Error = &state.DeploymentError{Name: "DeploymentError", Message: f.Summary}
			}
		case runlog.RollbackStarted:
		case runlog.OpStarted, runlog.OpDone, runlog.OpFail, runlog.OpSkip, runlog.OpRetain:
			if undo && (ev.Type == runlog.OpStarted || ev.Type == runlog.OpSkip) {
				continue
			}
			if undo {
				// docs/maintainers/state-format.md#events
				d.EventType = "ROLLBACK_" + d.EventType
				d.PhysicalID = ""
			}
			d.Operation = ChangeType(plan.Action(ev.Action))
			d.Reason = ev.Message
			if ev.Type == runlog.OpDone {
				d.DurationMs = &ev.DurationMs
			}
			if ev.Error != nil {
				d.Error = &state.DeploymentError{
					Name: string(ev.Error.Kind), Message: ev.Error.Message, AWSErrorCode: ev.Error.Code, RequestID: ev.Error.RequestID,
				}
			}
		default:
			continue
		}
		out = append(out, d)
	}
	return out
}

// ChangeType returns cdkd's name for an action. cdkd calls a replacement an UPDATE.
func ChangeType(a plan.Action) string {
	switch a {
	case plan.ActionCreate:
		return state.ChangeCreate
	case plan.ActionDelete, plan.ActionForget:
		return state.ChangeDelete
	}
	return state.ChangeUpdate
}
