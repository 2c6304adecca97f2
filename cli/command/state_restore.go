package command

import (
	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/assembly"
)

func newStateRestore(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	t := taskCall{command: tasks.StateRestore, outcome: "No resource was changed. `slipway drift` compares the restored state with AWS."}
	cmd := &cobra.Command{
		Use:   "restore STACK VERSION",
		Short: "Restore an earlier version of a stack's state",
		Long: `Restore replaces a stack's state with a version from "slipway state versions", and restores the parameters of that
version. The current state may be damaged or deleted. Restore changes nothing in AWS, and restores no nested stack
with its parent.

It lists the resources that the state forgets or has again, and asks. It refuses a version that belongs to another
account or has a resource of another stack.`,
		Example: `  slipway state restore guestbook-web 3sL4kqtJlcpXroDTDmJ.rmSpXd3dIbrH --dry-run
  slipway state restore guestbook-web 3sL4kqtJlcpXroDTDmJ.rmSpXd3dIbrH --yes --direct`,
		Args:              argumentsBetween(2, 2),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			return env.withVersionedStack(ctx, global, args[0], func(plane Plane, stack string, stacks []*assembly.Stack) error {
				t.input = tasks.RestoreInput{Stack: stack, Version: args[1]}
				t.stacks = stacks
				return changeState(ctx, env, plane, t, *f, "Restore this version?", views.Edits)
			})
		},
	}
	f.register(cmd)
	forceFlag(cmd, &t.options.Force, "restore even after a failed deploy, from an earlier stack of this name, or without an export that is in use")
	return cmd
}
