package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
)

func newSandboxShow(inv *invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show TYPE IDENTIFIER",
		Short: "Show one resource of the simulated AWS",
		Long:  "Show prints one resource as the simulated AWS would return it: a JSON document.",
		Example: `  slipway sandbox show AWS::SQS::Queue https://sqs.us-east-1.amazonaws.com/111111111111/orders
  slipway sandbox show AWS::S3::Bucket my-bucket`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return usage(cmd.CommandPath()+" needs a TYPE and an IDENTIFIER", diag.Slipway("sandbox list"), " shows both.")
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runSandboxShow(cmd.Context(), inv, args) },
	}
	jsonFlag(cmd, new(bool), "print a JSON document (the default)")
	return cmd
}

func runSandboxShow(ctx context.Context, inv *invocation, args []string) (err error) {
	b, err := connectToSandbox(ctx, inv)
	if err != nil {
		return err
	}
	defer b.close(&err)
	sim := b.plane.Capabilities().Simulation
	region := explicitRegion(inv.cmd, inv.global)
	list, err := sim.List(ctx, sandbox.Filter{Account: inv.global.Account, Region: region, Type: args[0], Identifier: args[1]})
	if err != nil {
		return err
	}
	switch len(list) {
	case 1:
		return views.WriteJSON(inv.Streams.Out, sandboxEntries(list)[0])
	case 0:
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "resource_not_found",
			Summary:  fmt.Sprintf("no %s %q in the simulated AWS", args[0], args[1]),
		}}.WithNext(diag.Slipway("sandbox list"), " shows the resources.")
	default:
		return diag.Diagnostics{{
			Severity: diag.Error,
			Code:     "ambiguous_resource",
			Summary:  fmt.Sprintf("%d resources are called %q in the simulated AWS", len(list), args[1]),
			Detail:   "an identifier is unique in one account and region only",
		}}.WithNext("Say which with --account or --region; ", diag.Slipway("sandbox list").Flags("--json"), " shows all.")
	}
}
