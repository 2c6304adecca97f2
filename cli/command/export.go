package command

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// exportFlags are the flags of export.
type exportFlags struct {
	ownershipFlags
	handover tasks.HandoverInput
}

func newExport(inv *invocation) *cobra.Command {
	f := &exportFlags{}
	cmd := &cobra.Command{
		Use:   "export [STACK…]",
		Short: "Migrate stacks to CloudFormation",
		Long: `Export imports the resources of a stack into CloudFormation, nested stacks first, and then removes Slipway's state.
After that you deploy the stack with cdk deploy. The app must match the deployed version, and you must pass the values
of NoEcho parameters. For the other direction, use "slipway migrate".

STACK is a stack, a Stage, a glob or an exclusion such as '!Prod'. The command orders the stacks, and adds none.

CloudFormation can't import the policies of roles, queues and topics. It creates them again, and no permission is
missing meanwhile. Other resources that it can't import, such as DNS records, are refused before any change.
A failed import is rolled back. If the command is interrupted, run it again.`,
		Example: `  slipway export Dev --dry-run
  slipway export Data --parameters-file values.json --yes`,
		RunE: func(cmd *cobra.Command, args []string) error { return runExport(cmd.Context(), inv, f, args) },
	}
	handoverAllFlag(cmd, &f.handover)
	handoverFlags(cmd, &f.handover)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&f.handover.Custom, "recreate-custom-resources", false, "let CloudFormation send another Create request to custom resources whose responses nothing reads")
		fs.StringArrayVar(&f.handover.Recreate, "recreate-custom-resource", nil, "let CloudFormation send another Create request to the custom resource with this logical `ID`, even if its response is read")
	})
	f.register(cmd)
	return cmd
}

func runExport(ctx context.Context, inv *invocation, f *exportFlags, args []string) error {
	question := "Migrate these to CloudFormation?"
	outcome := "CloudFormation now manages the stack, and Slipway's state of it is deleted."
	if f.handover.Abort {
		question = "Keep these with Slipway?"
		outcome = ""
	}
	return handOver(ctx, inv, f.ownershipFlags, args, taskCall{command: tasks.Export, input: f.handover, outcome: diag.Say(outcome)}, question)
}
