package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// defaultAuditPeriod is how far back a search of the audit trail goes without --since.
const defaultAuditPeriod = 30 * oneDay

// auditFlags are the flags that make `slipway runs list` search the audit trail.
type auditFlags struct {
	filter audit.Filter
	// sinceText and untilText are the values of --since and --until. since and until are zero without them.
	sinceText, untilText string
	since, until         time.Time
}

func (f *auditFlags) register(fs *pflag.FlagSet) {
	fs.StringVar(&f.filter.By, "by", "", "show only the runs whose requester has `TEXT` in its ID or name")
	fs.StringVar(&f.filter.ApprovedBy, "approved-by", "", "show only the runs with an approver who has `TEXT` in its ID or name")
	fs.StringVar(&f.filter.Role, "with-role", "", "show only the runs under an execution role that has `TEXT` in its ARN")
	fs.StringVar(&f.filter.Option, "with-option", "", "show only the runs with the option `NAME`, such as removeProtection")
	fs.StringVar(&f.filter.Commit, "commit", "", "show only the runs of the git commit that begins with `HASH`")
	fs.StringVar(&f.filter.Assembly, "assembly", "", "show only the runs of the assembly whose digest begins with `HASH`")
	fs.StringVar(&f.sinceText, "since", "", "search the audit trail back to `TIME`: a duration ago, or a time such as 2026-03-01 (default with these filters: 30d)")
	fs.StringVar(&f.untilText, "until", "", "search the audit trail up to `TIME`")
}

// parseTimes sets since and until. A duration of 0 is like no value.
func (f *auditFlags) parseTimes(now time.Time) error {
	parse := func(flag, text string) (time.Time, error) {
		if ago, err := input.ParseDuration(text); text == "" || (err == nil && ago == 0) {
			return time.Time{}, nil
		}
		return parsePastTime(flag, text, now)
	}

	var err error
	if f.since, err = parse("--since", f.sinceText); err != nil {
		return err
	}
	if f.until, err = parse("--until", f.untilText); err != nil {
		return err
	}
	if !f.until.IsZero() && !f.since.Before(f.until) {
		return usage("--since must be longer ago than --until", "")
	}
	return nil
}

func (f *auditFlags) given() bool {
	return !f.since.IsZero() || !f.until.IsZero() || !reflect.ValueOf(f.filter).IsZero()
}

// beginning returns the time back to which a search goes.
func (f *auditFlags) beginning(now time.Time) time.Time {
	return cmp.Or(f.since, cmp.Or(f.until, now).Add(-defaultAuditPeriod))
}

// auditedRuns returns the unfinished runs and the audit records, both filtered by the flags of `slipway runs list`. See cut for gap.
func auditedRuns(ctx context.Context, b *backend, f *runsListFlags, stacks []addrs.StackRef) (_ []views.RunEntry, gap string, _ error) {
	filter := f.audit.filter
	if filter.Commit == audit.ShortCommit(filter.Commit) {
		filter.Commit = strings.TrimSuffix(filter.Commit, "-dirty") // The list prints that after the beginning of a hash.
	}
	filter.Since = f.audit.beginning(b.Clock.Now())
	filter.Until = f.audit.until
	if !f.All {
		filter.Except = tasks.ReadingCommands
	}
	filters := collections.Map(orAllStacks(stacks), func(stack addrs.StackRef) audit.Filter {
		one := filter
		one.Stack = stack
		one.Stack.Account = cmp.Or(stack.Account, b.selector.Scope.Account)
		return one
	})

	// Read the open runs before the audit trail, so that a run that ends between the two reads is not missed.
	open, err := b.plane.Log().ListRuns(ctx, runlog.Filter{Open: true})
	if err != nil {
		return nil, "", fmt.Errorf("listing the open runs: %w", err)
	}
	wanted := f.Limit
	if len(f.standings) > 0 { // The audit trail can't filter by status, so the limit applies afterwards.
		wanted = 0
	}
	list, limit, err := searchAll(ctx, b, filters, wanted)
	if err != nil {
		return nil, "", err
	}

	list = append(list, open...)
	listed := map[string]bool{}
	list = slices.DeleteFunc(list, func(h runlog.Header) bool {
		if listed[h.RunID] || !slices.ContainsFunc(filters, func(one audit.Filter) bool { return one.Matches(h) }) {
			return true
		}
		listed[h.RunID] = true
		return false
	})
	locate.NewestFirst(list)

	entries := []views.RunEntry{}
	for _, h := range list {
		e := runEntry(h, nil)
		e.Direct = b.plane.Capabilities().Queries != nil && h.Audit != nil && h.Audit.Principal == ""
		entries = append(entries, e)
	}

	limited := *f
	limited.Limit = cmp.Or(f.Limit, limit)
	entries, gap = limited.cut(entries, 0)
	if limit != wanted {
		gap = "The period has too many runs to search them all. " + gap
	}
	return entries, gap, nil
}

// searchAll returns the audit records of some filters that differ only in their stack. It may return other records too, and some twice. A
// limit of 0 means all records. If the period has too many for that, searchAll returns the newest ones, and the limit that it has used.
func searchAll(ctx context.Context, b *backend, filters []audit.Filter, limit int) (_ []runlog.Header, used int, _ error) {
	if limit == 0 || len(filters) > 1 {
		whole := filters[0]
		if len(filters) > 1 {
			whole.Stack = addrs.StackRef{} // A search for each stack would read the same records again.
		}
		list, err := searchAudit(ctx, b, whole)
		if !codes.InError(err, codes.TooManyRuns) {
			return list, limit, err
		}
	}

	used = cmp.Or(limit, defaultListedRuns)
	lists, err := parallel.Map(filters, func(one audit.Filter) ([]runlog.Header, error) {
		one.Limit = used + 1 // One more shows whether the list is cut.
		return searchAudit(ctx, b, one)
	})
	return slices.Concat(lists...), used, err
}

func searchAudit(ctx context.Context, b *backend, filter audit.Filter) ([]runlog.Header, error) {
	if queries := b.plane.Capabilities().Queries; queries != nil {
		return queries.Audit(ctx, filter)
	}
	return audit.Search(ctx, b.plane.States().Objects, filter, b.Clock.Now())
}

// expiredRun returns the audit record of a run that has expired from the run log. If there is no audit record either, it returns the
// notFound error.
func expiredRun(ctx context.Context, b *backend, word string, notFound error) (runlog.Header, error) {
	if !run.ValidRunID(word) {
		return runlog.Header{}, notFound
	}
	found, err := searchAudit(ctx, b, audit.Filter{RunID: word, Limit: 1})
	if len(found) == 0 {
		return runlog.Header{}, cmp.Or(err, notFound)
	}
	if found[0].Command != audit.PolicyPut { // It has never had more than its record.
		b.Streams.Notice("The run's operations and events have expired. This is its record in the audit trail.")
	}
	return found[0], nil
}

// withRequesters adds to each entry the audit record that says who requested the run. The run of a single stack has no such record of its
// own, so the record is taken from its parent run.
func withRequesters(ctx context.Context, log runlog.Store, entries []views.RunEntry, listed []runlog.Header) error {
	byID := map[string]runlog.Header{}
	for _, h := range listed {
		byID[h.RunID] = h
	}

	var missing []string
	for _, e := range entries {
		id := byID[e.RunID].Root
		if _, known := byID[id]; !known && id != "" {
			missing = append(missing, id)
		}
	}
	missing = collections.SortUnique(missing)
	roots, err := parallel.Map(missing, func(id string) (runlog.Header, error) {
		root, err := log.Header(ctx, id)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return root, fmt.Errorf("reading the header of run %s: %w", id, err)
		}
		return root, nil
	})
	if err != nil {
		return err
	}
	for i, id := range missing {
		byID[id] = roots[i]
	}

	for i, e := range entries {
		root := byID[byID[e.RunID].Root]
		entries[i].Audit = cmp.Or(e.Audit, root.Audit)
		if root.RunID != e.RunID {
			entries[i].RequestedAt = root.CreatedAt
		}
	}
	return nil
}
