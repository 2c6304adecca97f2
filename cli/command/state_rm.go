package command

import (
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/limits"
)

func newStateRemove(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	t := taskCall{command: tasks.StateRemove}
	cmd := &cobra.Command{
		Use:   "rm STACK [LOGICALID…]",
		Short: "Forget resources, or a whole stack",
		Long: `Rm takes resources out of the record of a stack, or without a LOGICALID removes the record, with those of its
nested stacks. Nothing in AWS is touched. The next deploy makes anew what the app still has.
Name an old resource that awaits deletion by its physical ID.

Without --force it keeps a record that is damaged, protected, or left by a failed deploy, or whose exports are imported.`,
		Example: `  # Have a queue made again that somebody has deleted
  slipway state rm guestbook-web Queue4A7E3555 --local

  slipway state rm guestbook-web --dry-run`,
		Args:              argumentsBetween(1, 1+limits.Resources),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			t.input = tasks.RemoveInput{Stack: args[0], LogicalIDs: args[1:]}
			return env.editRecord(cmd, global, args[0], t, *f, "Forget these? They stay in AWS.")
		},
	}
	f.register(cmd)
	forceFlag(cmd, &t.options.Force)
	return cmd
}
