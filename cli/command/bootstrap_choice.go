//go:build !localonly

package command

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// chooseWhatToBootstrap decides whether a bootstrap prepares the account for --direct or installs a control plane, and sets the flags
// accordingly. It reports whether the command should end with the offer to save the mode.
func chooseWhatToBootstrap(ctx context.Context, inv *invocation, f *bootstrapFlags) (offerMode bool, _ error) {
	choseAssets := inv.cmd.Flags().Changed("assets")
	switch {
	case f.BucketOnly || f.controlPlaneFlag() != "":
		return false, nil
	case hasDirectFlag(inv):
		// Only a first set-up gets the offer. --assets is for an account that is already in use.
		offerMode = inv.mayAsk && !choseAssets && !inv.settings.hasMode && hasNoControlPlane(ctx, *inv.global)
	case inv.global.Direct && meansControlPlane(ctx, inv):
		inv.Streams.Notice("This bootstrap is for the control plane %s. To prepare the account for --direct instead, pass that flag.", inv.global.Plane)
		return false, nil
	case inv.global.Direct:
	case inv.modeUnset && inv.mayAsk && hasNoControlPlane(ctx, *inv.global):
		if direct, err := askForDirect(ctx, inv); err != nil || !direct {
			return false, err
		}
		offerMode = true
	default:
		return false, nil
	}

	if !inv.Streams.InTerminal && !f.change.Yes && !choseAssets {
		f.unattended = true
		return false, nil
	}
	f.BucketOnly = true
	if !choseAssets {
		f.Assets = !inv.global.CDKStorage
	}
	return offerMode, nil
}

// hasDirectFlag reports whether the command line itself has --direct. A variable and cdk.json set the mode for every command of a project,
// including the upgrade of a control plane.
func hasDirectFlag(inv *invocation) bool {
	return inv.global.Direct && inv.cmd.Flags().Changed("direct")
}

// meansControlPlane reports whether a flag names a control plane, or there may be one to upgrade.
func meansControlPlane(ctx context.Context, inv *invocation) bool {
	if given := inv.cmd.Flags().Changed; given("plane") || given("plane-region") {
		return true
	}

	// A role that may not look for a control plane could not upgrade one either.
	err := findControlPlane(ctx, *inv.global)
	return !errors.Is(err, descriptor.ErrNoPlane) && !awscall.Denied(err)
}

// askForDirect asks whether the user's deploys should run with --direct or in a control plane.
func askForDirect(ctx context.Context, inv *invocation) (bool, error) {
	choice, err := inv.Streams.Choose(ctx, "Where should your deploys run?", []views.Answer{directChoice, planeChoice})
	if err == nil && choice == (views.Answer{}) {
		return false, refusal("not_approved", "nothing was created, because no mode was chosen",
			"Repeat the command and choose one. ", diag.Slipway("bootstrap").Flags("--direct"), " sets up --direct.")
	}
	return choice == directChoice, err
}
