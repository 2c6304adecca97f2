package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Kind describes one command that runs as a task.
type Kind struct {
	// Turn does the work, or a part of it. It must be idempotent, because it can be interrupted at any point and called again. If it
	// returns nil, the session is saved. If it returns diagnostics, the run fails and the changes since the last checkpoint are discarded.
	// After any other error, the turn is retried.
	Turn func(context.Context, *Session) error
	// ReadOnly is true if every run of the command is a dry run.
	ReadOnly bool
	// Creates is true if the command may write the first state of a stack, and therefore needs the stack's key in the bucket.
	Creates bool
}

// WaitingForMacros returns a Kind that calls turn, and requests another turn while a macro of its templates is still running.
func WaitingForMacros(turn func(context.Context, *Session) error) Kind {
	return Kind{Turn: func(ctx context.Context, s *Session) error {
		err := turn(ctx, s)
		if running := resolver.MacroStillRunning(err); running != nil {
			s.Again(running.Wait)
			return nil
		}
		return err
	}}
}

// Reports delivers reports to the caller of an admitted run. The same report may be delivered more than once.
type Reports interface {
	Finished(ctx context.Context, req request.Request, report request.TaskReport) error
}

// Runner executes the turns of tasks. It keeps nothing in memory between turns: each turn reads the request and the task file from the
// bucket, and first completes any save that was interrupted. Any process can therefore execute the next turn, or repeat one.
type Runner struct {
	planner.Planner
	Clock   clock.Clock
	Events  runstore.EventWriter
	Locker  lock.Locker
	Mover   stackstate.Mover
	Reports Reports // nil if there is no caller to report to
	// Approved has the ETags of the states that an approver has seen. It overrides request.Task.Seen.
	Approved map[string]string
	// Parks is true if the end of a run wakes the tasks that wait for its lock.
	Parks bool
	// Linger waits in real time, even if the clock is scaled.
	Linger func(context.Context, time.Duration) error
	// Close closes a run with a result.
	Close func(context.Context, runlog.Header, runlog.Result) (runlog.Header, error)
}

const (
	// A wait lasts at least 1/waitShare of the run's age, so that the execution's history grows only logarithmically with that age.
	waitShare = 100
	// longestWait leaves time to renew the locks.
	longestWait = state.LockTTL / 3
)

// Turn executes one turn of a run that has no result yet.
func (r Runner) Turn(ctx context.Context, h runlog.Header, kind Kind) (step.Step, error) {
	s, err := r.resume(ctx, h, runstore.TaskKey(h.RunID))
	if err != nil {
		return step.Step{}, err
	}
	if r.Approved != nil {
		options := s.taskOptions()
		options.Seen = r.Approved
		s.Request.Options.Task = &options
	}
	s.DryRun = kind.ReadOnly || s.taskOptions().DryRun
	s.creates = kind.Creates && !s.DryRun
	if s.file.Result == "" {
		if err := s.conclude(ctx, s.work(ctx, kind)); err != nil {
			return step.Step{}, err
		}
	}
	if s.file.Result == "" {
		if err := s.unlockOwners(ctx); err != nil {
			return step.Step{}, err
		}
		wait := s.nextTurn()
		wait.Park = r.Parks && s.waiting != nil && s.waiting.Run != ""
		return wait, s.recordWait(ctx)
	}
	return step.Step{RunID: h.RunID, Kind: step.Done, Decision: h.Decision + 1}, s.end(ctx)
}

// nextTurn returns the step that waits for the next turn.
func (s *Session) nextTurn() step.Step {
	wait := min(max(s.again, s.age()/waitShare, time.Second), longestWait)
	return step.Step{RunID: s.header.RunID, Kind: step.Wait, Decision: s.header.Decision + 1, Seconds: int((wait + time.Second - 1) / time.Second)}
}

// Preview is the outcome of one turn of Runner.Preview.
type Preview struct {
	// Again is set if the dry run needs another turn.
	Again    *step.Step
	Report   request.TaskReport
	Problems diag.Diagnostics
}

// Preview executes one turn of a dry run, for a task that has not started. It leaves the run NEW, and reports nothing to the caller. Once
// the dry run with this name has ended, later calls return its outcome.
func (r Runner) Preview(ctx context.Context, h runlog.Header, kind Kind, name string) (Preview, error) {
	r.Reports = nil
	s, err := r.resume(ctx, h, runstore.PreviewKey(h.RunID, name))
	if err != nil {
		return Preview{}, err
	}
	options := s.taskOptions()
	options.DryRun = true
	s.DryRun = true
	s.Request.Options.Task = &options
	if s.file.Result == "" {
		if err := s.conclude(ctx, kind.Turn(ctx, s)); err != nil {
			return Preview{}, err
		}
	}
	if s.file.Result == "" {
		return Preview{Again: new(s.nextTurn())}, nil
	}
	return Preview{Report: s.file.Report, Problems: s.file.Diagnostics}, nil
}

// Recover ends a run whose execution was interrupted. The caller must have fenced the run's header.
func (r Runner) Recover(ctx context.Context, h runlog.Header) error {
	s, err := r.resume(ctx, h, runstore.TaskKey(h.RunID))
	if err != nil {
		return err
	}
	if s.file.Result == "" {
		err := s.fail(ctx, diag.Diagnostics{{
			Severity: diag.Error, Code: "interrupted", Summary: "the run was interrupted", Detail: h.Interruption() + "; no state is partly changed",
			Next: "Run the command again.",
		}})
		if err != nil {
			return err
		}
	}
	return s.end(ctx)
}

// resume loads the request and the task file of a run, and completes its last save.
func (r Runner) resume(ctx context.Context, h runlog.Header, key string) (*Session, error) {
	s := &Session{Planner: r.Planner, Clock: r.Clock, runner: r, header: h}
	// An upload that was never admitted has no request.
	err := runstore.Get(ctx, r.Objects, runstore.RequestKey(h.RunID), &s.Request)
	if err != nil && !runstore.IsAbsent(err) {
		return nil, err
	}
	if s.file, err = readTaskFile(ctx, r.Objects, key); err != nil {
		return nil, err
	}
	return s, s.apply(ctx)
}

// work opens the run, checks for a cancellation, acquires the locks and calls the command.
func (s *Session) work(ctx context.Context, kind Kind) error {
	if h := s.header; h.Status == runlog.StatusNew && !s.inDeployment() {
		s.runner.Events.Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
		h.Status, h.Epoch, h.StartedAt = runlog.StatusOpen, 1, s.Clock.Now().UTC()
		h.Waiting = nil
		var err error
		if s.header, err = s.Planner.Runs.UpdateHeader(ctx, h); err != nil {
			return fmt.Errorf("opening run %s: %w", h.RunID, err)
		}
	}
	if err := s.checkCancellation(ctx); err != nil {
		return err
	}
	if err := s.lockAll(ctx); err != nil {
		return err
	}
	if kind.Creates {
		if err := s.refusePreviews(ctx); err != nil {
			return err
		}
	}
	return kind.Turn(ctx, s)
}

// checkCancellation returns diagnostics if the run was cancelled. Cancelling by stack name targets that stack's run.
func (s *Session) checkCancellation(ctx context.Context) error {
	runs := []runlog.Header{s.header}
	for _, child := range s.file.StackRuns {
		runs = append(runs, runlog.Header{RunID: s.headerOf(child.Stack).RunID})
	}

	stops, err := parallel.Map(runs, func(h runlog.Header) (*scheduler.Cancellation, error) {
		return scheduler.CancellationOf(ctx, s.Planner.Objects, h)
	})
	stop := cmp.Or(stops...)
	if err != nil || stop == nil {
		return err
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.Cancelled, Summary: stop.Summary(), Next: "Run the command again when you want the rest of it.",
	}}
}

// conclude saves the outcome of a turn. It returns an error only if the turn should be retried.
func (s *Session) conclude(ctx context.Context, outcome error) error {
	if outcome == nil {
		outcome = s.save(ctx, s.again == 0)
	}
	switch {
	case outcome == nil, errors.Is(outcome, errLocked):
		return nil
	case format.IsRefused(outcome), errors.Is(outcome, state.ErrLockLost):
		return s.fail(ctx, diag.From(outcome))
	}
	refused, err := runstore.AsDiagnostics(outcome)
	if err != nil {
		return err
	}
	return s.fail(ctx, refused)
}

// fail records in the task file that the run has failed.
func (s *Session) fail(ctx context.Context, why diag.Diagnostics) error {
	s.Note(why...)
	s.file.Result = runlog.ResultFailed
	if err := s.report(ctx); err != nil {
		return err
	}
	return s.file.write(ctx, s.Planner.Objects)
}

// report puts the report into the task file. The final report of an admitted dry run goes only to its caller, because it may contain a
// whole state.
func (s *Session) report(ctx context.Context) (err error) {
	if s.Report != nil {
		if s.file.Report.Body, err = format.Marshal(s.Report); err != nil {
			return fmt.Errorf("encoding the report of run %s: %w", s.header.RunID, err)
		}
	}
	if s.DryRun && s.file.Result != "" {
		return s.deliver(ctx)
	}
	return nil
}

func (s *Session) deliver(ctx context.Context) error {
	ofRollout := s.Request.Audit != nil && s.Request.Audit.Rollout != "" // A rollout reads the report from the task's file.
	if s.runner.Reports == nil || s.Request.From == "" || s.file.Delivered || ofRollout {
		return nil
	}
	report, err := s.file.callersReport(ctx, s.Planner.Sealing.Vault, s.header.RunID)
	if err != nil {
		return err
	}
	if err := s.runner.Reports.Finished(ctx, s.Request, report); err != nil {
		return err
	}
	s.file.Report = request.TaskReport{}
	s.file.SealedReport = nil
	s.file.Delivered = true
	return nil
}

// end closes a run whose task file has a result. It releases the locks first, so that a client that sees the run closed finds them free.
func (s *Session) end(ctx context.Context) error {
	// The process that recovers a run may lack the permission to deliver reports, and must still close the run.
	if err := s.deliver(ctx); err != nil && s.header.Status != runlog.StatusSettling {
		return err
	}
	unreleased := s.runner.release(ctx, s.header, s.file.Locks)
	if unreleased != nil && !awscall.Rejected(unreleased) {
		return unreleased
	}
	if err := s.closeStackRuns(ctx); err != nil {
		return err
	}
	s.header.Diagnostics = s.file.Diagnostics
	if unreleased != nil {
		s.header.Diagnostics = append(slices.Clip(s.header.Diagnostics), stackstate.LockNotReleased(addrs.StackRef{}, unreleased))
	}
	_, err := s.runner.Close(ctx, s.header, s.file.Result)
	return err
}
