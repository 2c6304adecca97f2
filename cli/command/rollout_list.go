package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/pkg/diag"
)

func newRolloutList(env *environment, global *globalFlags) *cobra.Command {
	limit := 0
	onlyVersions := false
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the rollouts, and the version in each environment",
		Long: `List shows the rollouts with their status, newest first, and then which version each environment has. A version has the ID
of the rollout that synthesized it. With --json, list prints the rollouts, and with --versions --json the environments.`,
		Example: `  slipway rollout list --limit 5 --local
  slipway rollout list --versions --json --local`,
		Args:              noArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if limit < 1 {
				return usage("--limit must be at least 1", "")
			}
			return env.withPlane(cmd.Context(), global, func(p Plane) error {
				if onlyVersions {
					return env.listVersions(cmd.Context(), p)
				}
				list, err := env.newestRollouts(cmd.Context(), p, limit)
				if err != nil {
					return fmt.Errorf("listing the rollouts: %w", err)
				}
				if err := env.streams.Rollouts(list, env.json); err != nil || env.json || p.Capabilities().RolloutQueries == nil {
					return err
				}
				deployed, err := p.Capabilities().RolloutQueries.Versions(cmd.Context())
				if err != nil {
					env.streams.Diagnostics(diag.Diagnostics{{Severity: diag.Warning, Summary: "the versions of the environments can't be read", Detail: err.Error()}})
				} else if len(deployed) > 0 {
					env.streams.Text("")
					return env.streams.Versions(deployed, false)
				}
				return nil
			})
		},
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.IntVar(&limit, "limit", 20, "at most `N` rollouts")
		fs.BoolVar(&onlyVersions, "versions", false, "list only the version in each environment")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func (env *environment) listVersions(ctx context.Context, p Plane) error {
	queries, err := rolloutQueriesOf(p)
	if err != nil {
		return err
	}
	deployed, err := queries.Versions(ctx)
	if err != nil {
		return err
	}
	return env.streams.Versions(deployed, env.json)
}

func (env *environment) newestRollouts(ctx context.Context, p Plane, limit int) ([]eventlog.Summary, error) {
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
			err := env.readNewRolloutEvents(ctx, p, r)
			if err == nil {
				err = notePaused(ctx, p, r)
			}
			list[i] = r.Summary
			return err
		})
	}
	return list, reading.Wait()
}

func newRolloutShow(env *environment, global *globalFlags) *cobra.Command {
	return env.withRollout(&cobra.Command{
		Use:   "show ROLLOUT",
		Short: "Show the events and the status of a rollout",
		Long: `Show prints the events of a rollout, with its runs and decisions, and what it is waiting for. For an approval, it
prints the plans of the steps that the approval releases. To follow it until it ends, use "slipway runs watch".`,
		Example: `  slipway rollout show latest --json --local`,
	}, global, func(ctx context.Context, p Plane, r *views.RolloutDocument) error {
		if err := notePaused(ctx, p, r); err != nil {
			return err
		}
		env.offerPlans(ctx, p, r)
		return env.streams.Rollout(r, env.json)
	})
}
