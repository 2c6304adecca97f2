package installer

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// warnOfMissingPermissions warns about permissions that the execution role's policies lack, before the role is created.
func (in *Installation) warnOfMissingPermissions(ctx context.Context, cfg aws.Config) {
	if in.opts.NoRole {
		return
	}
	in.role = doctor.ExecutionPolicies(ctx, cfg, in.account, bootstrap.RoleName(in.name, in.region), in.opts.Policies)
	in.host.Diagnostics(RoleWarnings(in.role))
}

// RoleWarnings returns a warning for each execution role check that did not pass.
func RoleWarnings(checks []finding.Check) diag.Diagnostics {
	var warnings diag.Diagnostics
	for _, c := range checks {
		if c.Verdict != finding.OK {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: "permission_missing", Summary: "the execution role may lack permissions", Detail: c.Detail,
				Next: c.Next, Advised: c.Advised,
			})
		}
	}
	return warnings
}

// keepNoRole applies --no-execution-role to a control plane that is installed without such a role, unless a flag asks for one.
func (in *Installation) keepNoRole(ctx context.Context, states *state.Store) error {
	asksForRole := len(in.opts.Policies) > 0 || in.opts.Standby != ""
	if in.opts.NoRole || in.opts.Destroy || asksForRole || len(in.before.Resources) == 0 {
		return nil
	}

	hasRole, err := in.hasRoleStack(ctx, states)
	if err != nil || hasRole {
		return err
	}
	in.opts.NoRole = true
	in.host.Notice("The control plane stays without an execution role in account %s. --execution-policy would create one.", in.account)
	return nil
}

// choosePolicies asks for the policies of a new execution role, before anything is built or created. states is nil if there is no state
// bucket yet. A dry run then ends before it plans the role.
func (in *Installation) choosePolicies(ctx context.Context, states *state.Store) (err error) {
	endsEarly := states == nil && in.opts.DryRun
	if in.opts.NoRole || in.opts.Destroy || len(in.opts.Policies) > 0 || endsEarly {
		return nil
	}

	if states != nil {
		if hasRole, err := in.hasRoleStack(ctx, states); err != nil || hasRole {
			return err
		}
	}
	in.opts.Policies, err = in.host.AskPolicies(ctx)
	return err
}

// hasRoleStack reports whether the execution role's stack has a state.
func (in *Installation) hasRoleStack(ctx context.Context, states *state.Store) (bool, error) {
	refs, err := states.List(ctx)
	for _, r := range refs {
		if r.Stack == bootstrap.RoleStackName(in.name) && r.Region == in.region {
			return true, nil
		}
	}
	return false, err
}

// roleStack returns the execution role's stack. With --destroy, it returns nil if that stack is not deployed.
func (in *Installation) roleStack(ctx context.Context, states *state.Store) (*assembly.Stack, error) {
	recorded, err := in.hasRoleStack(ctx, states)
	if err != nil {
		return nil, err
	}
	if in.opts.Destroy && !recorded {
		return nil, nil
	}
	standby, err := in.chooseStandby(ctx, states)
	if err != nil {
		return nil, err
	}
	return bootstrap.ExecutionRole{
		Installation: bootstrap.Installation{Plane: in.name, Account: in.account, Region: in.region, StateBucket: in.bucket.Name},
		Policies:     in.opts.Policies, Boundary: in.parameter(bootstrap.BoundaryParameter), Path: in.parameter(RolePathParameter), Standby: standby,
	}.Stack(in.asm.Stacks[0].Name)
}
