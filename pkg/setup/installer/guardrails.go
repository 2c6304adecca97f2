package installer

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// RolePathParameter is the parameter of the control plane's stack with the IAM path of all roles.
const RolePathParameter = "RolePath"

// roleNamesParameter is the parameter with the names of the roles that the control plane may assume.
const roleNamesParameter = "ExecutionRoleNames"

// parameter returns the value that a parameter of the control plane's stack will have after the bootstrap, or "" if the template's default
// applies.
func (in *Installation) parameter(name string) string {
	if value, given := in.parameters[name]; given {
		return value
	}
	return in.before.Parameters[name]
}

// tags returns the tags from the options, or else the installed control plane's tags.
func (in *Installation) tags() map[string]string {
	if len(in.opts.Tags) > 0 {
		return in.opts.Tags
	}
	return in.before.Tags()
}

// readBefore reads the installed control plane's stack into in.before. It returns an error if the bootstrap would change the IAM path of
// the existing roles. The states argument is nil if there is no state bucket yet.
func (in *Installation) readBefore(ctx context.Context, states *state.Store) (err error) {
	if states != nil {
		if in.before, err = descriptor.ReadInstalled(ctx, states, bootstrap.StackName(in.name), in.region); err != nil {
			return err
		}
	}
	want := cmp.Or(in.parameter(RolePathParameter), "/")
	if role := in.before.Resources["PlannerRole"]; role != nil {
		have, _ := role.Properties["Path"].(string)
		if cmp.Or(have, "/") != want && !in.opts.Destroy {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "role_path_changed",
				Summary: "the control plane's roles have the path " + cmp.Or(have, "/") + ", and IAM can't change the path of a role",
				Next:    "Leave out --role-path, or remove the control plane with --destroy and install it again.",
			}}
		}
		return nil
	}
	if _, given := in.parameters[roleNamesParameter]; !given && want != "/" {
		in.parameters[roleNamesParameter] = want[1:] + onboarding.RoleNamePrefix + "*"
	}
	return nil
}

// findStandby looks up the standby control plane that --standby names as NAME@REGION, and stores it in in.standby.
func (in *Installation) findStandby(ctx context.Context, cfg aws.Config) (err error) {
	if in.opts.Destroy || in.opts.Standby == "" || in.opts.Standby == onboarding.None {
		return nil
	}
	name, region, _ := strings.Cut(in.opts.Standby, "@")
	cfg.Region = region
	in.standby, err = descriptor.FindStandby(ctx, cfg, name)
	return err
}

// chooseStandby returns the standby (a second control plane in another region) that --standby names. Without that flag, it returns the
// standby that the execution role already trusts.
func (in *Installation) chooseStandby(ctx context.Context, states *state.Store) (*descriptor.Standby, error) {
	if in.opts.Standby != "" {
		return in.standby, nil
	}
	role, err := descriptor.ReadInstalled(ctx, states, bootstrap.RoleStackName(in.name), in.region)
	if err != nil {
		return nil, err
	}
	return role.Standby()
}
