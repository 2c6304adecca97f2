//go:build !localonly

package command

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/installer"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
)

// This file checks the flags of bootstrap before the command creates anything, and before the build of the control plane, which takes minutes.

// check validates what needs neither AWS nor the control plane's template. It also parses the tags and the parameters.
func (f *bootstrapFlags) check(inv *invocation) error {
	g := *inv.global
	if err := cmp.Or(bootstrap.CheckPolicies(f.Policies), checkAllowChange(f.AllowChange), f.checkStorageOnly(inv)); err != nil {
		return err
	}

	switch {
	case f.Assets && (f.Destroy || g.Local):
		return usage("--assets creates storage in AWS, so it can't be combined with --destroy or --local", "")
	case f.BucketOnly && g.Local:
		return usage("--bucket-only creates a bucket in AWS, so it can't be combined with --local", "The simulated AWS needs no state bucket.")
	case f.NoRole && len(f.Policies) > 0:
		return usage("--no-execution-role and --execution-policy exclude each other", "")
	case f.Standby != "" && g.Local:
		return usage("--standby names a control plane in AWS, so it can't be combined with --local", "")
	}

	if err := f.parseParameters(); err != nil {
		return err
	}
	return cmp.Or(f.checkGuardrails(cmp.Or(f.parameters["NamePrefix"], g.Plane)), f.checkReaders(g))
}

// controlPlaneFlag returns the first given flag that only a control plane has, or "".
func (f *bootstrapFlags) controlPlaneFlag() string {
	for _, flag := range []struct {
		name  string
		given bool
	}{
		{"--destroy", f.Destroy},
		{"--execution-policy", len(f.Policies) > 0},
		{"--no-execution-role", f.NoRole},
		{"--parameter", len(f.Parameters) > 0},
		{"--assembly", f.Assembly != ""},
		{"--role-path", f.RolePath != ""},
		{"--permissions-boundary", f.Boundary != ""},
		{"--standby", f.Standby != ""},
		{"--allow-downgrade", f.AllowDowngrade},
		{"--allow-change", len(f.AllowChange) > 0},
		{"--reader", len(f.ReadOnly.Readers) > 0},
		{"--log-prefix", len(f.ReadOnly.LogPrefixes) > 0},
	} {
		if flag.given {
			return flag.name
		}
	}
	return ""
}

// checkStorageOnly refuses a control plane's flag on a command line that asks for the storage of --direct.
func (f *bootstrapFlags) checkStorageOnly(inv *invocation) error {
	asked := "--direct"
	switch {
	case f.BucketOnly:
		asked = "--bucket-only"
	case !hasDirectFlag(inv):
		return nil
	}

	switch other := f.controlPlaneFlag(); other {
	case "":
		return nil
	case "--destroy":
		return usage("--destroy never deletes the state bucket", "Leave out "+asked+" to remove a control plane.")
	case "--reader", "--log-prefix":
		return usage(asked+" creates no role", "Pass --reader and --log-prefix to ", diag.Slipway("onboard"), " instead.")
	default:
		return usage(other+" is for a control plane, and "+asked+" creates none", "Leave out "+other+", or leave out "+asked+" to install a control plane.")
	}
}

// parseParameters collects the parameters of the control plane's stack from the flags.
func (f *bootstrapFlags) parseParameters() error {
	f.parameters = map[string]string{}
	for _, p := range f.Parameters {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return usage(fmt.Sprintf("--parameter %q is not NAME=VALUE", p), "")
		}
		f.parameters[name] = value
	}
	return f.applyGuardrails()
}

// applyGuardrails turns --role-path and --permissions-boundary into parameters.
func (f *bootstrapFlags) applyGuardrails() error {
	for name, value := range map[string]string{installer.RolePathParameter: f.RolePath, bootstrap.BoundaryParameter: f.Boundary} {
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
