//go:build !localonly

package command

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
)

// addReaderFlags adds the flags with which bootstrap and onboard configure the read-only role.
func addReaderFlags(fs *pflag.FlagSet, r *onboarding.ReadOnly) {
	fs.StringArrayVar(&r.Readers, "reader", nil, "also let the role or user with this `ARN` assume the read-only role, for lookups; none removes all; may be repeated")
	fs.StringArrayVar(&r.LogPrefixes, "log-prefix", nil, "also let the read-only role read the log groups with this `prefix`; none removes all; may be repeated")
}

// checkReaders validates the flags of the read-only role.
func (f *bootstrapFlags) checkReaders(g GlobalFlags) error {
	switch {
	case !f.ReadOnly.Requested():
		return nil
	case f.Destroy || g.Local:
		return usage("--reader and --log-prefix can't be combined with --destroy or --local", "")
	}
	return f.ReadOnly.Check()
}

// planReadOnlyRole shows what happens to the account's read-only role, and asks before a change. It returns the plan to apply after the
// control plane's stacks, or nil. The role is in neither stack, because all control planes of an account share it.
func (in *installation) planReadOnlyRole(ctx context.Context, cfg aws.Config) (*onboarding.Plan, error) {
	if in.f.BucketOnly || (in.f.NoRole && !in.f.ReadOnly.Requested()) {
		return nil, nil
	}
	plan, err := onboarding.NewPlan(ctx, cfg, in.clock, onboarding.Request{
		Account: in.account, Regions: []string{in.region}, Plane: in.name, RoleName: onboarding.DefaultRoleName(in.name),
		ReadOnly: in.f.ReadOnly, ReadOnlyOnly: true, Destroy: in.f.Destroy,
		RolePath: in.parameter(rolePathParameter), Boundary: cmp.Or(in.f.Boundary, in.parameter(bootstrap.BoundaryParameter)), Tags: in.tags(),
	})
	if err != nil {
		return nil, err
	}
	in.streams.Diagnostics(plan.Unchecked)
	if len(plan.Steps) > 0 {
		in.streams.OnboardPlan(onboardDocument(in.account, plan))
	}
	if !plan.Changes() || in.f.change.DryRun {
		return nil, nil
	}
	if !in.f.change.Yes {
		err = confirm(ctx, in.streams, "Make this change to the read-only role?")
	}
	return plan, err
}

// applyReadOnlyRole applies the plan of planReadOnlyRole.
func (in *installation) applyReadOnlyRole(ctx context.Context, plan *onboarding.Plan) error {
	if plan == nil {
		return nil
	}
	return applyOnboarding(ctx, in.streams, plan)
}
