// Package command implements the command line. It parses flags, calls the engine through Plane, and chooses a view, which package views
// prints.
//
// Each command has its own file, with a struct for its flags, a function newX that describes the command and its flags, and a function runX
// that runs it. The flags that set the options of a request come from the table in package option.
//
// A command works with three values, each of which contains the one before:
//
//   - The Environment has the streams, the clock and the function that opens the Plane.
//   - The invocation has what the command line and the project's settings say. It is complete before the command starts.
//   - The backend has the open Plane, and finds stacks in it.
package command

import (
	"context"
	"crypto/tls"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The exit codes. Scripts rely on them.
const (
	ExitDone        = 0
	ExitFailed      = 1 // the command failed or was rejected, or `diff --fail` found differences
	ExitPartial     = 2 // finished, but something was skipped or left behind
	ExitInterrupted = 130
)

// Main runs the command line of this process and returns its exit code.
func Main() int {
	isolated.Serve()
	saveMemory()
	ctx, interrupts, stop := interruptible(context.Background())
	defer stop()
	env := &Environment{
		Streams:          views.NewStreams(os.Stdin, os.Stdout, os.Stderr, os.Getenv),
		Getenv:           os.Getenv,
		Clock:            clock.Real{},
		Open:             OpenPlane,
		evidence:         ownEvidence,
		waited:           startStopwatch(clock.Real{}),
		interrupts:       interrupts,
		packagedAssembly: takePackagedAssembly(),
	}
	defer env.Streams.KeepAlive(env.Clock)()
	return Run(ctx, env, os.Args[1:])
}

// Environment holds the commands' external dependencies, so that tests and benchmarks can replace them. All exported fields are required.
// Nothing assigns to its fields after it is created.
type Environment struct {
	Streams *views.Streams
	Getenv  func(string) string
	Clock   clock.Clock
	// Open opens the Plane for the mode that the flags select. The program uses OpenPlane.
	Open func(context.Context, GlobalFlags) (plane.Plane, error)
	// evidence returns a function that fetches the AWS logs that explain a failure. It may be nil.
	evidence func(GlobalFlags, diagnosis.Pause) diagnosis.Fetcher
	// waited measures how long the user has waited, which the command prints at the end. If it is nil, the command prints the duration of
	// its run instead.
	waited *stopwatch
	// interrupts reports a second Ctrl-C. It is nil if the command handles no signals.
	interrupts *interrupts
	// packagedAssembly is the directory of the control plane's assembly, if that was installed with npm.
	packagedAssembly string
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
		return exitError{ExitPartial}
	default:
		return exitError{ExitFailed}
	}
}

// Run runs one command line and returns its exit code. Only Main handles signals. Another caller interrupts the command by cancelling ctx
// with the cause ErrInterrupted.
func Run(ctx context.Context, env *Environment, args []string) int {
	return newInvocation(env).execute(ctx, args)
}

// exitCode returns the exit code for a command's error, and prints the error unless the command has already done so.
func exitCode(ctx context.Context, inv *invocation, cmd *cobra.Command, err error) int {
	if err == nil {
		return ExitDone
	}
	list := inv.global.login.problem(ctx, err)
	if exit, ok := errors.AsType[exitError](err); ok {
		inv.Streams.Diagnostics(list)
		return exit.code
	}
	if list == nil {
		list = withGuardrailAdvice(problems(cmd, err))
	}
	code := ExitFailed
	if errors.Is(context.Cause(ctx), ErrInterrupted) {
		code = ExitInterrupted
		list = diag.Errorf("interrupted", "").WithCode("interrupted")
	}
	if code != ExitInterrupted || !inv.untilInterrupted {
		inv.Streams.Diagnostics(list)
	}
	if wantsJSON(cmd) || asksForJSON(cmd, inv.global.cdk.line.Args) {
		if err := views.WriteJSON(inv.Streams.Out, failureDocument(inv.Streams, cmd, list)); err != nil {
			inv.Streams.Diagnostics(diag.From(err))
		}
	}
	return code
}

// problems converts an error to diagnostics, of which at least one has the severity Error.
func problems(cmd *cobra.Command, err error) diag.Diagnostics {
	if advice := awscall.CertificateAdvice(err); advice != "" {
		unverified, _ := errors.AsType[*tls.CertificateVerificationError](err)
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "certificate_untrusted", Summary: "the certificate of an AWS endpoint is not trusted",
			Detail: texts.JoinNonEmpty(": ", awscall.Name(err), unverified.Error()), Next: advice,
		}}
	}

	list := diag.From(err)
	if len(list) == 1 && list[0].Next == "" && awscall.Denied(err) {
		denied := list[0]
		denied.Next = "Allow the denied action. docs/reference/permissions.md lists what each command needs."
		return diag.Diagnostics{denied}
	}
	if !list.HasErrors() {
		list = append(list, diag.Diagnostic{Severity: diag.Error, Code: "command_failed", Summary: "slipway " + cmd.Name() + " failed"})
	}
	return list
}

func failureDocument(streams *views.Streams, cmd *cobra.Command, list diag.Diagnostics) any {
	first := *views.FirstError(list)
	if cmd.Annotations[jsonShape] == jsonResult {
		return views.ResultDocument{
			Result: runlog.ResultFailed, Runs: []views.RunDocument{}, Error: &first, Diagnostics: list,
			Simulated: streams.Simulated,
		}
	}
	return views.FailureDocument{Error: first, Diagnostics: list}
}
