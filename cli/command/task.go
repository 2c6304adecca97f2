package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/cli/views/pipeline"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// taskFlags are shared by the commands that inspect or edit state.
type taskFlags struct {
	Yes    bool
	DryRun bool
	JSON   bool
	given  option.Given
}

// register adds the flags of a command that edits state. name is the command as a user types it after "slipway".
func (f *taskFlags) register(cmd *cobra.Command, name string) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
		fs.BoolVar(&f.DryRun, "dry-run", false, "show the changes and stop")
	})
	addOptionFlags(cmd, name, &f.given)
	f.registerReading(cmd)
}

// registerReading registers only the flags that apply to a read-only command.
func (f *taskFlags) registerReading(cmd *cobra.Command) {
	jsonFlag(cmd, &f.JSON, "print one JSON document")
}

// taskCall is the request for a task, which is a run that inspects or edits state.
type taskCall struct {
	command runlog.Command
	input   any
	stacks  []*assembly.Stack
	// asm is the cloud assembly. It is set only if the command needs the stacks' templates and parameters.
	asm        *assembly.Assembly
	parameters map[string]map[string]string
	options    request.Options
	dryRun     bool
	seen       map[string]string
	// changes is true if the command goes on to change something. Only then may the task recover interrupted runs.
	changes bool
	// outcome is the message to print after the task has changed something.
	outcome diag.Text
}

// taskOutcome is the result of a task (a run that inspects or edits state). Report holds the task's findings, and is nil if there are none.
type taskOutcome[R any] struct {
	Header runlog.Header
	Report *R

	seen                map[string]string
	dryRun, interrupted bool
}

// runTask submits a task and waits for it. A failed run is reported in the outcome, and not as an error.
func runTask[R any](ctx context.Context, b *backend, t taskCall) (taskOutcome[R], error) {
	runID, err := b.submitTask(ctx, t)
	if err != nil {
		return taskOutcome[R]{dryRun: t.dryRun}, err
	}
	return awaitTask[R](ctx, b, t, runID)
}

// submitTask starts the run of a task.
func (b *backend) submitTask(ctx context.Context, t taskCall) (runID string, _ error) {
	if wait := t.options.WaitForLock; wait < 0 || wait > run.MaxWaitForLock {
		return "", usage("--wait-for-lock must be between 0 and 2h", "")
	}
	asked, err := format.Marshal(t.input)
	if err != nil {
		return "", fmt.Errorf("encoding the input of %s: %w", t.command, err)
	}
	t.options.StateAccount = b.selector.Scope.StateAccount
	if in, ok := t.input.(tasks.HandoverInput); ok && t.command == tasks.Migrate && !in.Abort {
		t.options.KeepAssets = b.global.CDKStorage
	}
	if t.asm != nil {
		t.options.Tags = merged(t.options.Tags, b.settings.tags)
	}
	t.options.Task = &request.Task{Input: asked, Templates: t.asm != nil, DryRun: t.dryRun, Seen: t.seen}
	if t.options.StateFormat, err = state.ParseFormat(b.Getenv(state.FormatVariable)); err != nil {
		return "", err
	}
	b.Streams.Working("Working on " + subject(t.stacks))
	return b.plane.Submit(ctx, t.asm, t.stacks, run.Submission{
		Command: t.command, Options: t.options, Parameters: t.parameters, ReadOnly: !t.changes,
		Caller: caller(b.Getenv), SourceURL: pipeline.SourceURL(b.Getenv),
	})
}

// awaitTask waits for the run of a task, and reads its report.
func awaitTask[R any](ctx context.Context, b *backend, t taskCall, runID string) (out taskOutcome[R], err error) {
	out.dryRun = t.dryRun
	stop := b.showProgress(ctx, t, runID)
	out.Header, err = b.awaitOrCancel(ctx, runID)
	stop()
	if err != nil {
		return out, err
	}

	report, err := b.plane.Capabilities().TaskReport(context.WithoutCancel(ctx), runID)
	if err == nil && len(report.Body) > 0 {
		err = format.Unmarshal(report.Body, &out.Report)
	}
	if err == nil && out.Report == nil && out.Header.Result != runlog.ResultFailed {
		err = errors.New("the run has finished, but its report is missing")
	}
	if err != nil {
		return out, fmt.Errorf("reading the report of run %s: %w", runID, err)
	}
	out.seen, out.interrupted = report.Seen, ctx.Err() != nil
	return out, nil
}

// showProgress prints the progress of a task, if its command reports any, until stop is called.
func (b *backend) showProgress(ctx context.Context, t taskCall, runID string) (stop func()) {
	checksDrift := slices.Contains([]runlog.Command{tasks.Drift, tasks.DriftAccept, tasks.DriftRevert}, t.command)
	migrates := t.command == tasks.Migrate && !t.dryRun
	if !checksDrift && !migrates {
		return func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	can := b.plane.Capabilities()
	var following sync.WaitGroup
	following.Go(func() { b.Streams.FollowTask(ctx, b.plane.Log(), cmp.Or(can.Clock, b.Clock), can.FollowEvery, runID) })
	return func() {
		cancel()
		following.Wait()
	}
}

// awaitOrCancel waits for a run to end. The first Ctrl-C cancels the run, and the second stops waiting.
func (b *backend) awaitOrCancel(ctx context.Context, runID string) (runlog.Header, error) {
	waiting, leave := context.WithCancelCause(context.WithoutCancel(ctx))
	defer leave(nil)
	done := make(chan struct{})
	var listening sync.WaitGroup
	listening.Go(func() {
		b.cancelOnInterrupt(ctx, runID, done, func(text string) { b.Streams.Notice("%s", text) }, leave)
	})
	if b.plane.Capabilities().Queries != nil {
		listening.Go(func() { noticeApproval(ctx, b.Streams, b.plane.Log(), runID, done) })
	}
	defer listening.Wait()
	defer close(done)
	return b.plane.Wait(waiting, runID)
}

// end prints a task's diagnostics, and its JSON document if asJSON is set. It returns the exit code as an error.
func (o taskOutcome[R]) end(streams *views.Streams, asJSON bool) error {
	found := headerDiagnostics(o.Header)
	streams.Diagnostics(found)
	if asJSON {
		doc := views.TaskDocument[R]{
			Result: o.Header.Result, RunID: o.Header.RunID, DryRun: o.dryRun, Report: o.Report, Error: views.FirstError(found), Diagnostics: found,
			Simulated: streams.Simulated,
		}
		if err := views.WriteJSON(streams.Out, doc); err != nil {
			return err
		}
	}
	if o.interrupted {
		return exitError{ExitInterrupted}
	}
	return exitAfter(o.Header.Result, o.Header.Diagnostics)
}

// changeState runs a command that edits a stack's state. It first shows a dry run and asks for confirmation, and then applies the edit to
// the same version of the state. --yes skips the dry run.
//
// show prints the result of either run, and returns true if that result contains any changes.
func changeState[R any](ctx context.Context, b *backend, t taskCall, f taskFlags, question string, show func(io.Writer, R) bool) error {
	t.options.WaitForLock = int(f.given.LockTimeout.Seconds())
	t.options.Force = f.given.Force
	t.dryRun = f.DryRun || !f.Yes
	t.changes = !f.DryRun
	out, err := runTask[R](ctx, b, t)
	if err != nil {
		return err
	}
	w := b.Streams.Out
	if f.JSON {
		w = b.Streams.Err
	}
	anything := out.Report != nil && show(w, *out.Report)
	if anything && !f.Yes && !f.DryRun && !out.interrupted && out.Header.Result != runlog.ResultFailed {
		b.Streams.Diagnostics(out.Header.Diagnostics)
		if err := confirm(ctx, b.Streams, question); err != nil {
			return err
		}
		t.dryRun = false
		t.seen = out.seen
		if out, err = runTask[R](ctx, b, t); err != nil {
			return err
		}
	}
	switch {
	case anything && out.dryRun:
		b.Streams.Notice("Nothing was changed.")
	case anything && out.Header.Result == runlog.ResultSucceeded:
		b.Streams.Notice("Done in run %s.", out.Header.RunID)
		if t.outcome.Plain != "" {
			b.Streams.Notice("%s", t.outcome)
		}
	}
	return out.end(b.Streams, f.JSON)
}

// confirm asks a question, and returns an error unless the answer is yes.
func confirm(ctx context.Context, streams *views.Streams, question string) error {
	if !streams.InTerminal {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "approval is needed, but Slipway can't prompt for it", Detail: "standard input is not a terminal",
			Next: "Review the changes, then repeat the command with --yes.",
		}}
	}
	yes, err := streams.Ask(ctx, question)
	if err == nil && !yes {
		err = diag.Errorf("nothing was changed", "it was not approved").WithCode("not_approved")
	}
	return err
}
