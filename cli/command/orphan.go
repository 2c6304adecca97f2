package command

import (
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

func newOrphan(env *environment, global *globalFlags) *cobra.Command {
	f := &ownershipFlags{}
	cmd := &cobra.Command{
		Use:   "orphan STACK RESOURCE…",
		Short: "Let go of resources, and leave them in AWS",
		Long: `Orphan takes resources out of a stack's record, all of them or none. They stay in AWS, and what refers to them keeps
its values. Remove them from the app before the next deploy, or import them again.

RESOURCE is a logical ID, NESTED/ID in a nested stack, or the path of a construct, with all that is in it.`,
		Example: `  slipway orphan Data Data/Logs --local
  slipway orphan Data Logs6819BB44 JobsDF1CC2D4 --yes --json`,
		Args: argumentsBetween(2, limits.Resources),
		RunE: func(cmd *cobra.Command, args []string) error {
			t := taskCall{command: tasks.Orphan, input: tasks.OrphanInput{Resources: args[1:]}}
			return env.changeOwners(cmd.Context(), global, args[:1], *f, t, "Let go of these?")
		},
	}
	f.register(cmd)
	return cmd
}
