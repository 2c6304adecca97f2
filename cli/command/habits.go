package command

import (
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// cdkFlags are the flags of the CDK CLI that Slipway also supports.
type cdkFlags struct {
	RequireApproval string
	OutputsFile     string
	// Progress is "bar" for a view that is redrawn in place, "events" for plain lines, or "errors-only" for --quiet.
	Progress string
}

// register adds the flags that `cdk deploy` also has. The flag --no-execute is stored in *dryRun.
func (h *cdkFlags) register(cmd *cobra.Command, dryRun *bool) {
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.StringVar(&h.RequireApproval, "require-approval", approveAnyChange, "ask before `WHAT`: any-change, broadening (of permissions and network access), destructive, stateful, never")
	})
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) {
		fs.StringVarP(&h.OutputsFile, "outputs-file", "O", "", "write the outputs of the deployed stacks into `FILE`, as JSON")
	})
	hidden(cmd.Flags(), func(fs *pflag.FlagSet) {
		fs.StringVar(&h.Progress, "progress", "", "bar, events or errors-only")
		fs.BoolVar(dryRun, "no-execute", false, "--dry-run")
		fs.BoolP("force", "f", false, "has no effect; a deploy always compares every resource")
		for _, name := range []string{"hotswap", "hotswap-fallback"} {
			fs.Bool(name, false, "deploy, but ask before deleting or replacing a stateful resource")
		}
	})
}

// hidden adds flags that the help omits, because they duplicate other flags.
func hidden(fs *pflag.FlagSet, add func(*pflag.FlagSet)) {
	sub := pflag.NewFlagSet("", pflag.ContinueOnError)
	add(sub)
	sub.VisitAll(func(f *pflag.Flag) {
		f.Hidden = true
		fs.AddFlag(f)
	})
}

// check validates the flags and applies --progress.
func (h *cdkFlags) check(streams *views.Streams) error {
	if err := checkLevel("--require-approval", h.RequireApproval); err != nil {
		return err
	}
	switch h.Progress {
	case "", "bar", "events":
	case "errors-only":
		streams.Quiet = true
	default:
		return usage(fmt.Sprintf("--progress can't be %q", h.Progress), "Choose bar, events or errors-only.")
	}
	streams.Live = streams.Live && h.Progress != "events"
	return nil
}

// writeOutputs writes the --outputs-file, which has the outputs of each deployed stack under the stack's name. Stacks that share a name
// are listed as "account/region/name". If those stacks are all in one account, the last stack's outputs also appear under the plain name,
// as in earlier releases. An output with a secret is left out, because a script would take its mask for the value.
func writeOutputs(streams *views.Streams, outcomes []views.Outcome, path string) error {
	if path == "" {
		return nil
	}
	all := map[string]map[string]any{}
	names := views.StacksOf(outcomes)
	for _, o := range outcomes {
		stack := o.Header.Stack
		if o.Outputs == nil {
			continue
		}

		outputs := maps.Clone(o.Outputs)
		for _, name := range slices.Sorted(maps.Keys(outputs)) {
			if slices.ContainsFunc(jsonvalue.Texts(outputs[name]), state.HidesSecret) {
				delete(outputs, name)
				streams.Diagnostics(secretOutputLeftOut(name).InStack(stack.Name))
			}
		}
		all[names.Key(stack)] = outputs
		if !addrs.Of(names.Named(stack.Name)...).SeveralAccounts() {
			all[stack.Name] = outputs
		}
	}
	if err := saveJSON(path, all); err != nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "file_not_written", Summary: "the outputs could not be written", Detail: err.Error(),
		}}.WithNext("The stacks are deployed. ", diag.Slipway("outputs", "STACK"), " prints their outputs.")
	}
	return nil
}
