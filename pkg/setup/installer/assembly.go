package installer

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// findCheckedAssembly calls findAssembly, unless the control plane's name is taken. It then checks the options against the assembly. states is
// nil if there is no state bucket yet.
func (in *Installation) findCheckedAssembly(ctx context.Context, states *state.Store) (err error) {
	if in.opts.Destroy { // A destroy reads the state, and needs only the name of the stack.
		in.asm = &assembly.Assembly{Stacks: []*assembly.Stack{{Name: bootstrap.StackName(in.name)}}}
		return nil
	}

	if states != nil {
		if err := bootstrap.CheckRegion(ctx, states, in.name, in.region); err != nil {
			return err
		}
		if in.installed, err = bootstrap.ReadInstalled(ctx, states, in.name, in.region); err != nil {
			return err
		}
	}
	if err := in.findAssembly(ctx); err != nil {
		return err
	}

	if err := in.checkParameters(); err != nil {
		return err
	}
	return in.checkDowngrade()
}

// findAssembly gets the control plane's cloud assembly from the host, and names its stack. It needs in.before.
func (in *Installation) findAssembly(ctx context.Context) (err error) {
	if in.asm, err = in.host.Assembly(ctx, in.before.Architecture()); err != nil {
		return err
	}
	in.asm.Stacks[0].Name = bootstrap.StackName(in.name)
	return nil
}

// checkParameters refuses a parameter that the template lacks, and a value that it does not allow.
func (in *Installation) checkParameters() error {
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
