package command

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newOutputs(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "outputs [STACK] [NAME]",
		Short: "Print the outputs of deployed stacks",
		Long: `Outputs prints the outputs in a stack's state. With a NAME it prints only that value, for use in scripts. In an app's
directory you can leave out the STACK, and it uses the app's stacks. To write the outputs during a deploy, use
"slipway deploy --outputs-file". To see the resources too, use "slipway state show".

STACK can also be a Stage ("Dev") or a glob ("Dev/*").

--env prints a .env file. If several stacks have an output of the same name, its keys begin with their stacks.
Don't redirect it to a .env file that the app reads, because the shell empties that file before the app runs.

The outputs that the CDK generates for references between stacks are listed only with --verbose or --json.
The admission policy of a control plane must allow the command "state-pull".`,
		Example: `  slipway outputs --local
  slipway outputs Dev --env > .env.outputs
  slipway outputs --preview pr-12 --env > .env.outputs

  # Use one value in a script
  curl "$(slipway outputs Prod/Web ApiUrl)"`,
		Args:              argumentsBetween(0, 2),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runOutputs(cmd.Context(), inv, args) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.Bool("env", false, "print the outputs as a .env file, without secrets")
	})
	addPreviewFlag(cmd.Flags(), &inv.addressFlags)
	jsonFlag(cmd, new(bool), "print the outputs as one JSON document, in the format of --outputs-file")
	return cmd
}

// printsEnvFile reports whether a command is `outputs --env`.
func printsEnvFile(cmd *cobra.Command) bool {
	env, _ := cmd.Flags().GetBool("env")
	return env
}

func runOutputs(ctx context.Context, inv *invocation, args []string) (err error) {
	if inv.json && printsEnvFile(inv.cmd) {
		return usage("--env and --json can't be combined", "Leave out one of them.")
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	if len(args) == 0 {
		places, err := b.addresses.AppPlaces(ctx)
		if err != nil {
			return err
		}
		// Scripts rely on the keys of the whole app, for which only the deployed stacks count.
		return b.printOutputsByStack(ctx, places, inv.addressFlags.Preview.Preview)
	}
	if args, err = b.withStackOfOutput(ctx, args); err != nil {
		return err
	}
	places, err := b.addresses.Places(ctx, locate.Query{Several: true, Deployed: true}, args[0])
	if err != nil {
		return err
	}
	inApp := places[0].Declared != nil
	if len(args) == 1 && places[0].Chosen() {
		return b.printOutputsByStack(ctx, places, inApp)
	}
	if len(places) > 1 && !inApp {
		names := collections.Map(places, func(p locate.Place) string { return addrs.InCommand(p.Stack) })
		return refusal("ambiguous_stack", args[0]+" matches several stacks", "Name one of them: "+locate.Abridged(names)+".")
	}
	if len(places) > 1 {
		if places, err = placeOfOutput(places, args[1]); err != nil {
			return err
		}
		if len(places) == 0 {
			return refusal("output_not_found", fmt.Sprintf("no stack of %s has an output %q", args[0], args[1]), "Leave out the name to see all outputs.")
		}
	}
	stack := places[0].Stack.Name
	body, err := b.pull(ctx, b.addresses.ScopeOf(places[0]), stack)
	if err != nil {
		return err
	}
	rec, err := state.Decode(body)
	if err != nil {
		return diag.From(err).InStack(stack)
	}
	return printOutputs(inv, stack, storedOutputs(rec), args[1:])
}

// withStackOfOutput puts the stack in front of a single argument that names an output of the app. A stack of that name wins.
func (b *backend) withStackOfOutput(ctx context.Context, args []string) ([]string, error) {
	name := args[0]
	if len(args) > 1 || !outputName.MatchString(name) || locate.IsKnownStack(ctx, b.plane, name) {
		return args, nil
	}
	places, _ := b.addresses.AppPlaces(ctx) // Without an app, the argument can only be a stack.
	for _, p := range places {
		if s := p.Declared; addrs.ParseStack(name).Matches(locate.RefOf(s), s.DisplayName, s.ID) {
			return args, nil
		}
	}
	found, err := placeOfOutput(places, name)
	if err != nil || len(found) == 0 {
		return args, err
	}
	return []string{found[0].Stack.String(), name}, nil
}

// placeOfOutput returns the stack of the app that declares an output, if there is one. It fails if there are several.
func placeOfOutput(places []locate.Place, name string) ([]locate.Place, error) {
	found := slices.DeleteFunc(slices.Clone(places), func(p locate.Place) bool { return !slices.Contains(declaredOutputs(p), name) })
	if len(found) > 1 {
		paths := collections.Map(found, locate.Place.Path)
		return nil, refusal("ambiguous_stack", fmt.Sprintf("several stacks have an output %q", name), "Name one of them first: "+locate.Abridged(paths)+".")
	}
	return found, nil
}

// declaredOutputs returns the names of the outputs in the template of a stack of the app. It returns none for a nested stack.
func declaredOutputs(p locate.Place) []string {
	var t struct{ Outputs map[string]json.RawMessage }
	if p.Stack.Name != p.Declared.Name || json.Unmarshal(p.Declared.Template, &t) != nil {
		return nil
	}
	return slices.Collect(maps.Keys(t.Outputs))
}

// printOutputsByStack prints the outputs of those stacks of the app that are deployed. With stableKeys, the keys of --env also depend on the
// outputs that are only declared, so that a key does not change when another of the stacks is deployed.
func (b *backend) printOutputsByStack(ctx context.Context, places []locate.Place, stableKeys bool) error {
	refs := collections.Map(places, func(p locate.Place) addrs.StackRef { return p.Stack })
	states, err := b.readStates(ctx, refs)
	if err != nil {
		return err
	}

	names := addrs.Of(refs...)
	byStack := map[string]map[string]any{}
	declared := map[string][]string{}
	var undeployed []string
	for _, p := range places {
		ref := p.Stack
		if stableKeys {
			declared[names.Key(ref)] = declaredOutputs(p)
		}
		if rec := states[ref]; rec != nil {
			byStack[names.Key(ref)] = storedOutputs(rec)
		} else {
			undeployed = append(undeployed, names.Key(ref))
		}
	}
	if err := b.reportUndeployed(undeployed, len(places)); err != nil {
		return err
	}
	switch {
	case b.json:
		return views.WriteJSON(b.Streams.Out, byStack)
	case printsEnvFile(b.cmd):
		return printEnv(b.Streams, withoutGenerated(b.Streams, byStack), declared)
	}
	maps.DeleteFunc(byStack, func(_ string, outputs map[string]any) bool { return len(outputs) == 0 })
	if len(byStack) == 0 {
		b.Streams.Notice("The selected stacks have no outputs.")
	}
	for _, stack := range slices.Sorted(maps.Keys(byStack)) {
		b.Streams.Text("%s", stack)
		b.Streams.Outputs(byStack[stack], "  ")
	}
	return nil
}

// withoutGenerated removes the outputs that the CDK generates for references between stacks, unless --verbose is given.
func withoutGenerated(streams *views.Streams, byStack map[string]map[string]any) map[string]map[string]any {
	for _, outputs := range byStack {
		maps.DeleteFunc(outputs, func(name string, _ any) bool { return !streams.Verbose && streams.Names.GeneratedOutput("", name) })
	}
	return byStack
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
		if printsEnvFile(inv.cmd) {
			return printEnv(inv.Streams, map[string]map[string]any{stack: outputs}, nil)
		}
		if !inv.json {
			return inv.Streams.OutputValue(v)
		}
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, map[string]map[string]any{stack: outputs})
	}
	if len(outputs) == 0 {
		inv.Streams.Notice("Stack %s has no outputs.", stack)
	}
	if printsEnvFile(inv.cmd) {
		return printEnv(inv.Streams, withoutGenerated(inv.Streams, map[string]map[string]any{stack: outputs}), nil)
	}
	inv.Streams.Outputs(outputs, "")
	return nil
}

func orNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
