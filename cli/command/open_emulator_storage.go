//go:build !localonly

package command

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/aws/awsemulator"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
)

// checkEmulator returns an error that says how to start the emulator, unless it runs.
func checkEmulator(ctx context.Context, emulator awsemulator.Emulator) error {
	err := emulator.Check(ctx)
	if err == nil || ctx.Err() != nil {
		return err
	}

	start := "aws-emulator"
	if emulator.URL() != awsemulator.DefaultURL {
		start += " -p " + emulator.Host[strings.LastIndexByte(emulator.Host, ':')+1:]
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "credentials_unavailable", Summary: "no AWS Emulator runs at " + emulator.URL(), Detail: err.Error(),
		Next: "Install it from https://github.com/aws/aws-emulator, and start it as the same user with `" + start + "`.",
	}}
}

// emptyEmulatorError ends a command that needs storage which the emulator lacks. The command starts again after the set-up.
type emptyEmulatorError struct{ account string }

func (emptyEmulatorError) Error() string { return "the emulator has no state bucket" }

// findEmulatorStorage returns an emptyEmulatorError if the command may be the first one since the emulator has started.
func findEmulatorStorage(inv *invocation, cmd *cobra.Command) error {
	mayBeFirst := []string{"deploy", "diff", "import", "migrate", "plan", "publish-assets", "rollout run", "watch"}
	if inv.global.emulator == nil || inv.emulatorPrepared || !slices.Contains(mayBeFirst, commandName(cmd)) {
		return nil
	}

	ctx := cmd.Context()
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return err
	}
	account, err := direct.Account(ctx, cfg)
	if err != nil {
		return err
	}
	target, err := setUpTarget(inv, cfg, account)
	if err != nil {
		return err
	}

	missing, err := installer.FindMissing(ctx, target)
	if err == nil && (missing.StateBucket || missing.Assets) {
		return emptyEmulatorError{account}
	}
	return err
}

// prepareEmulator creates the state bucket and the asset storage if err asks for that. It reports whether the command can start again.
func prepareEmulator(ctx context.Context, inv *invocation, err error) (bool, error) {
	empty, ok := errors.AsType[emptyEmulatorError](err)
	if !ok {
		return false, err
	}

	out := inv.Streams.Out
	defer func() { inv.Streams.Out = out }()
	inv.Streams.Out = inv.Streams.Err // Standard output has only the result of the user's command.
	inv.emulatorPrepared = true

	err = runSetUp(ctx, inv, empty.account, "--"+emulatorFlag+"="+inv.global.emulator.URL(), "--assets", "--yes", "--quiet")
	return err == nil, err
}
