//go:build !localonly

package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// This file checks the flags of bootstrap before the command creates anything. A check also precedes the build of the control plane, which
// takes minutes, unless it needs the template.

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
		return usage(asked+" creates no role", "Pass --reader and --log-prefix to `slipway onboard` instead.")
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

// findCheckedAssembly calls findAssembly, unless the control plane's name is taken. It then checks the flags against the assembly. states is
// nil if there is no state bucket yet.
func (in *installation) findCheckedAssembly(ctx context.Context, inv *invocation, states *state.Store) (err error) {
	if in.f.Destroy {
		return in.findAssembly(ctx, inv)
	}

	if states != nil {
		if err := bootstrap.CheckRegion(ctx, states, in.name, in.region); err != nil {
			return err
		}
		if in.installed, err = bootstrap.ReadInstalled(ctx, states, in.name, in.region); err != nil {
			return err
		}
	}
	if err := in.findAssembly(ctx, inv); err != nil {
		return err
	}

	if err := in.checkParameters(); err != nil {
		return err
	}
	return in.checkDowngrade()
}

// checkParameters refuses a parameter that the template lacks, and a value that it does not allow.
func (in *installation) checkParameters() error {
	t, err := template.Parse(in.asm.Stacks[0].Template)
	if err != nil {
		return err
	}

	// The other parameters get their values later, from the account or from the installed stack.
	_, found := t.BindParameters(in.parameters, nil)
	return slices.DeleteFunc(found, func(d diag.Diagnostic) bool {
		_, given := in.parameters[strings.TrimPrefix(d.Path, "Parameters.")]
		return !given
	}).Err()
}
