package command

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

func newSandboxList(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the resources in the simulated AWS",
		Example: `  slipway sandbox list
  slipway sandbox list --json`,
		Args: noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return runSandboxList(cmd.Context(), inv) },
	}
	jsonFlag(cmd, new(bool), "print the resources with their properties as one JSON document")
	return cmd
}

func runSandboxList(ctx context.Context, inv *invocation) (err error) {
	b, err := connectToSandbox(ctx, inv)
	if err != nil {
		return err
	}
	defer b.close(&err)
	sim := b.plane.Capabilities().Simulation
	list, err := sim.List(ctx, sandbox.Filter{Account: inv.global.Account})
	if err != nil {
		return err
	}
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, sandboxEntries(list))
	}
	if len(list) == 0 && inv.global.Account != "" {
		inv.Streams.Notice("The sandbox has no resources in account %s.", inv.global.Account)
		return nil
	}
	inv.Streams.SandboxTable(sandboxEntries(list))
	return nil
}
