package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// pruneFlags are the flags of events prune.
type pruneFlags struct {
	taskFlags
	Keep      int
	OlderThan time.Duration
	All       bool
}

func newEventsPrune(inv *invocation) *cobra.Command {
	f := &pruneFlags{}
	cmd := &cobra.Command{
		Use:   "prune STACK",
		Short: "Delete the events of old runs",
		Long: `Prune deletes the events of a stack's runs, including those of cdkd. It keeps the result of each Slipway run.
With both --keep and --older-than, it prunes only the runs that meet both conditions. It also works for a destroyed
stack. To delete whole runs of all stacks, use "slipway gc --runs".

Without STACK, "slipway events prune" shows the events of a stack that is named prune.`,
		Example: `  slipway events prune guestbook-web --keep 5 --local
  slipway events prune guestbook-web --older-than 30d --yes`,
		Args:              oneArgument("the name of a STACK"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runEventsPrune(cmd.Context(), inv, f, args) },
	}
	f.register(cmd, "events prune")
	grouped(cmd.Flags(), groupRun, func(fs *pflag.FlagSet) {
		fs.IntVar(&f.Keep, "keep", state.KeptDeployments, "keep the newest `N` runs")
		fs.Var(duration{value: &f.OlderThan, bareDays: true}, "older-than", "prune only runs older than `AGE`, such as 30d or 12h; a number alone means days")
		fs.BoolVar(&f.All, "all", false, "prune all runs")
	})
	return cmd
}

func runEventsPrune(ctx context.Context, inv *invocation, f *pruneFlags, args []string) (err error) {
	if err := f.check(inv.cmd.Flags().Changed("keep")); err != nil {
		return err
	}
	b, stack, err := inv.connectToStack(ctx, args[0])
	if err != nil {
		return err
	}
	defer b.close(&err)
	if err := checkRef(state.Ref{Stack: state.OutermostStack(stack), Region: b.selector.Scope.Region}); err != nil {
		return err
	}
	stacks, err := b.selector.Scope.DeployedOrNew(ctx, b.plane, stack) // a stack can still have events after its state was deleted
	if err != nil {
		return err
	}
	t := taskCall{command: tasks.EventsPrune, stacks: stacks, input: tasks.PruneInput{Stack: stack, Keep: f.Keep, OlderThan: int64(f.OlderThan.Seconds())}}
	return changeState(ctx, b, t, f.taskFlags, "Delete them permanently?", views.Pruned)
}

// check validates the flags. If --all or --older-than is given without --keep, it sets Keep to 0 instead of the default. The argument is
// true if the user passed --keep.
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

// yieldToStack handles an ambiguity: in `slipway events prune`, "prune" can be a subcommand or the name of a stack. If the arguments are
// valid for `slipway events` itself, the stack takes precedence, and yieldToStack removes the subcommand from the command tree.
func yieldToStack(root *cobra.Command, args []string) {
	prune, rest, err := root.Find(args)
	if err != nil || prune.CommandPath() != "slipway events prune" {
		return
	}
	// Parse with a separate command tree, because flags keep their parsed values.
	if events, _, err := Tree().Find([]string{"events"}); err == nil && events.ParseFlags(rest) == nil && events.Flags().NArg() == 0 {
		prune.Parent().RemoveCommand(prune)
	}
}
