package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
)

func newExport(env *environment, global *globalFlags) *cobra.Command {
	f := &ownershipFlags{}
	in := &tasks.HandoverInput{}
	cmd := &cobra.Command{
		Use:   "export [STACK]",
		Short: "Migrate a stack to CloudFormation",
		Long: `Export imports the resources of a stack into CloudFormation, nested stacks first, and then removes Slipway's state.
After that you deploy the stack with cdk deploy. The app must match the deployed version, and you must pass the values
of NoEcho parameters. For the other direction, use "slipway migrate".

CloudFormation can't import the policies of roles, queues and topics. It creates them again, and no permission is
missing meanwhile. A failed import is rolled back. If the command is interrupted, run it again.`,
		Example: `  slipway export --all --dry-run
  slipway export Data --parameters-file values.json --yes`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if in.All {
				return env.handOverAll(cmd.Context(), args, *f, tasks.Export, *in)
			}
			question := "Migrate these to CloudFormation?"
			outcome := "CloudFormation now manages the stack, and Slipway's state of it is deleted."
			if in.Abort {
				question = "Keep these with Slipway?"
				outcome = ""
			}
			return env.changeOwners(cmd.Context(), global, args, *f, taskCall{command: tasks.Export, input: in, outcome: outcome}, question, nil)
		},
	}
	handoverAllFlag(cmd, in)
	handoverFlags(cmd, in)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&in.Custom, "recreate-custom-resources", false, "let CloudFormation send another Create request to the handlers of custom resources")
	})
	f.register(cmd)
	return cmd
}
