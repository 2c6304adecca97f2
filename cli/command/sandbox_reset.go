package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

// removedDocument is the JSON output of `slipway sandbox reset`.
type removedDocument struct {
	Removed int `json:"removed"`
}

// sandboxResetFlags are the flags of `slipway sandbox reset`.
type sandboxResetFlags struct {
	Yes bool
}

func newSandboxReset(inv *invocation) *cobra.Command {
	f := &sandboxResetFlags{}
	cmd := &cobra.Command{
		Use:   "reset",
		Short: "Delete everything in the simulated AWS",
		Long: `Reset deletes every resource of the simulated AWS, with all state, locks, runs and events. It fails while another
command uses the directory. To delete single stacks, use "slipway destroy --local".`,
		Example: `  slipway sandbox reset --yes`,
		Args:    noArguments,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runSandboxReset(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVarP(&f.Yes, "yes", "y", false, "don't ask")
	})
	jsonFlag(cmd, new(bool), "print what was removed as one JSON document")
	return cmd
}

func runSandboxReset(ctx context.Context, inv *invocation, f *sandboxResetFlags) (err error) {
	if inv.cmd.Flags().Changed("account") {
		return usage("sandbox reset removes all accounts, so it does not take --account",
			diag.Slipway("destroy").Flags("--all", "--local").Option("--account", "ID"), " removes one account's stacks.")
	}
	b, err := connectToSandbox(ctx, inv)
	if err != nil {
		return err
	}
	defer b.close(&err)
	sim := b.plane.Capabilities().Simulation
	if !f.Yes {
		if !inv.Streams.InTerminal {
			return diag.Diagnostics{{
				Severity: diag.Error,
				Code:     "approval_needed",
				Summary:  "approval is needed, but Slipway can't prompt for it",
				Detail:   "standard input is not a terminal, and every resource of the simulated AWS would be deleted, with all state and runs",
				Next:     "Repeat the command with --yes.",
			}}
		}
		ok, err := inv.Streams.Ask(ctx, "Delete every resource of the simulated AWS, with all state and runs?")
		if err != nil {
			return err
		}
		if !ok {
			return diag.Errorf("nothing was removed", "the reset was not approved").WithCode("not_approved")
		}
	}
	list, err := sim.List(ctx, sandbox.Filter{})
	if err != nil {
		return err
	}
	if err := sim.StartOver(ctx); err != nil {
		return err
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, removedDocument{len(list)})
	}
	inv.Streams.Text("The simulated AWS is empty. Resources removed: %d.", len(list))
	return nil
}
