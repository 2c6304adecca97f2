//go:build localonly

package command

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/runcode"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// With the build tag localonly, the program supports only the sandbox. `make demo` uses the tag, because compiling the AWS service clients
// takes most of a first build.

const defaultPlane = ""

func localOnly() error {
	return refusal("unsupported_in_mode", "this build supports only --local", "`make build` builds the full program.")
}

func openDirect(context.Context, GlobalFlags) (plane.Plane, error) { return nil, localOnly() }
func openRemote(context.Context, GlobalFlags) (plane.Plane, error) { return nil, localOnly() }

func setLookups(_ *views.Streams, opts *synth.Options, _ plane.Plane, _ GlobalFlags) {
	opts.Lookup = lookup.Local()
}

func checkStacks(context.Context, *views.Streams, GlobalFlags, []string) ([]tasks.CheckedStack, diag.Diagnostics, error) {
	return nil, nil, localOnly()
}

func chooseMode(_ context.Context, _ *invocation, err error) (string, error) { return "", err }

func adviseDirect(context.Context, *invocation) bool { return false }

func credentialsMayPrompt(context.Context, GlobalFlags) bool { return false }

func awsLogs(context.Context, GlobalFlags, string, clock.Clock, logReaders) (logReaders, error) {
	return nil, localOnly()
}

func invokeInAWS(context.Context, *invocation, addrs.StackRef, runcode.Target, string) (runcode.Result, error) {
	return runcode.Result{}, localOnly()
}

func ownAccount(context.Context, GlobalFlags) (string, error) { return "", localOnly() }

func ownEvidence(GlobalFlags, diagnosis.Pause) diagnosis.Fetcher { return nil }

func prepareInstallation(*cobra.Command, *GlobalFlags) error { return nil }

func newBootstrap(*invocation) *cobra.Command { return leftOut("bootstrap") }
func newSetup(*invocation) *cobra.Command     { return leftOut("setup") }
func newOnboard(*invocation) *cobra.Command   { return leftOut("onboard") }
func newPolicy(*invocation) *cobra.Command    { return leftOut("policy") }
func newDoctor(*invocation) *cobra.Command    { return leftOut("doctor") }

func leftOut(name string) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error { return localOnly() }}
}

func findEmulatorStorage(*invocation, *cobra.Command) error { return nil }

func prepareEmulator(_ context.Context, _ *invocation, err error) (bool, error) { return false, err }
