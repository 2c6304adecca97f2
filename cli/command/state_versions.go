package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// stateVersionsFlags are the flags of `slipway state versions`.
type stateVersionsFlags struct {
	taskFlags
	Limit int
}

func newStateVersions(inv *invocation) *cobra.Command {
	f := &stateVersionsFlags{}
	cmd := &cobra.Command{
		Use:   "versions STACK",
		Short: "List the earlier versions of a stack's state",
		Long: `Versions lists the versions of a stack's state that the state bucket has kept, newest first, for "slipway state restore".
The state may be damaged or deleted. A deploy saves several versions, and the newest one of a run is its result.

It needs S3 versioning on the state bucket, so it does not work with --local.`,
		Example: `  slipway state versions guestbook-web
  slipway state versions guestbook-web --limit 100 --json --direct`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runStateVersions(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) { fs.IntVar(&f.Limit, "limit", 20, "list at most `N` versions") })
	f.registerReading(cmd)
	return cmd
}

func runStateVersions(ctx context.Context, inv *invocation, f *stateVersionsFlags, args []string) (err error) {
	if f.Limit < 1 || f.Limit > tasks.MaxVersions {
		return usage(fmt.Sprintf("--limit must be between 1 and %d", tasks.MaxVersions), "")
	}
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	stacks, err := versionedStack(ctx, b, stack)
	if err != nil {
		return err
	}
	t := taskCall{command: tasks.StateVersions, input: tasks.VersionsInput{Stack: stack, Limit: f.Limit}, stacks: stacks, dryRun: true}
	out, err := runTask[tasks.VersionsReport](ctx, b, t)
	if err != nil {
		return err
	}
	if out.Report != nil && !f.JSON {
		inv.Streams.StateVersions(*out.Report)
	}
	return out.end(inv.Streams, f.JSON)
}

// versionedStack finds a stack whose current state file may have been deleted. It returns a one-element list to put in the request for the
// run. That list holds the stack itself or, for a nested stack, its top-level stack.
func versionedStack(ctx context.Context, b *backend, stack string) ([]*assembly.Stack, error) {
	ref := state.Ref{Stack: state.OutermostStack(stack), Region: b.selector.Scope.Region}
	if err := checkRef(ref); err != nil {
		return nil, err
	}
	return b.selector.Scope.DeployedOrNew(ctx, b.plane, ref.Stack)
}
