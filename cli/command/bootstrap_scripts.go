//go:build !localonly

package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/aws/descriptor"
	"github.com/slipway-cdk/slipway/internal/feature/executionrole"
	"github.com/slipway-cdk/slipway/internal/util/lazy"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// This file lets a script keep its line `cdk bootstrap`, which many run before every deploy.

var environmentArgument = lazy.Regexp(`^(?:aws://)?(\d{12})/([A-Za-z0-9-]+)$`)

// applyEnvironmentArgument reads the argument of bootstrap as --account and --region. The account must then be that of the credentials.
func applyEnvironmentArgument(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	m := environmentArgument().FindStringSubmatch(args[0])
	if m == nil || len(args) > 1 {
		return usage(fmt.Sprintf("slipway bootstrap takes one aws://ACCOUNT/REGION, but got %q", strings.Join(args, " ")),
			"Run it once for each account and region.")
	}

	for i, name := range []string{"account", "region"} {
		value := m[i+1]
		if given := cmd.Flag(name); given.Changed && !strings.EqualFold(given.Value.String(), value) {
			return usage("--"+name+" differs from "+args[0], "Leave out one of them.")
		}
		if err := cmd.Flags().Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// standsInForCDK reports whether a bootstrap is that of a script which deploys with --direct, and has no control plane to upgrade.
func standsInForCDK(ctx context.Context, inv *invocation, f *bootstrapFlags) bool {
	given := inv.cmd.Flags().Changed
	saysMore := f.change.Yes || f.saysWhatToSetUp() || given("plane") || given("plane-region")
	if !inv.global.Direct || inv.streams.InTerminal || saysMore {
		return false
	}

	// A role that may not look for a control plane could not upgrade one either.
	err := findControlPlane(ctx, *inv.global)
	return errors.Is(err, descriptor.ErrNoPlane) || awscall.Denied(err)
}

// chooseUnattended sets the flags that create the state bucket and the asset storage of a new account. It returns false if there is nothing
// to create. An existing state bucket keeps its storage, because new storage would move the assets of every stack at its next deploy.
func chooseUnattended(ctx context.Context, inv *invocation, f *bootstrapFlags, cfg aws.Config, account string) (bool, error) {
	missing, err := missingSetUp(ctx, inv, cfg, account)
	if err != nil {
		return false, err
	}

	if !missing.bucket {
		inv.streams.Notice("Account %s has its state bucket, and --direct needs no control plane. Nothing was changed.", account)
		if missing.assets || f.Assets {
			inv.streams.Notice("To create asset storage in %s, run `slipway bootstrap --bucket-only --assets`.", cfg.Region)
		}
		return false, nil
	}

	switch served, err := executionrole.ServedBy(ctx, cfg, inv.global.Plane); {
	case err != nil:
		return false, diag.Diagnostics{{
			Severity: diag.Error, Code: "approval_needed", Summary: "it is not known whether a control plane deploys to account " + account,
			Detail: err.Error(), Next: "Allow iam:GetRole. If none does, you can also run `slipway bootstrap --bucket-only --assets --yes` once.",
		}}
	case served != nil:
		inv.streams.Diagnostics(diag.Diagnostics{served.Diagnostic(diag.Warning)})
		inv.streams.Notice("Nothing was created.")
		return false, nil
	}

	f.BucketOnly = true
	f.Assets = f.Assets || missing.assets
	return true, nil
}
