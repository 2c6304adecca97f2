package command

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/tasks"
)

func newExport(env *environment, global *globalFlags) *cobra.Command {
	f, in := &ownershipFlags{}, &tasks.HandoverInput{}
	cmd := &cobra.Command{
		Use:   "export [STACK]",
		Short: "Hand a stack over to CloudFormation",
		Long: `Export has CloudFormation import the resources of a stack, nested stacks first, and then drops the record: from then
on cdk deploy works on it. The app must be as it is deployed, and the values of NoEcho parameters given.

CloudFormation can't import policies of roles, queues and topics: it puts them again, and no permission is missing
meanwhile. An import that fails is taken back. If the command is interrupted, run it again.`,
		Example: `  slipway export Data --dry-run
  slipway export Data --parameters-file values.json --yes`,
		Args: argumentsBetween(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			question := "Hand these over to CloudFormation?"
			if in.Abort {
				question = "Keep these with Slipway?"
			}
			return env.changeOwners(cmd.Context(), global, args, *f, taskCall{command: tasks.Export, input: in}, question)
		},
	}
	handoverFlags(cmd, in)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.BoolVar(&in.Custom, "recreate-custom-resources", false, "let CloudFormation send their handlers another Create")
	})
	f.register(cmd)
	return cmd
}
