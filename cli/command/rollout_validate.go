package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/durable"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// rolloutValidateFlags are the flags of `slipway rollout validate`.
type rolloutValidateFlags struct {
	flowFlags
	All bool
}

func newRolloutValidate(inv *invocation) *cobra.Command {
	f := &rolloutValidateFlags{}
	cmd := &cobra.Command{
		Use:   "validate FLOW",
		Short: "Validate a flow without running it",
		Long: `Validate checks a flow in JSON or YAML: its structure, its environments, the stacks that it names, and the checks of
its drivers. It deploys nothing. It reports the first problem and its location, as "slipway rollout run" would.`,
		Example: `  slipway rollout validate flow.yaml --environments environments.yaml --all
  slipway rollout validate flow.json --driver canary.star`,
		Args: oneArgument("the file of a FLOW"),
		RunE: func(cmd *cobra.Command, args []string) error { return runRolloutValidate(cmd.Context(), inv, f, args) },
	}
	f.register(cmd.Flags())
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) { fs.BoolVar(&f.All, "all", false, "report every problem") })
	jsonFlag(cmd, new(bool), "print a JSON document")
	return cmd
}

func runRolloutValidate(ctx context.Context, inv *invocation, f *rolloutValidateFlags, args []string) error {
	o, err := f.order(ctx, args[0])
	if err != nil {
		return err
	}
	problems, err := validateRollout(ctx, inv, f, o)
	if err != nil {
		return err
	}
	if err := inv.Streams.Flow(args[0], problems, inv.json); err != nil || len(problems) == 0 {
		return err
	}
	return exitError{ExitFailed}
}

// validateRollout adds the app to a rollout, and returns the rollout's problems.
func validateRollout(ctx context.Context, inv *invocation, f *rolloutValidateFlags, o *spec.Order) (_ []rollout.Data, err error) {
	b, err := inv.connectIfChosen(ctx)
	if err != nil {
		return nil, err
	}
	defer b.close(&err)
	o.Origin.Region = inv.global.Region
	if b.plane != nil {
		if o.Origin.Account, o.Origin.Region, err = b.plane.Identity(ctx); err != nil {
			return nil, err
		}
	}
	asm, secrets, err := addApp(ctx, b, &f.flowFlags, o)
	if err != nil {
		return nil, err
	}
	for _, note := range o.Notes() {
		inv.Streams.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Code: "flow_warning", Summary: note}})
	}
	return flowProblems(ctx, inv.Streams, o, appProblems(ctx, b.plane, o, asm, secrets), f.All)
}

// flowProblems validates a rollout. It returns every problem if the all argument is true, and otherwise only the first. Problems with the
// rollout's steps come first, and problems with template parameters come last.
func flowProblems(ctx context.Context, streams *views.Streams, o *spec.Order, parameters []rollout.Data, all bool) ([]rollout.Data, error) {
	for _, p := range o.Policies {
		if err := durable.CheckPolicy(ctx, p); p.Language != "" && err != nil {
			return nil, err
		}
	}
	problems, err := engineProblems(ctx, *o, all, func(line string) { streams.Notice("%s", line) })
	if err != nil && !errors.Is(err, rollout.ErrCalls) {
		return nil, driverDiagnostic(err)
	}
	problems = append(flowcheck.Merge(o, problems), parameters...)
	switch {
	case len(problems) == 0 && err != nil:
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "flow_unchecked", Summary: "the flow can't be checked here", Detail: err.Error(),
			Next: "A rollout checks it before its first step.",
		}}
	case len(problems) > 1 && !all:
		return problems[:1], nil
	}
	return problems, nil
}

// driverDiagnostic converts an error from loading a rollout's drivers (Starlark modules that add step types) to a message for the user.
func driverDiagnostic(err error) error {
	if err == nil {
		return nil
	}
	d := diag.Diagnostic{Severity: diag.Error, Code: "invalid_driver", Summary: "the drivers can't be used", Detail: err.Error(), Next: "Correct the driver."}
	if errors.Is(err, rollout.ErrNoDeploy) {
		d.Next = "Register its step types in a function deploy(): register(\"com.example.steps.roll\", run = …)."
	}
	return diag.Diagnostics{d}
}

// rolloutAssembleFlags are the flags of `slipway rollout assemble`.
type rolloutAssembleFlags struct {
	drivers driverFlags
}

func newRolloutAssemble(inv *invocation) *cobra.Command {
	f := &rolloutAssembleFlags{}
	cmd := &cobra.Command{
		Use:   "assemble",
		Short: "Print the engine and drivers as one program",
		Long: `Assemble prints the engine and the drivers as one Starlark program, for a host that accepts only one. The drivers then
share a namespace, so it is an error if two of them define the same name.`,
		Example:           `  slipway rollout assemble --driver canary.star --driver probes.star > program.star`,
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, _ []string) error { return runRolloutAssemble(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, f.drivers.register)
	jsonFlag(cmd, new(bool), "print a JSON document")
	return cmd
}

func runRolloutAssemble(ctx context.Context, inv *invocation, f *rolloutAssembleFlags) error {
	list, err := f.drivers.read(ctx)
	if err != nil {
		return err
	}
	program, err := rollout.Assemble(list)
	if err != nil {
		return driverDiagnostic(err)
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, views.ProgramDocument{Program: program})
	}
	_, err = fmt.Fprintln(inv.Streams.Out.Writer, program)
	return err
}
