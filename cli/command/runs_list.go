package command

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// defaultListedRuns is how many runs a list has without --limit.
const defaultListedRuns = 20

// runsListFlags are the flags of `slipway runs list`.
type runsListFlags struct {
	Stack string
	All   bool
	// Limit is how many runs are shown. 0 means all.
	Limit int
	// keepOpen exempts the runs that have not ended from the limit.
	keepOpen bool
	JSON     bool
	audit    auditFlags
	// resource is the address of a resource or a construct.
	resource string
	// statuses has the values of --status, and standings what they mean.
	statuses  []string
	standings []standing.Standing
	// dead is the search for interrupted runs. It returns no error.
	dead *parallel.Call[deadRuns]
}

func newRunsList(inv *invocation) *cobra.Command {
	f := &runsListFlags{}
	cmd := &cobra.Command{
		Use:     "list [STACK|RESOURCE]",
		Aliases: []string{"ls"},
		Short:   "List the runs, newest first",
		Long: `List shows deploys, destroys and other changes with their stacks, newest first. With a STACK or --stack it shows the
runs of that stack, also those that have bypassed a control plane with --direct. Both also take a Stage ("Dev") or a
glob ("Dev/*"). With --all it also shows the runs of single stacks, and runs that only plan, read, approve or cancel.

With a RESOURCE it shows the runs that have changed it, and the names of the changed properties. RESOURCE is a construct
path as a plan prints it, or a logical ID. "slipway runs show" has the values.

--by, --approved-by, --with-role, --with-option, --commit, --assembly, --since and --until search the audit trail, which also
has the runs that have expired from the run log.

Without --limit, a search shows all that it finds. Any other list then has the newest 20 runs, and the older ones that
still wait or run. Its table begins with the stacks that your rules in a control plane cover. A list that leaves out runs
says so.`,
		Example: `  slipway runs list --local
  slipway runs list --stack guestbook-web --limit 5 --json --local
  # Who has changed a queue, and when
  slipway runs list guestbook-web/Queue --local
  # What ann has deployed in the last year
  slipway runs list --by ann --since 365d --local
  slipway runs list --status failed,interrupted --local`,
		Args:              argumentsBetween(0, 1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(cmd *cobra.Command, args []string) error { return runRunsList(cmd.Context(), inv, f, args) },
	}
	grouped(cmd.Flags(), groupSelection, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.Stack, "stack", "", "show only the runs of the stack with this `NAME` or path, or of a Stage or a glob")
		fs.BoolVar(&f.All, "all", false, "include the runs of single stacks, and runs that only plan")
		fs.StringSliceVar(&f.statuses, "status", nil, "show only the runs with a `STATUS` such as failed or needs-approval (repeatable)")
		fs.IntVar(&f.Limit, "limit", defaultListedRuns, "at most `N` runs; a search of the audit trail ignores the default")
		f.audit.register(fs)
	})
	jsonFlag(cmd, &f.JSON, "print the runs as one JSON document")
	return cmd
}

func runRunsList(ctx context.Context, inv *invocation, f *runsListFlags, args []string) (err error) {
	if f.Limit < 1 {
		return usage("--limit must be at least 1", "")
	}
	if f.standings, err = parseStandings(f.statuses); err != nil {
		return err
	}
	if err := f.audit.parseTimes(inv.Clock.Now()); err != nil {
		return err
	}
	f.keepOpen = !inv.cmd.Flags().Changed("limit")
	if f.keepOpen && f.audit.given() {
		f.Limit = 0
	}

	b, err := inv.connect(ctx)
	if err != nil {
		return err
	}
	defer b.close(&err)
	stacks, err := selectRuns(ctx, b, f, args)
	if err != nil {
		return err
	}

	f.dead = parallel.Start(func() (deadRuns, error) { return findDeadRuns(ctx, b.plane), nil })
	defer f.dead.Wait()

	showsRequests := len(f.standings) == 0 || standing.NeedsApproval.Is(f.standings...)
	showsRollouts := len(stacks) == 0 && f.resource == "" && !f.audit.given() && showsRequests && !f.JSON
	rollouts := parallel.Start(func() (map[string][]eventlog.Event, error) {
		if !showsRollouts {
			return nil, nil
		}
		return findWaitingRollouts(ctx, b), nil
	})
	defer rollouts.Wait()

	entries, gap, err := findRuns(ctx, b, f, stacks)
	if err == nil && len(entries) == 0 && f.resource != "" && f.Stack == "" {
		if stacks, err = selectStageOrGlob(ctx, b, f); len(stacks) > 0 {
			entries, gap, err = findRuns(ctx, b, f, stacks)
		}
	}
	if err != nil {
		return err
	}

	dead, _ := f.dead.Result()
	dead.report(inv.Streams, func(h runlog.Header) bool { return len(stacks) == 0 || isSelected(stacks, h.Stack) })
	if gap != "" {
		defer inv.Streams.Notice("%s", gap) // It follows the table.
	}
	if f.JSON {
		return views.WriteJSON(inv.Streams.Out, entries)
	}
	if len(f.standings) > 0 && len(entries) == 0 {
		inv.Streams.Notice("No run matches.")
	} else if f.resource != "" && len(entries) == 0 {
		inv.Streams.Notice("No run has changed a resource named %s. Give its path as a plan prints it, or its logical ID.", f.resource)
	} else if f.keepOpen && !f.All && len(stacks) == 0 && f.resource == "" && !f.audit.given() {
		inv.Streams.RunTables(ownRunsFirst(ctx, b, f, entries))
	} else {
		inv.Streams.RunTable(entries)
	}

	waiting, _ := rollouts.Result()
	for _, id := range slices.Sorted(maps.Keys(waiting)) {
		inv.Streams.WaitingRollout(id, waiting[id])
	}
	return nil
}

// findWaitingRollouts returns the events of the newest rollouts that wait for an approval of their own, because no run shows that request. The
// list of runs is useful without them, so a failed read is ignored.
func findWaitingRollouts(ctx context.Context, b *backend) map[string][]eventlog.Event {
	waiting := map[string][]eventlog.Event{}
	log := eventlog.Log{Store: b.plane.Log()}
	ids, _ := log.IDs(ctx)
	ids = ids[:min(len(ids), defaultListedRuns)]
	events, _ := parallel.Map(ids, func(id string) ([]eventlog.Event, error) { return log.Events(ctx, id, 0) })

	for i := range events {
		s := eventlog.Summary{ID: ids[i]}
		s.Add(events[i]...)
		if s.Approval == nil || log.Observe(ctx, &s, events[i], b.Clock.Now(), b.plane.Capabilities().RolloutPaused) != nil {
			continue
		}
		if eventlog.PendingOf(s) != nil {
			waiting[ids[i]] = events[i]
		}
	}
	return waiting
}

// findRuns returns the runs of some stacks, or of all stacks, from the source that the flags need. See cut for gap.
func findRuns(ctx context.Context, b *backend, f *runsListFlags, stacks []addrs.StackRef) (_ []views.RunEntry, gap string, _ error) {
	switch {
	case f.resource != "":
		return resourceRuns(ctx, b, f, stacks)
	case f.audit.given():
		return auditedRuns(ctx, b, f, stacks)
	}
	return loggedRuns(ctx, b, f, stacks)
}

// recentRuns returns the newest runs of all stacks, newest first. It reads at least locate.ListedRuns of them. Without a limit, it reads
// all runs since the beginning of the search.
func recentRuns(ctx context.Context, log runlog.Store, f *runsListFlags, now time.Time) ([]runlog.Header, error) {
	filter := runlog.Filter{Limit: max(locate.ListedRuns, f.Limit)}
	if f.Limit == 0 {
		filter = runlog.Filter{Since: f.audit.beginning(now)}
	}
	all, err := log.ListRuns(ctx, filter)
	if err != nil {
		return nil, fmt.Errorf("listing the runs: %w", err)
	}
	locate.NewestFirst(all)
	return all, nil
}

// cut applies --status and the limit to the runs that were found, newest first. searched is how many runs were listed, or 0. gap is the
// notice that the list needs if it is not complete.
func (f *runsListFlags) cut(found []views.RunEntry, searched int) (shown []views.RunEntry, gap string) {
	found = f.withStatus(found)

	shown = []views.RunEntry{}
	for i, e := range found {
		if f.Limit == 0 || i < f.Limit || (f.keepOpen && e.Status != runlog.StatusClosed) {
			shown = append(shown, e)
		}
	}

	switch {
	case len(shown) < len(found):
		gap = fmt.Sprintf("Older runs are left out. To see them, pass a --limit above %d.", f.Limit)
	case f.Limit > 0 && searched >= max(locate.ListedRuns, f.Limit):
		gap = fmt.Sprintf("Only the newest %d runs were searched. A --limit above that searches more.", searched)
	}
	return shown, gap
}

// withStatus marks the entries of interrupted runs, and returns the entries that --status selects. It modifies found.
func (f *runsListFlags) withStatus(found []views.RunEntry) []views.RunEntry {
	dead, _ := f.dead.Result()
	for i := range found {
		dead.mark(&found[i])
	}

	if len(f.standings) == 0 {
		return found
	}
	return slices.DeleteFunc(found, func(e views.RunEntry) bool { return !e.Standing.Is(f.standings...) })
}
