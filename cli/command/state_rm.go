package command

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

func newStateRemove(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "rm STACK [LOGICALID…]",
		Short: "Remove resources or a whole stack from the state",
		Long: `Rm removes resources from a stack's state. Without a LOGICALID it removes the whole state, including that of nested
stacks. It changes nothing in AWS. The next deploy recreates the resources that are still in the app.

Use it for a resource that was deleted outside of Slipway, or whose delete can't succeed. It also works for the stacks
of a closed account, because it needs no role there. To stop managing a construct with everything in it,
use "slipway orphan". To delete the resources, use "slipway destroy".

Name a resource by its logical ID or construct path, and an old resource that awaits deletion by its physical ID.
Without --force, rm refuses a whole state that is damaged, protected or left by a failed deploy, or whose exports are
imported. It refuses a resource that a failed deploy has replaced until that deploy is rolled back or completed.`,
		Example: `  # Let the next deploy recreate a queue that was deleted by hand
  slipway state rm guestbook-web Queue4A7E3555 --local

  slipway state rm guestbook-web --dry-run`,
		Args:              argumentsBetween(1, 1+limits.Resources),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateRemove(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "state rm")
	return cmd
}

func runStateRemove(ctx context.Context, inv *invocation, f *taskFlags, args []string) (err error) {
	t := taskCall{command: tasks.StateRemove}
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	if t.stacks, err = b.selector.Scope.DeployedRootStacks(ctx, b.plane, []string{stack}); err != nil {
		return err
	}
	ids, err := b.addresses.LogicalIDs(ctx, t.stacks[0], stack, args[1:])
	if err != nil {
		return err
	}
	t.input = tasks.RemoveInput{Stack: stack, LogicalIDs: ids}
	return changeState(ctx, b, t, *f, "Remove these from the state? They stay in AWS.", views.Edits)
}
