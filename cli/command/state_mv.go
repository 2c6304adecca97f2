package command

import (
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/tasks"
)

func newStateMove(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "mv STACK FROM TO",
		Short: "Give a resource another logical ID in its record",
		Long: `Mv renames a resource in the record of its stack, so that the next deploy keeps it under the logical ID that the
app has for it now. Nothing in AWS is touched. A nested stack is named PARENT~LOGICALID.

FROM may also be the physical ID of an old resource that awaits deletion.`,
		Example: `  slipway state mv guestbook-data TableCD117FA1 Entries3E0F8A2B --local
  slipway state mv guestbook-data TableCD117FA1 Entries3E0F8A2B --yes --json`,
		Args:              argumentsBetween(3, 3),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			t := taskCall{command: tasks.StateMove, input: tasks.MoveInput{Stack: args[0], From: args[1], To: args[2]}}
			return env.editRecord(cmd, global, args[0], t, *f, "Rename it?")
		},
	}
	f.register(cmd)
	return cmd
}
