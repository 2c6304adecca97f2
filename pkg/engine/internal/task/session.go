package task

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/state/driftrecord"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Session is one turn of a task. A command uses it to read its input, to open stacks and to report. The command changes the opened stacks
// in memory. Their state is written only when the turn returns nil or calls Checkpoint.
//
// Opening a stack acquires its lock, except in a dry run, and reads its state once per turn. A Session is not safe for concurrent use.
type Session struct {
	Request request.Request
	// Planner has the stores and the providers.
	Planner planner.Planner
	Clock   clock.Clock
	// DryRun is true if the run holds no locks and saves no state. The command must not change anything in AWS.
	DryRun bool
	// Report is sent to the caller as JSON. If it is nil, the report of the previous turn is kept.
	Report any
	// Accepted has the resources whose drift ends with the next save of their states.
	Accepted []driftrecord.Reading

	runner Runner
	header runlog.Header
	file   *taskFile
	opened []*Stack
	memo   any
	again  time.Duration
	// creates is true if this turn may write the first state of a stack.
	creates bool
	// waiting describes the lock that has ended this turn, if one has.
	waiting *runlog.Waiting
	// began is set if the task belongs to a deployment.
	began time.Time
}

// maxDiagnostics limits the diagnostics that a run keeps, because they are stored in its header, whose size is limited. Errors are still
// added until there are twice as many.
const maxDiagnostics = 100

func (s *Session) taskOptions() request.Task { return *cmp.Or(s.Request.Options.Task, &request.Task{}) }

// age is the time since the task began, which does not include a wait for approval.
func (s *Session) age() time.Duration {
	began := cmp.Or(s.began, s.header.CreatedAt)
	if s.runner.Approved != nil {
		began = cmp.Or(s.header.StartedAt, s.Clock.Now())
	}
	return max(s.Clock.Now().Sub(began), 0)
}

// Input decodes the command's input. It refuses an unknown field, which may have been meant to restrict the command.
func (s *Session) Input(into any) error {
	raw := s.taskOptions().Input
	if len(raw) == 0 {
		return nil
	}
	if err := input.DecodeKnown(raw, into); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_submission", Summary: "the input of " + string(s.header.Command) + " can't be read", Detail: err.Error(),
			Next: "Use the release of Slipway that the control plane has.",
		}}
	}
	return nil
}

// Memo loads the value that this run last saved into pointer, and includes that value in every later save.
func (s *Session) Memo(pointer any) error {
	s.memo = pointer
	if len(s.file.Memo) == 0 {
		return nil
	}
	return runstore.Unmarshal(s.file.Memo, pointer)
}

// Again requests another turn after a delay of at least a second. The run keeps the locks of its stacks.
func (s *Session) Again(after time.Duration) { s.again = max(after, time.Second) }

// Note reports problems to the caller, without duplicates. If one is an error, the run fails, but its work is still saved.
func (s *Session) Note(problems ...diag.Diagnostic) {
	for _, d := range problems {
		room := maxDiagnostics
		if d.Severity == diag.Error {
			room += maxDiagnostics
		}
		if len(s.file.Diagnostics) < room && !slices.ContainsFunc(s.file.Diagnostics, d.Equal) {
			s.file.Diagnostics = append(s.file.Diagnostics, d)
		}
	}
}

// Partial warns about work that was skipped, and makes the result PARTIAL.
func (s *Session) Partial(d diag.Diagnostic) {
	d.Severity = diag.Warning
	s.file.Partial = true
	s.Note(d)
}

// Token returns a client token that depends only on the run and on parts.
func (s *Session) Token(parts ...string) string {
	return runstore.IdempotencyToken(s.header.RunID, runstore.Digest(parts...), s.header.Command, 1)
}

// Progress tells the caller what a long turn is doing. The run has one event for each message. It is safe for concurrent use.
func (s *Session) Progress(ctx context.Context, message string) {
	if s.header.Status != runlog.StatusOpen {
		return // Nobody follows a preview or a check.
	}

	ev := runstore.RunEvent(s.header, 0, runlog.TaskProgress)
	ev.ID = runlog.EventID(0, "run-"+runstore.Digest(message)[:12], runlog.TaskProgress, 0)
	ev.Message = message
	s.runner.Events.Write(ctx, ev)
}
