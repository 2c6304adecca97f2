package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
)

func newRolloutList(env *environment, global *globalFlags) *cobra.Command {
	limit := 0
	cmd := &cobra.Command{
		Use:               "list",
		Aliases:           []string{"ls"},
		Short:             "List the rollouts, newest first",
		Long:              `List shows the rollouts with their status, newest first.`,
		Example:           `  slipway rollout list --limit 5 --local`,
		Args:              noArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if limit < 1 {
				return usage("--limit must be at least 1", "")
			}
			return env.withPlane(cmd.Context(), global, func(p Plane) error {
				list, err := newestRollouts(cmd.Context(), p, limit)
				if err != nil {
					return fmt.Errorf("listing the rollouts: %w", err)
				}
				return env.streams.Rollouts(list, env.json)
			})
		},
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) { fs.IntVar(&limit, "limit", 20, "at most `N` rollouts") })
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func newestRollouts(ctx context.Context, p Plane, limit int) ([]eventlog.Summary, error) {
	ids, err := eventlog.Log{Store: p.Log()}.IDs(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]eventlog.Summary, min(len(ids), limit))
	var reading errgroup.Group
	reading.SetLimit(8)
	for i := range list {
		reading.Go(func() error {
			r := views.NewRolloutDocument(ids[i])
			err := readOn(ctx, p, r)
			list[i] = r.Summary
			return err
		})
	}
	return list, reading.Wait()
}

func newRolloutShow(env *environment, global *globalFlags) *cobra.Command {
	return env.aboutRollout(&cobra.Command{
		Use:   "show ROLLOUT",
		Short: "Show the events and the status of a rollout",
		Long: `Show prints the events of a rollout, with its runs and decisions, and what it is waiting for.
To follow it until it ends, use "slipway rollout watch".`,
		Example: `  slipway rollout show latest --json --local`,
	}, global, func(_ context.Context, _ Plane, r *views.RolloutDocument) error {
		return env.streams.Rollout(r, env.json)
	})
}
