package installer

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
)

// planReadOnlyRole shows what happens to the account's read-only role, and asks before a change. It returns the plan to apply after the
// control plane's stacks, or nil. The role is in neither stack, because all control planes of an account share it.
func (in *Installation) planReadOnlyRole(ctx context.Context, cfg aws.Config) (*onboarding.Plan, error) {
	if in.opts.StorageOnly || (in.opts.NoRole && !in.opts.ReadOnly.Requested()) {
		return nil, nil
	}
	plan, err := onboarding.NewPlan(ctx, cfg, in.target.Clock, onboarding.Request{
		Account: in.account, Regions: []string{in.region}, Plane: in.name, RoleName: onboarding.DefaultRoleName(in.name),
		ReadOnly: in.opts.ReadOnly, ReadOnlyOnly: true, Destroy: in.opts.Destroy,
		RolePath: in.parameter(RolePathParameter), Boundary: cmp.Or(in.opts.Boundary, in.parameter(bootstrap.BoundaryParameter)), Tags: in.tags(),
	})
	if err != nil {
		return nil, err
	}
	in.host.Diagnostics(plan.Unchecked)
	if len(plan.Steps) > 0 {
		in.host.ShowReadOnlyRole(in.account, plan)
	}
	if !plan.Changes() || in.opts.DryRun {
		return nil, nil
	}
	return plan, in.host.ApproveReadOnlyRole(ctx)
}

// applyReadOnlyRole applies the plan of planReadOnlyRole.
func (in *Installation) applyReadOnlyRole(ctx context.Context) error {
	if in.readOnly == nil {
		return nil
	}
	return ApplyOnboarding(ctx, in.host, in.readOnly)
}

// ApplyOnboarding applies a plan, and reports each step.
func ApplyOnboarding(ctx context.Context, to Reporter, plan *onboarding.Plan) error {
	err := plan.Apply(ctx, func(s onboarding.Step) { to.Notice("The %s %s was %sd.", s.Type, s.Name, s.Action) })
	to.Diagnostics(plan.Warnings)
	return err
}
