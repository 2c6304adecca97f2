package command

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/tasks"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// pruneFlags are the flags of events prune.
type pruneFlags struct {
	taskFlags
	Keep      int
	OlderThan time.Duration
	All       bool
}

func newEventsPrune(env *environment, global *globalFlags) *cobra.Command {
	f := &pruneFlags{}
	cmd := &cobra.Command{
		Use:   "prune STACK",
		Short: "Delete the events of old runs",
		Long: `Prune deletes the events of a stack's runs, cdkd's too; how each of Slipway's has ended stays. With both --keep and
--older-than a run goes only when both say so. The stack may have been destroyed.

Without STACK, "slipway events prune" shows the events of a stack that is called prune.`,
		Example: `  slipway events prune guestbook-web --keep 5 --local
  slipway events prune guestbook-web --older-than 30d --yes`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, ref := cmd.Context(), state.Ref{Stack: state.OutermostStack(args[0]), Region: askedRegion(cmd, global)}
			if err := cmp.Or(f.check(cmd.Flags().Changed("keep")), checkRef(ref)); err != nil {
				return err
			}
			return env.withPlane(ctx, global, func(plane Plane) error {
				stacks, err := env.scope.recordedOrNew(ctx, plane, args[0]) // events outlive the state
				if err != nil {
					return err
				}
				t := taskCall{command: tasks.EventsPrune, stacks: stacks, input: tasks.PruneInput{Stack: args[0], Keep: f.Keep, OlderThan: int64(f.OlderThan.Seconds())}}
				return changeRecords(ctx, env, plane, t, f.taskFlags, "Delete them for good?", views.Pruned)
			})
		},
	}
	f.register(cmd)
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.IntVar(&f.Keep, "keep", state.KeptDeployments, "spare the newest `N` runs")
		fs.Var(age{value: &f.OlderThan}, "older-than", "keep runs younger than `AGE`: days (30, 30d) or a duration (720h)")
		fs.BoolVar(&f.All, "all", false, "spare none")
	})
	return cmd
}

// check lets the default of --keep count only where nothing else was said.
func (f *pruneFlags) check(keeps bool) error {
	switch {
	case f.Keep < 0 || f.OlderThan < 0:
		return usage("--keep and --older-than can't be negative", "")
	case f.All && (keeps || f.OlderThan > 0):
		return usage("--all excludes --keep and --older-than", "")
	case !keeps && (f.All || f.OlderThan > 0):
		f.Keep = 0
	}
	return nil
}

// yieldToStack takes the command prune out of a tree where the command line is a whole one of events: it asks for a stack of that name.
func yieldToStack(root *cobra.Command, args []string) {
	prune, rest, err := root.Find(args)
	if err != nil || prune.CommandPath() != "slipway events prune" {
		return
	}
	// Flags keep what they have parsed, so they are those of another tree.
	if events, _, err := Tree().Find([]string{"events"}); err == nil && events.ParseFlags(rest) == nil && events.Flags().NArg() == 0 {
		prune.Parent().RemoveCommand(prune)
	}
}
