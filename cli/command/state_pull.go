package command

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
)

func newStatePull(inv *invocation) *cobra.Command {
	f := &taskFlags{}
	cmd := &cobra.Command{
		Use:   "pull STACK",
		Short: "Print a stack's state file",
		Long: `Pull prints a stack's state file byte for byte, even if it is damaged. Use it for a backup, or to edit the file for
"slipway state push". To read the state, use "slipway state show".

Keep the file private. It has the stack's instance ID, from which the names of future resources can be predicted.`,
		Example: `  slipway state pull guestbook-web > state.json
  slipway state pull guestbook-web --local | jq .outputs`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStatePull(cmd.Context(), inv, args) },
	}
	f.registerReading(cmd)
	return cmd
}

func runStatePull(ctx context.Context, inv *invocation, args []string) error {
	body, err := pullAddress(ctx, inv, args[0])
	if err != nil {
		return err
	}
	return views.WriteStored(inv.Streams.Out, body)
}

// pullAddress opens the Plane and reads the state file of the stack at an address.
func pullAddress(ctx context.Context, inv *invocation, address string) (body []byte, err error) {
	b, stack, err := inv.connectToStack(ctx, address)
	if err != nil {
		return nil, err
	}
	defer b.close(&err)
	return b.pull(ctx, b.selector.Scope, stack)
}

// pull reads a stack's state file. If the command uses a control plane, pull must start a run that returns the file. With --local and
// --direct it reads the file directly, because a run would store another copy of the state as its result.
func (b *backend) pull(ctx context.Context, within locate.Scope, stack string) ([]byte, error) {
	if b.plane.Capabilities().Reports == nil {
		files, err := within.Find(ctx, locate.StatesOf(b.plane), stack)
		if err != nil {
			return nil, err
		}
		return files.Stored(ctx)
	}
	stacks, err := within.DeployedRootStacks(ctx, b.plane, []string{stack})
	if err != nil {
		return nil, err
	}
	out, err := runTask[tasks.PullReport](ctx, b, taskCall{command: tasks.StatePull, input: tasks.PullInput{Stack: stack}, stacks: stacks})
	if err := cmp.Or(err, headerDiagnostics(out.Header).Err()); err != nil {
		return nil, err
	}
	return out.Report.Record, nil
}
