package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// spareRuns is how many more runs than its limit `slipway runs list` reads first, because it shows no runs that only plan or read.
const spareRuns = 10

// loggedRuns returns the newest runs of the run log. See cut for gap.
func loggedRuns(ctx context.Context, b *backend, f *runsListFlags, stacks []addrs.StackRef) (_ []views.RunEntry, gap string, _ error) {
	history := runchanges.NewHistory(b.plane)
	b.findDirectRuns(ctx, history, stacks)

	// The runs of other stacks and the callers' queries can push a waiting run out of the newest ones.
	listingOpen := parallel.Start(func() ([]runlog.Header, error) {
		if !f.keepOpen {
			return nil, nil
		}
		return history.ListRuns(ctx, runlog.Filter{Open: true})
	})
	defer listingOpen.Wait()

	found, err := f.fillPage(ctx, b, locate.WithUnbegun(b.plane, history), stacks)
	if err != nil {
		return nil, "", err
	}

	open, err := listingOpen.Result()
	if err != nil {
		return nil, "", fmt.Errorf("listing the open runs: %w", err)
	}
	all, err := withOpenRuns(ctx, history, stacks, found.runs, open)
	if err != nil {
		return nil, "", err
	}

	entries := f.entriesOf(b, all)
	for i, e := range entries {
		entries[i].Direct = history.IsDirect(e.RunID)
	}
	entries, gap = f.cut(entries, found.searched)
	return entries, gap, withRequesters(ctx, history, entries, all)
}

// fillPage lists more and more runs, until they give more rows than the limit.
func (f *runsListFlags) fillPage(ctx context.Context, b *backend, log runlog.Store, stacks []addrs.StackRef) (found newestRuns, err error) {
	for limit := range locate.Widening(f.Limit+spareRuns, max(locate.ListedRuns, f.Limit)) {
		filter := runlog.Filter{Limit: limit, BriefChildren: len(stacks) == 0 && !f.All}
		if found, err = listNewestRuns(ctx, log, stacks, filter); err != nil {
			return found, err
		}

		// The headers of an open deployment's stacks have its counts and its wait.
		brief := slices.DeleteFunc(slices.Clone(found.runs), func(h runlog.Header) bool { return !isBrief(h) })
		incomplete := collections.Set(collections.Map(brief, func(h runlog.Header) string { return h.Root }))
		roots := slices.DeleteFunc(slices.Clone(found.runs), func(h runlog.Header) bool { return !incomplete[h.RunID] || h.Status == runlog.StatusClosed })
		if found.runs, err = withFamilies(ctx, log, found.runs, roots); err != nil {
			return found, err
		}

		rows := f.withStatus(f.entriesOf(b, found.runs))
		if found.since.IsZero() || (len(rows) > f.Limit && !rows[f.Limit].CreatedAt.Before(found.since)) {
			break
		}
	}
	return found, nil
}

// isBrief reports whether a listing with runlog.Filter.BriefChildren has left a run's header unread.
func isBrief(h runlog.Header) bool { return h.Status == "" }

// sortAsRequested sorts runs whose starts are not known by the order of the request, in which a stack follows its dependencies.
func sortAsRequested(runs []runlog.Header, requested []runlog.AuditedStack) {
	positions := map[addrs.StackRef]int{}
	for i, s := range requested {
		positions[s.StackRef] = i
	}
	slices.SortStableFunc(runs, func(a, b runlog.Header) int {
		return cmp.Compare(positions[addrs.Outermost(a.Stack)], positions[addrs.Outermost(b.Stack)])
	})
}

// newestRuns is the result of listNewestRuns.
type newestRuns struct {
	// runs are sorted newest first.
	runs []runlog.Header
	// searched is how many runs of the longest listing count towards its limit.
	searched int
	// since is the time from which no run is missing. It is zero if no listing has reached its limit.
	since time.Time
}

// listNewestRuns applies a filter to each of the stacks, or once if there are none.
func listNewestRuns(ctx context.Context, log runlog.Store, stacks []addrs.StackRef, filter runlog.Filter) (found newestRuns, _ error) {
	lists, err := parallel.Map(orAllStacks(stacks), func(stack addrs.StackRef) ([]runlog.Header, error) {
		one := filter
		one.Stack = stack
		return log.ListRuns(ctx, one)
	})
	if err != nil {
		return found, fmt.Errorf("listing the runs: %w", err)
	}

	found.runs = withoutDuplicates(slices.Concat(lists...))
	for _, list := range lists {
		counted := slices.DeleteFunc(list, func(h runlog.Header) bool { return !filter.Counts(h.RunID, h.Root) })
		locate.NewestFirst(counted)
		found.searched = max(found.searched, len(counted))
		if len(counted) >= filter.Limit && counted[filter.Limit-1].CreatedAt.After(found.since) {
			found.since = counted[filter.Limit-1].CreatedAt
		}
	}
	return found, nil
}

// withoutDuplicates sorts runs newest first, and keeps the first copy of each. A request may have several of the listed stacks, and an
// open run may be in several listings.
func withoutDuplicates(runs []runlog.Header) []runlog.Header {
	seen := map[string]bool{}
	runs = slices.DeleteFunc(runs, func(h runlog.Header) bool {
		repeated := seen[h.RunID]
		seen[h.RunID] = true
		return repeated
	})

	locate.NewestFirst(runs)
	return runs
}

// withOpenRuns adds the open runs of the stacks to the newest ones. Without stacks, it adds the open deployments with all their runs.
func withOpenRuns(ctx context.Context, log runlog.Store, stacks []addrs.StackRef, newest, open []runlog.Header) ([]runlog.Header, error) {
	if len(stacks) > 0 {
		open = slices.DeleteFunc(open, func(h runlog.Header) bool { return !isSelected(stacks, h.Stack) })
		return withoutDuplicates(slices.Concat(newest, open)), nil
	}

	listed := collections.Set(collections.Map(newest, func(h runlog.Header) string { return h.RunID }))
	older := slices.DeleteFunc(open, func(h runlog.Header) bool { return h.Root != h.RunID || listed[h.RunID] })
	return withFamilies(ctx, log, slices.Concat(newest, older), older)
}

// withFamilies adds all runs of some deployments to a list, in place of the copies that it has.
func withFamilies(ctx context.Context, log runlog.Store, runs, roots []runlog.Header) ([]runlog.Header, error) {
	families, err := parallel.Map(roots, func(h runlog.Header) ([]runlog.Header, error) {
		return log.ListRuns(ctx, runlog.Filter{Root: h.RunID})
	})
	if err != nil {
		return nil, fmt.Errorf("listing the stacks of the open runs: %w", err)
	}
	return withoutDuplicates(append(slices.Concat(families...), runs...)), nil
}

// entriesOf returns the rows for the runs that the flags and the command's account select.
func (f *runsListFlags) entriesOf(b *backend, runs []runlog.Header) []views.RunEntry {
	children := map[string][]runlog.Header{}
	for _, h := range runs {
		if h.Kind != runlog.KindStack {
			continue
		}
		if isBrief(h) { // It has no start, by which a row sorts the stacks that its audit record lacks.
			h.StartedAt = h.CreatedAt
		}
		children[h.Root] = append(children[h.Root], h)
	}

	entries := []views.RunEntry{}
	for _, h := range runs {
		if !f.All && (locate.ChangesNothing(h) || f.Stack == "" && h.Root != h.RunID) {
			continue
		}
		of := children[h.RunID]
		if h.Kind == runlog.KindStack {
			of = []runlog.Header{h}
		}
		if e := runEntry(h, of); b.selector.Scope.Account == "" || slices.Contains(e.Accounts, b.selector.Scope.Account) {
			entries = append(entries, e)
		}
	}
	return entries
}
