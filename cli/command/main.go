// Package command implements the command line. It parses flags, calls the engine through Plane, and chooses a view, which package views
// prints. Each command has its own file.
package command

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/isolated"
	"github.com/slipway-cdk/slipway/internal/util/activity"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// The exit codes. Scripts rely on them.
const (
	exitDone        = 0
	exitFailed      = 1 // the command failed or was rejected, or `diff --fail` found differences
	exitPartial     = 2 // finished, but something was skipped or left behind
	exitInterrupted = 130
)

// Main runs the command line of this process and returns its exit code.
func Main() int {
	isolated.Serve()
	saveMemory()
	started := readLaunch()
	env := &environment{
		streams:          views.NewStreams(os.Stdin, os.Stdout, os.Stderr, os.Getenv),
		getenv:           os.Getenv,
		clock:            clock.Real{},
		open:             openPlane,
		evidence:         ownEvidence,
		waited:           startStopwatch(clock.Real{}),
		atPrompt:         leadsProcessGroup(started.pid),
		packagedAssembly: started.assembly,
	}
	ctx, interrupts, stop := interruptible(context.Background(), started.echo)
	env.interrupts = interrupts
	defer stop()
	defer env.streams.KeepAlive(env.clock)()
	return execute(ctx, env, os.Args[1:])
}

// environment holds the commands' external dependencies, so that tests can replace them.
type environment struct {
	streams *views.Streams
	getenv  func(string) string
	clock   clock.Clock
	open    func(context.Context, globalFlags) (Plane, error)
	// evidence returns a function that fetches the AWS logs that explain a failure. It may be nil.
	evidence func(globalFlags) diagnosis.Fetcher
	// json is true if the command prints a JSON document.
	json bool
	// mode holds the flags, such as --local, that are added to the commands that Slipway suggests in its messages.
	mode modeFlags
	// requests stores the app flags of earlier runs, so that suggested commands can repeat those flags.
	requests savedRequests
	// scope limits the command to the stacks of an account or region.
	scope scope
	// home has the default account and region for stacks. It is set once the Plane is open.
	home    diagnosis.Home
	reports reports
	// warned has the warnings that were already shown while following the run.
	warned shownWarnings
	// settings are the cdk.json settings that are in effect.
	settings appliedSettings
	// global holds the global flags. They are needed to run the CDK app when a construct path must be resolved to a stack or a resource.
	global *globalFlags
	// app holds the flags, such as --app and --context, for running the CDK app when a construct path must be resolved.
	app appFlags
	// addressed caches the CDK app's stacks and resources, after the app was run to look up a name or a construct path.
	addressed *addressedApp
	// templateStack names the stack if the app is a template file. If it is empty, the file names the stack.
	templateStack string
	// command is the name of the command, such as "runs list".
	command string
	// assembly is the lock on the cloud assembly. leavesAssembly is true if a later command is meant to find it in its usual directory.
	assembly       outdir.Lease
	leavesAssembly bool
	// ownOutput detects files that the CDK app itself writes, so that they don't trigger another deploy. It is set only while the watch
	// command runs an app.
	ownOutput *ownOutput
	// packagedAssembly is the directory of the control plane's assembly, if that was installed with npm.
	packagedAssembly string
	// atPrompt is true if the command leads its own process group, which indicates an interactive shell instead of a script.
	atPrompt bool
	// advised is true once the user was told how to speed up the app.
	advised bool
	// waited measures how long the user has waited, which the command prints at the end. If it is nil, the command prints the duration of
	// its run instead.
	waited *stopwatch
	// interrupts reports a second Ctrl-C. It is nil if the command handles no signals.
	interrupts *interrupts
	// stop cancels the command.
	stop context.CancelCauseFunc
	// unfinished is the advice to print if the credentials expire while the command is showing a run's progress.
	unfinished string
}

// exitError carries the exit code of a command that has already printed its errors.
type exitError struct{ code int }

func (e exitError) Error() string { return "the command failed" }

// exitOf converts a deployment's result to an error that carries the exit code.
func exitOf(r runlog.Result) error {
	switch r {
	case runlog.ResultSucceeded:
		return nil
	case runlog.ResultPartial:
		return exitError{exitPartial}
	default:
		return exitError{exitFailed}
	}
}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, env *environment, args []string) int {
	env.streams.Asking = env.waited.pause
	ctx, env.stop = context.WithCancelCause(ctx)
	defer env.stop(nil)
	defer env.assembly.Release()
	ctx = activity.With(ctx, &activity.Board{Print: env.streams.PrintBuildLine})
	root := newRoot(env)
	env.global.cdk.line = cdkcli.Rewrite(root, args)
	yieldToStack(root, env.global.cdk.line.Args)
	root.SetArgs(env.global.cdk.line.Args)
	cmd, err := root.ExecuteContextC(ctx)
	return env.reports.write(ctx, env.streams, env.exitCode(ctx, cmd, err))
}

// exitCode returns the exit code for a command's error, and prints the error unless the command has already done so.
func (env *environment) exitCode(ctx context.Context, cmd *cobra.Command, err error) int {
	if err == nil {
		return exitDone
	}
	list := env.loginProblem(ctx, err)
	if exit, ok := errors.AsType[exitError](err); ok {
		env.streams.Diagnostics(list)
		return exit.code
	}
	if list == nil {
		list = withGuardrailAdvice(problems(cmd, err))
	}
	code := exitFailed
	if errors.Is(context.Cause(ctx), errInterrupted) {
		code = exitInterrupted
		list = diag.Errorf("interrupted", "")
	}
	env.streams.Diagnostics(list)
	if wantsJSON(cmd) {
		if err := views.WriteJSON(env.streams.Out, env.failureDocument(cmd, list)); err != nil {
			env.streams.Diagnostics(diag.From(err))
		}
	}
	return code
}

// problems converts an error to diagnostics, of which at least one has the severity Error.
func problems(cmd *cobra.Command, err error) diag.Diagnostics {
	list := diag.From(err)
	if !list.HasErrors() {
		list = append(list, diag.Diagnostic{Severity: diag.Error, Summary: "slipway " + cmd.Name() + " failed"})
	}
	return list
}

func (env *environment) failureDocument(cmd *cobra.Command, list diag.Diagnostics) any {
	first := *views.FirstError(list)
	if cmd.Annotations[jsonShape] == jsonResult {
		return views.ResultDocument{
			Result: runlog.ResultFailed, Runs: []views.RunDocument{}, Error: &first, Diagnostics: list,
			Simulated: env.streams.Simulated,
		}
	}
	return views.FailureDocument{Error: first, Diagnostics: list}
}
