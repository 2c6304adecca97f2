package command

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func newStateMove(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "mv STACK FROM TO",
		Short: "Change a resource's logical ID in the state",
		Long: `Mv renames a resource in the state of its stack, so that the next deploy keeps it under its new logical ID. It changes
nothing in AWS. To detect renames automatically, or to move resources between stacks, use
"slipway refactor --write".

FROM and TO are logical IDs or construct paths. FROM may also be the physical ID of an old resource that awaits
deletion. A nested stack is named PARENT~LOGICALID.`,
		Example: `  slipway state mv guestbook-data TableCD117FA1 Entries3E0F8A2B --local
  slipway state mv guestbook-data TableCD117FA1 Entries3E0F8A2B --yes --json`,
		Args:              argumentsBetween(3, 3),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateMove(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "state mv")
	return cmd
}

func runStateMove(ctx context.Context, inv *invocation, f *taskFlags, args []string) (err error) {
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	stacks, err := b.selector.Scope.DeployedRootStacks(ctx, b.plane, []string{stack})
	if err != nil {
		return err
	}
	in, err := moveInput(ctx, b, stacks[0], tasks.MoveInput{Stack: stack, From: args[1], To: args[2]})
	if err != nil {
		return err
	}
	return changeState(ctx, b, taskCall{command: tasks.StateMove, stacks: stacks, input: in}, *f, "Rename it?", views.Edits)
}

// moveInput resolves the source and target addresses of a move. Only the app can supply the new logical ID, so moveInput runs the app
// unless both addresses are plain logical IDs.
func moveInput(ctx context.Context, b *backend, outermost *assembly.Stack, in tasks.MoveInput) (tasks.MoveInput, error) {
	from, err := b.addresses.LogicalIDs(ctx, outermost, in.Stack, []string{in.From})
	if err != nil || from[0] == in.From && locate.MayBeID(in.To) {
		return in, err
	}
	in.From = from[0]
	app, err := b.addresses.AppForAddresses(ctx, true)
	if err != nil {
		return in, err
	}
	stack := locate.TargetOf(outermost, b.selector.Home)
	stack.Name = in.Stack
	to, ok, err := addrs.Find(slices.DeleteFunc(slices.Clone(app.Resources), func(r addrs.Resource) bool { return r.Stack != stack }), in.To)
	if ok {
		in.To = to.LogicalID
	} else if err == nil && locate.MayBeID(in.To) {
		// The target looks like a logical ID, but the app has no such resource, and it could be a construct name instead. Fail, because
		// moving the resource to a wrong logical ID would make the next deploy delete it.
		err = refusal("resource_not_found", "the app has no resource "+in.To+" in stack "+in.Stack,
			"To rename it anyway, give both resources by their logical IDs. FROM is "+in.From+".")
	}
	return in, err
}
