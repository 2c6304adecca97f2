package command

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newOutputs(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "outputs STACK [NAME]",
		Short: "Print the outputs of a deployed stack",
		Long: `Outputs prints the outputs in a stack's state. With a NAME it prints only that value, for use in scripts. To write the
outputs during a deploy, use "slipway deploy --outputs-file". To see the resources too, use "slipway state show".

The outputs that the CDK generates for references between stacks are listed only with --verbose or --json.
The admission policy of a control plane must allow the command "state-pull".`,
		Example: `  slipway outputs guestbook-web --local

  # Use one value in a script
  curl "$(slipway outputs Prod/Web ApiUrl)"`,
		Args:              argumentsBetween(1, 2),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runOutputs(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print the outputs as one JSON document, in the format of --outputs-file")
	return cmd
}

func runOutputs(ctx context.Context, inv *invocation, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	body, err := b.pull(ctx, b.selector.Scope, stack)
	if err != nil {
		return err
	}
	rec, err := state.Decode(body)
	if err != nil {
		return diag.From(err).InStack(stack)
	}
	return printOutputs(inv, stack, storedOutputs(rec), args[1:])
}

var outputName = regexp.MustCompile(`^[A-Za-z0-9]+$`)

// storedOutputs returns the outputs in a stack's state. The state stores an exported value twice: under its output name and under its
// export name (docs/maintainers/state-format.md#outputs-and-exports). storedOutputs omits names such as "App:VpcId", which can only be export names. It
// keeps alphanumeric names, which could be either.
func storedOutputs(rec *state.Record) map[string]any {
	outputs := map[string]any{}
	for name, v := range rec.Outputs {
		if outputName.MatchString(name) {
			outputs[name] = diff.OutputText(v)
		}
	}
	return outputs
}

// printOutputs prints the stack output that is named on the command line. If no name is given, it prints all outputs.
func printOutputs(inv *invocation, stack string, outputs map[string]any, names []string) error {
	for _, name := range names {
		v, ok := outputs[name]
		if !ok {
			return refusal("output_not_found", fmt.Sprintf("stack %s has no output %q", stack, name), "Its outputs are: "+orNone(slices.Sorted(maps.Keys(outputs)))+".")
		}
		outputs = map[string]any{name: v}
		if !inv.json {
			return inv.streams.OutputValue(v)
		}
	}
	if inv.json {
		return views.WriteJSON(inv.streams.Out, map[string]map[string]any{stack: outputs})
	}
	if len(outputs) == 0 {
		inv.streams.Notice("Stack %s has no outputs.", stack)
	}
	inv.streams.Outputs(outputs, "")
	return nil
}

func orNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
