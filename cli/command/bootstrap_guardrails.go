//go:build !localonly

package command

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// These are parameters of the control plane's stack.
const (
	rolePathParameter  = "RolePath"
	roleNamesParameter = "ExecutionRoleNames"
)

// applyGuardrails turns --role-path and --permissions-boundary into parameters.
func (f *bootstrapFlags) applyGuardrails() error {
	for name, value := range map[string]string{rolePathParameter: f.RolePath, bootstrap.BoundaryParameter: f.Boundary} {
		_, twice := f.parameters[name]
		switch {
		case value == "":
		case twice:
			return usage("the parameter "+name+" is also set by a flag", "Leave out --parameter "+name+".")
		case value == onboarding.None:
			f.parameters[name] = ""
		default:
			f.parameters[name] = value
		}
	}
	return nil
}

// checkGuardrails validates the flags that make the control plane comply with an organization's rules, such as --role-path. It also parses
// the tags. plane is the name of the control plane.
func (f *bootstrapFlags) checkGuardrails(plane string) (err error) {
	if f.NoRole && f.Standby != "" {
		return usage("--standby changes the execution role, so it can't be combined with --no-execution-role", "")
	}
	if f.Standby != "" && f.Standby != onboarding.None {
		name, region, _ := strings.Cut(f.Standby, "@")
		if name == "" || name == plane || !regionName.MatchString(region) {
			return usage("--standby takes the NAME@REGION of another control plane", "For example, pass --standby standby@us-west-2.")
		}
	}

	if f.tags, err = parseTags(f.Tags); err != nil {
		return err
	}
	return cmp.Or(diff.CheckStackTags(f.tags).Err(), onboarding.CheckGuardrails(f.RolePath, f.Boundary))
}

// parameter returns the value that a parameter of the control plane's stack will have after the bootstrap, or "" if the template's default
// applies.
func (in *installation) parameter(name string) string {
	if value, given := in.parameters[name]; given {
		return value
	}
	return in.before.Parameters[name]
}

// tags returns the tags from the command line, or else the installed control plane's tags.
func (in *installation) tags() map[string]string {
	if len(in.f.tags) > 0 {
		return in.f.tags
	}
	return in.before.Tags()
}

// readBefore reads the installed control plane's stack into in.before. It returns an error if the bootstrap would change the IAM path of
// the existing roles. The states argument is nil if there is no state bucket yet.
func (in *installation) readBefore(ctx context.Context, states *state.Store) (err error) {
	if states != nil {
		if in.before, err = descriptor.ReadInstalled(ctx, states, bootstrap.StackName(in.name), in.region); err != nil {
			return err
		}
	}
	want := cmp.Or(in.parameter(rolePathParameter), "/")
	if role := in.before.Resources["PlannerRole"]; role != nil {
		have, _ := role.Properties["Path"].(string)
		if cmp.Or(have, "/") != want && !in.f.Destroy {
			return refusal("role_path_changed", "the control plane's roles have the path "+cmp.Or(have, "/")+", and IAM can't change the path of a role",
				"Leave out --role-path, or remove the control plane with --destroy and install it again.")
		}
		return nil
	}
	if _, given := in.parameters[roleNamesParameter]; !given && want != "/" {
		in.parameters[roleNamesParameter] = want[1:] + onboarding.RoleNamePrefix + "*"
	}
	return nil
}

// findStandby looks up the standby control plane that --standby names as NAME@REGION, and stores it in in.standby.
func (in *installation) findStandby(ctx context.Context, cfg aws.Config) (err error) {
	if in.f.Destroy || in.f.Standby == "" || in.f.Standby == onboarding.None {
		return nil
	}
	name, region, _ := strings.Cut(in.f.Standby, "@")
	cfg.Region = region
	in.standby, err = descriptor.FindStandby(ctx, cfg, name)
	return err
}

// chooseStandby returns the standby (a second control plane in another region) that --standby names. Without that flag, it returns the
// standby that the execution role already trusts.
func (in *installation) chooseStandby(ctx context.Context, states *state.Store) (*descriptor.Standby, error) {
	if in.f.Standby != "" {
		return in.standby, nil
	}
	role, err := descriptor.ReadInstalled(ctx, states, bootstrap.RoleStackName(in.name), in.region)
	if err != nil {
		return nil, err
	}
	return role.Standby()
}
