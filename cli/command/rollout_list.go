package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// rolloutListFlags are the flags of `slipway rollout list`.
type rolloutListFlags struct {
	Limit        int
	OnlyVersions bool
}

func newRolloutList(inv *invocation) *cobra.Command {
	f := &rolloutListFlags{}
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List the rollouts, and show where each app is on its way to production",
		Long: `List shows the rollouts, newest first, and then the board. The board has each app's commit in each environment, also after
a plain deploy, the newer versions that wait or have failed, and the current and coming freezes. --versions lists the versions
instead, with the IDs that "slipway rollout revert --to" takes. With --json, list prints the rollouts, and with --versions --json
the versions.`,
		Example: `  slipway rollout list --limit 5 --local
  slipway rollout list --versions --json --local`,
		Args:              noArguments,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, _ []string) error { return runRolloutList(cmd.Context(), inv, f) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.IntVar(&f.Limit, "limit", 20, "at most `N` rollouts")
		fs.BoolVar(&f.OnlyVersions, "versions", false, "list only the version in each environment")
	})
	jsonFlag(cmd, new(bool), "print one JSON document")
	return cmd
}

func runRolloutList(ctx context.Context, inv *invocation, f *rolloutListFlags) (err error) {
	if f.Limit < 1 {
		return usage("--limit must be at least 1", "")
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	if f.OnlyVersions {
		return b.rollouts().listVersions(ctx)
	}
	if inv.json {
		list, err := b.rollouts().newestRollouts(ctx, f.Limit)
		if err != nil {
			return fmt.Errorf("listing the rollouts: %w", err)
		}
		return views.WriteJSON(inv.Streams.Out, list)
	}

	reading := parallel.Start(func() (board.Board, error) {
		return plane.ReadBoard(ctx, b.plane.Capabilities(), b.plane.Log(), inv.Clock.Now())
	})
	defer reading.Wait()

	list, err := b.rollouts().newestRollouts(ctx, f.Limit)
	if err != nil {
		return fmt.Errorf("listing the rollouts: %w", err)
	}
	b.rollouts().printBoard(list, reading.Result)
	return nil
}

// printBoard prints the list of rollouts and the board. The list needs no admission rule, so a board that can't be read is only a warning.
func (rc rolloutClient) printBoard(list []eventlog.Listed, read func() (board.Board, error)) {
	c := rc.plane.Capabilities()
	shown, err := read()

	rc.streams.RolloutBoard(list, shown, cmp.Or(c.Clock, rc.clock).Now())
	switch {
	case err != nil:
		rc.streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "versions_unreadable", Summary: "the board can't be read", Detail: err.Error(),
		}})
	case len(shown.Tables) > 0 && c.Queries != nil:
		rc.streams.Notice("The admission policy limits the board to the stacks that your rules cover, or that you may approve.")
	}
}

func (rc rolloutClient) listVersions(ctx context.Context) error {
	deployed, err := rc.plane.Capabilities().RolloutQueries.Versions(ctx)
	if err != nil {
		return err
	}
	defer rc.noteLimitedVersions(ctx)
	return rc.streams.Versions(deployed, rc.json)
}

// noteLimitedVersions says that a control plane lists only the versions of the caller's stacks, unless it is known to have no others.
func (rc rolloutClient) noteLimitedVersions(ctx context.Context) {
	queries := rc.plane.Capabilities().Queries
	if queries == nil {
		return
	}

	if stacks, err := queries.Stacks(ctx); err != nil || !stacks.Complete {
		rc.streams.Limited("versions of the stacks")
	}
}

func (rc rolloutClient) newestRollouts(ctx context.Context, limit int) ([]eventlog.Listed, error) {
	ids, err := eventlog.Log{Store: rc.plane.Log()}.IDs(ctx)
	if err != nil {
		return nil, err
	}
	return parallel.Map(ids[:min(len(ids), limit)], func(id string) (eventlog.Listed, error) {
		r := views.NewRolloutDocument(id)
		err := rc.readNewRolloutEvents(ctx, r)
		if err == nil {
			err = rc.observe(ctx, r)
		}
		return eventlog.ListedOf(r.Summary, r.Events), err
	})
}

// show prints a rollout's events, what it is waiting for, and the plans that an approval would release.
func (rc rolloutClient) show(ctx context.Context, r *views.RolloutDocument) error {
	if err := rc.observe(ctx, r); err != nil {
		return err
	}
	rc.offerPlans(ctx, r)
	rc.noteFreeze(ctx, r)
	return rc.streams.Rollout(r, rc.json)
}

// noteFreeze sets r.Actions if a freeze would refuse the approval that a run of the rollout waits for.
func (rc rolloutClient) noteFreeze(ctx context.Context, r *views.RolloutDocument) {
	pending := eventlog.PendingOf(r.Summary)
	if pending == nil || pending.Run == "" {
		return
	}

	r.Actions = standing.OnlyReject(freezeOfApproval(ctx, rc.plane, pending.Run))
}

// freezeOfApproval returns the warning of a freeze that would refuse the approval of a waiting run. Watching a run needs no admission rule,
// so a query that fails is ignored.
func freezeOfApproval(ctx context.Context, p plane.Plane, runID string) diag.Diagnostics {
	_, warnings, _ := runchanges.Waiting(ctx, p, runID)
	return slices.DeleteFunc(warnings, func(d diag.Diagnostic) bool { return d.Code != codes.ApprovalFrozen })
}
