package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func newStateVersions(env *environment, global *globalFlags) *cobra.Command {
	f := &taskFlags{}
	limit := 0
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
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			if limit < 1 || limit > tasks.MaxVersions {
				return usage(fmt.Sprintf("--limit must be between 1 and %d", tasks.MaxVersions), "")
			}
			return env.withVersionedStack(ctx, global, args[0], func(plane Plane, stack string, stacks []*assembly.Stack) error {
				t := taskCall{command: tasks.StateVersions, input: tasks.VersionsInput{Stack: stack, Limit: limit}, stacks: stacks, dryRun: true}
				out, err := runTask[tasks.VersionsReport](ctx, env, plane, t)
				if err != nil {
					return err
				}
				if out.Report != nil && !f.JSON {
					env.streams.StateVersions(*out.Report)
				}
				return out.end(env, f.JSON)
			})
		},
	}
	grouped(cmd.Flags(), groupOutput, func(fs *pflag.FlagSet) { fs.IntVar(&limit, "limit", 20, "list at most `N` versions") })
	f.registerReading(cmd)
	return cmd
}

// withVersionedStack is like withStack, but also accepts a stack whose current state file has been deleted. It calls do with the stack's
// name, and with a one-element list to put in the request for the run. That list holds the stack itself or, for a nested stack, its
// top-level stack.
func (env *environment) withVersionedStack(ctx context.Context, global *globalFlags, address string, do func(Plane, string, []*assembly.Stack) error) error {
	return env.withStack(ctx, global, address, func(plane Plane, stack string) error {
		ref := state.Ref{Stack: state.OutermostStack(stack), Region: env.scope.region}
		if err := checkRef(ref); err != nil {
			return err
		}
		stacks, err := env.scope.deployedOrNew(ctx, plane, ref.Stack)
		if err != nil {
			return err
		}
		return do(plane, stack, stacks)
	})
}
