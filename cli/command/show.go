package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/planfile"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func newShow(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show FILE",
		Short: "Print a saved plan",
		Long: `Show prints a plan that "slipway plan -o FILE" has saved, so that you can review it before "slipway deploy --plan".
It reads only the file, and needs neither the app nor credentials. It does not check whether the plan is stale.

To show a stack, use "slipway state show". To show a run, use "slipway runs show".`,
		Example: `  slipway show plan.json
  slipway show plan.json --json`,
		Args: oneArgument("the FILE of a saved plan"),
		RunE: func(cmd *cobra.Command, args []string) error { return runShow(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print the plan as one JSON document")
	return cmd
}

func runShow(ctx context.Context, inv *invocation, args []string) error {
	file, err := planfile.Read(ctx, args[0])
	if err != nil {
		return err
	}
	file.Plan = plan.WithoutSecrets(file.Plan)
	if inv.json {
		return views.WriteJSON(inv.Streams.Out, file)
	}
	inv.Streams.Plan(inv.Streams.Out, file.Plan, views.Detail)
	inv.Streams.Simulated = file.Simulated
	inv.Streams.SaySimulated()
	target := "AWS"
	if file.Simulated {
		target = "the simulated AWS"
	}
	inv.Streams.Notice("The plan was created at %s for %s, from the assembly in %s.", file.CreatedAt.UTC().Format(time.DateTime+" UTC"), target, file.Assembly)
	return nil
}
