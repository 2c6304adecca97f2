package command

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/cdkapp"
	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
	"github.com/slipway-cdk/slipway/cli/internal/outdir"
	"github.com/slipway-cdk/slipway/cli/internal/suggest"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// invocation is one command line. Its method prepare completes it before the command starts.
type invocation struct {
	*Environment
	// cmd is the command that runs.
	cmd    *cobra.Command
	global *GlobalFlags
	// json is true if the command prints a JSON document.
	json bool
	// settings are the cdk.json settings that are in effect.
	settings appliedSettings
	// app runs the CDK app.
	app *cdkapp.App
	// addressFlags holds the flags, such as --app and --context, for running the CDK app when a construct path must be resolved.
	addressFlags cdkapp.Flags
	// mode holds the flags, such as --local, that are added to the commands that Slipway suggests in its messages.
	mode suggest.Mode
	// requests stores the app flags of earlier runs, so that suggested commands can repeat those flags.
	requests suggest.Saved
	reports  reports
	// modeUnset is true if no flag, variable or setting says where the command runs.
	modeUnset bool
	// mayAsk is true if the command runs at a terminal, without --yes and --json.
	mayAsk bool
	// emulatorPrepared is true once this command line has created the storage in AWS Emulator.
	emulatorPrepared bool
	// untilInterrupted is true if Ctrl-C is the normal way to end the command, and therefore not an error to print.
	untilInterrupted bool
}

func newInvocation(env *Environment) *invocation {
	return &invocation{Environment: env, global: &GlobalFlags{login: &login{}, assembly: &outdir.Lease{}}}
}

// execute runs the command line and returns its exit code.
func (inv *invocation) execute(ctx context.Context, args []string) int {
	inv.Streams.Asking = inv.waited.pause
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	inv.global.login.end = stop
	defer inv.global.assembly.Release()
	ctx = activity.With(ctx, &activity.Board{Print: inv.Streams.PrintBuildLine})
	root := newRoot(inv)
	inv.global.cdk.line = cdkcli.Rewrite(root, args)
	yieldToStack(root, inv.global.cdk.line.Args)
	root.SetArgs(inv.global.cdk.line.Args)
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		addCompletions(root, inv)
	}
	cmd, err := root.ExecuteContextC(ctx)
	prepared, err := prepareEmulator(ctx, inv, err)
	if prepared {
		return inv.executeAnother(ctx, args)
	}
	if inv.mayAskForMode(err) {
		err = cmp.Or(missingApp(cmd), err)
	}
	if inv.mayAskForMode(err) && !namesPipe(args) {
		var chosen string
		if chosen, err = chooseMode(ctx, inv, err); err == nil {
			// The mode decides which settings apply, so the command starts again. It has changed nothing without a connection.
			inv.waited.restart()
			return inv.executeAnother(ctx, append([]string{chosen}, args...))
		}
	}
	if other, ok := errors.AsType[*otherEnvironmentError](err); ok && !namesPipe(args) && !slices.Contains(args, other.flags[0]) {
		inv.Streams.Notice("The app has no such stack in the default account and region. Running it again with %s.", strings.Join(other.flags, " "))
		inv.global.assembly.Release()
		return inv.executeAnother(ctx, slices.Concat(args, other.flags))
	}

	code := inv.reports.write(ctx, inv.Streams, exitCode(ctx, inv, cmd, err))
	for _, next := range inv.global.cdk.line.Then {
		if code == ExitDone && inv.cmd != nil { // The help has no command.
			code = inv.executeAnother(ctx, next)
		}
	}
	return code
}

// executeAnother runs another command line with the credentials of this one, so that the user signs in only once.
func (inv *invocation) executeAnother(ctx context.Context, args []string) int {
	other := newInvocation(inv.Environment)
	other.global.login = inv.global.login
	other.emulatorPrepared = inv.emulatorPrepared
	return other.execute(ctx, args)
}

// prepare applies the variables and settings to the parsed flags of cmd, and validates the global flags.
func (inv *invocation) prepare(cmd *cobra.Command, args []string) error {
	global := inv.global
	inv.cmd = cmd
	global.moveAssets = !global.CDKStorage && cmd.Flags().Changed("use-cdk-bootstrap-assets")
	inv.readOutputFlags()
	inv.mode = suggest.ModeOf(cmd)
	inv.modeUnset = !namesMode(cmd, inv.Getenv)
	yes, _ := cmd.Flags().GetBool("yes")
	inv.mayAsk = inv.Streams.InTerminal && inv.Streams.Err.Terminal && !yes && !inv.json
	if inv.Streams.InTerminal {
		global.login.ask = func(question string) (string, error) { return inv.Streams.AskText(cmd.Context(), question) }
	}
	inv.Streams.Complete = func(advised diag.Command) diag.Command {
		return inv.mode.Complete(suggest.RequestOf(cmd).Complete(cmd.Root(), advised))
	}
	if err := global.cdk.line.Refusal; err != nil {
		return err
	}
	if err := chooseEmulator(inv, cmd, args); err != nil {
		return err
	}
	if err := global.choose(cmd.Flags()); err != nil {
		return err
	}
	if err := applySettings(inv, cmd); err != nil {
		return err
	}
	if err := global.cdk.applyNetwork(inv.Streams); err != nil {
		return err
	}
	if err := confineToEmulator(inv); err != nil {
		return err
	}
	if err := applyCdkdVariables(inv); err != nil {
		return err
	}
	global.cancels = cmd.Name() == "cancel"
	global.withoutMode = commandName(cmd) == "migrate" && cmd.Flag("check").Value.String() == "true"
	if err := global.check(inv.Getenv); err != nil {
		return err
	}
	if err := checkStatePrefix(inv, cmd); err != nil {
		return err
	}
	inv.Streams.Simulated = global.Local
	inv.reports.Simulated = global.Local
	inv.requests = suggest.SavedIn(cmd, global.filesDir())
	inv.app = newApp(inv, firstStackName(cmd, args))
	if err := prepareInstallation(cmd, global); err != nil {
		return err
	}
	return findEmulatorStorage(inv, cmd)
}

// readOutputFlags applies the flags that say how much a command prints, and in which form.
func (inv *invocation) readOutputFlags() {
	inv.Streams.Verbose = inv.global.Verbose
	inv.json = wantsJSON(inv.cmd)
	// Look up --quiet by name, because diff and synth define their own --quiet flag with a wider meaning.
	inv.Streams.Quiet, _ = inv.cmd.Flags().GetBool("quiet")
}
