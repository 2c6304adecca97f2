package command

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func newStateRestore(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "restore STACK VERSION",
		Short: "Restore an earlier version of a stack's state",
		Long: `Restore replaces a stack's state with an object version from "slipway state versions", and restores the parameters of
that version. The current state may be damaged or deleted. Restore changes nothing in AWS, and restores no nested
stack with its parent.

It lists the resources that the state forgets or has again, and asks. It refuses a version that belongs to another
account or has a resource of another stack.`,
		Example: `  slipway state restore guestbook-web 3sL4kqtJlcpXroDTDmJ.rmSpXd3dIbrH --dry-run
  slipway state restore guestbook-web 3sL4kqtJlcpXroDTDmJ.rmSpXd3dIbrH --yes --direct`,
		Args:              argumentsBetween(2, 2),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateRestore(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "state restore")
	return cmd
}

func runStateRestore(ctx context.Context, inv *invocation, f *taskFlags, args []string) (err error) {
	t := taskCall{command: tasks.StateRestore, outcome: diag.Say("No resource was changed. ", diag.Slipway("drift"), " compares the restored state with AWS.")}
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	stacks, err := versionedStack(ctx, b, stack)
	if err != nil {
		return err
	}
	t.input = tasks.RestoreInput{Stack: stack, Version: args[1]}
	t.stacks = stacks
	return changeState(ctx, b, t, *f, "Restore this version?", views.Edits)
}
