package runstore

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// EventWriter writes the events of runs. Events are best effort, because the engine relies only on the operations in the run log. So a
// failure is logged, and the run continues.
type EventWriter struct {
	Log    runlog.Store
	States stackstate.Bucket
	Clock  clock.Clock
	Logger *slog.Logger
	// Background, when set, runs work that no step has to wait for.
	Background func(do func())
	// Origins, by logical ID, are added to the events that have no origin.
	Origins map[string]construct.Origin
}

// Write writes events of one run.
func (w EventWriter) Write(ctx context.Context, events ...runlog.Event) {
	if len(events) == 0 {
		return
	}
	now := w.Clock.Now()
	for i := range events {
		events[i] = w.Complete(events[i], now)
	}
	if err := w.Log.Append(ctx, events...); err != nil {
		w.Logger.WarnContext(ctx, "an event could not be written", "run", events[0].RunID, "error", err)
	}
}

// Complete returns an event as Write stores it. The event gets the time now, unless it has one.
func (w EventWriter) Complete(e runlog.Event, now time.Time) runlog.Event {
	e = boundedEvent(e)
	e.Version = runlog.EventVersion
	e.Origin = cmp.Or(e.Origin, w.Origins[e.LogicalID])
	if e.Time.IsZero() {
		e.Time = now.UTC()
	}
	return e
}

// Operation writes the event of one operation.
func (w EventWriter) Operation(ctx context.Context, runID string, in OperationInput, op runlog.Op, t runlog.EventType) {
	w.Write(ctx, OperationEvent(runID, in, op, t))
}

// Progress writes the event that says what an operation waits for. An attempt can have many, so the ID also has their number. It has a
// digest of the message too, because a process that resumes the attempt may use a number again.
func (w EventWriter) Progress(ctx context.Context, runID string, in OperationInput, op runlog.Op) {
	ev := OperationEvent(runID, in, op, runlog.OpProgress)
	ev.ID += fmt.Sprintf("-%05d-%s", op.Reports, Digest(op.Waiting)[:8])
	ev.Message = op.Waiting
	ev.Advised = op.Advised
	w.Write(ctx, ev)
}

// OperationEvent returns the event of one operation.
func OperationEvent(runID string, in OperationInput, op runlog.Op, t runlog.EventType) runlog.Event {
	ev := runlog.Event{
		ID:        runlog.EventID(op.Wave, op.OpID, t, op.Attempt),
		Type:      t,
		RunID:     runID,
		Root:      in.Root,
		Command:   in.Command,
		Stack:     in.Stack,
		Account:   in.Account,
		Region:    in.Region,
		LogicalID: op.LogicalID, ResourceType: op.Type, Action: string(ReportedAction(op, in.Operation.Action)),
		Wave: op.Wave, Attempt: op.Attempt, Origin: in.Origin,
		PhysicalID: op.PhysicalID, Error: op.Error, Code: op.Code, Message: op.Reason, ChildRun: op.ChildRun,
		SecretHandler: secretHandler(in, op), Advised: op.Advised.In(op.Reason),
	}
	if t == runlog.OpRetry && op.Error != nil && op.Error.Kind == provider.KindDependencyViolation {
		ev.Message = in.InUseAdvice
		ev.Advised = in.InUseAdvised
	}
	if op.Status == runlog.OpFailed {
		ev.Requests = op.Requests
	}
	if t == runlog.OpDone {
		ev.Overwritten = DecodeOverwritten(op.Overwritten).Properties()
		ev.Reverted = cmp.Or(in.Revert, &Revert{}).Properties
	}
	if op.Status.Ended() {
		ev.DurationMs = DurationMs(op.StartedAt, op.FinishedAt)
		if !op.AcceptedAt.IsZero() {
			ev.SettlingMs = op.FinishedAt.Sub(op.AcceptedAt).Milliseconds()
		}
	}
	return ev
}

// DurationMs returns the time from start to end for an event. Zero means that an event has no duration, so a time of less than a
// millisecond counts as one.
func DurationMs(start, end time.Time) int64 {
	d := end.Sub(start)
	if d > 0 {
		d = max(d, time.Millisecond)
	}
	return d.Milliseconds()
}

// RunEvent returns an event about a whole run, for the caller to complete.
func RunEvent(h runlog.Header, wave int, t runlog.EventType) runlog.Event {
	var audit *runlog.Audit
	if t == runlog.RunStarted || t == runlog.ApprovalRequested || t == runlog.RunFinished {
		audit = h.Audit
	}
	return runlog.Event{
		ID: runlog.EventID(wave, "run", t, 0), Type: t, Audit: audit,
		RunID: h.RunID, Root: h.Root, Stack: h.Stack.Name, Account: h.Stack.Account, Region: h.Stack.Region, Command: h.Command,
	}
}

// TerminalEvent returns the last event of a run, which has its result.
func TerminalEvent(h runlog.Header) runlog.Event {
	ev := RunEvent(h, runlog.FinalWave, runlog.RunFinished)
	ev.Version = runlog.EventVersion
	ev.Time = h.FinishedAt
	ev.Result = h.Result
	ev.Counts = &h.Counts
	ev.Failure = h.Failure
	ev.DurationMs = DurationMs(h.StartedAt, h.FinishedAt)
	return ev
}

// WaitEvent returns the event that reports a wait. The same reason before the same decision has the same ID.
func WaitEvent(h runlog.Header, why runlog.Waiting) runlog.Event {
	subject := "wait."
	kind := runlog.Queued
	switch why.For {
	case runlog.ForApproval:
		kind = runlog.ApprovalRequested
	case runlog.ForLock:
		subject = "lock."
		kind = runlog.WaitingForLock
	}
	ev := RunEvent(h, 0, kind)
	ev.ID = runlog.EventID(h.Decision, subject+Digest(why.Reason)[:8], kind, 0)
	ev.Message = why.Reason
	ev.Advised = why.Advised
	return ev
}
