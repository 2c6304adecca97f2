//go:build !localonly

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/direct"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
)

// defaultPlane is the default name of the control plane.
const defaultPlane = descriptor.DefaultName

// openRemote connects to the control plane selected by the flags, in the account and region of the user's AWS configuration.
func openRemote(ctx context.Context, g GlobalFlags) (plane.Plane, error) {
	cfg, err := awsConfig(ctx, g)
	if err != nil {
		return nil, err
	}
	stackRegion := cmp.Or(cfg.Region, g.PlaneRegion)
	cfg.Region = cmp.Or(g.PlaneRegion, cfg.Region)
	if err := reachable(ctx, cfg); err != nil {
		return nil, err
	}
	p, err := findPlane(ctx, cfg, g)
	switch {
	case codes.InError(err, codes.ControlPlaneOutdated):
		return nil, err
	case errors.Is(err, descriptor.ErrNoPlane):
		absent := noControlPlane(errPlaneAbsent, "there is no control plane "+g.Plane+" in this account in "+cfg.Region+" (--plane-region names another region)")
		if served, _ := executionrole.ServedBy(ctx, cfg, g.Plane); served != nil { // The usual advice stays if the role can't be read.
			return nil, served.Explain(diag.From(absent)[0])
		}
		return nil, absent
	case awscall.Denied(err) && g.PlaneRegion == "": // The caller policy allows the lookup only in the control plane's region.
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: codes.AccessDenied, Summary: "you may not look for the control plane " + g.Plane + " in " + cfg.Region, Detail: err.Error(),
			Next: "If it is in another region, name that with --plane-region. Otherwise ask its administrator for the caller policy.",
		}}
	case err != nil:
		return nil, fmt.Errorf("looking for the control plane %s: %w", g.Plane, err)
	}
	p.Region = stackRegion
	p.Images = &image.Builder{Command: os.Getenv(imageBuilder)}
	return p, nil
}

// findPlane connects to the control plane in the account and region of cfg. Only `slipway cancel` accepts an outdated one.
func findPlane(ctx context.Context, cfg aws.Config, g GlobalFlags) (*remote.Plane, error) {
	if g.cancels {
		return remote.OpenToCancel(ctx, cfg, g.Plane)
	}
	return remote.Open(ctx, cfg, g.Plane)
}

// prepareInstallation applies --plane-region and --account for commands that set up or inspect the caller's own account.
func prepareInstallation(cmd *cobra.Command, g *GlobalFlags) error {
	name := commandName(cmd)
	given := cmd.Flags().Changed
	if g.Local || !slices.Contains([]string{"bootstrap", "doctor", "onboard"}, name) {
		return nil
	}
	switch {
	case g.PlaneRegion == "" || name == "onboard":
	case !given("region"):
		g.Region = g.PlaneRegion
	case given("plane-region") && g.Region != g.PlaneRegion:
		return usage(name+" works in one region, but --region and --plane-region differ", "Leave out one of them.")
	}
	// The doctor command ignores g.Account if the value comes from the environment instead of from --account. That environment variable is
	// meant for deploys, whereas doctor checks all accounts and changes nothing.
	if g.Account == "" || name == "doctor" && !given("account") {
		return nil
	}
	cfg, err := awsConfig(cmd.Context(), *g)
	if err != nil {
		return err
	}
	// A region is required, but any region works for the STS call that returns the account ID.
	cfg.Region = cmp.Or(cfg.Region, localRegion)
	own, err := direct.Account(cmd.Context(), cfg)
	if err != nil {
		return err
	}
	return onlyOwnAccount(name, g.Account, own)
}

// noControlPlane returns the error for a command that was run without --local or --direct and found no control plane. It wraps cause.
func noControlPlane(cause error, why string) error {
	return planeNotFound{cause, diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "control_plane_not_found",
		Summary:  "no control plane was found",
		Detail:   why + "; without --direct or --local, commands run in a control plane in your AWS account",
	}}.WithNext("Add --direct to deploy to AWS with your own credentials, or --local (or set SLIPWAY_LOCAL=1) to use the simulated AWS, which needs no account. ",
		diag.Slipway("bootstrap"), " installs a control plane.")}
}
