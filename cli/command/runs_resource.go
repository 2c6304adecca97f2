package command

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// resourceRuns returns the newest runs that have changed the resource f.resource, or have tried to. See cut for gap.
func resourceRuns(ctx context.Context, b *backend, f *runsListFlags, stacks []addrs.StackRef) (_ []views.RunEntry, gap string, _ error) {
	// The log can't filter by an outermost stack, and the resource may be in a nested one.
	history := runchanges.NewHistory(b.plane)
	b.findDirectRuns(ctx, history, orAllStacks(nil))
	all, err := recentRuns(ctx, history, f, b.Clock.Now())
	if err != nil {
		return nil, "", err
	}
	within := locate.Scope{Account: b.selector.Scope.Account}
	runs := slices.DeleteFunc(slices.Clone(all), func(h runlog.Header) bool { return !within.Has(h.Stack) || h.Command == runlog.CommandPlan })
	if err := history.Prefetch(ctx, runs); err != nil {
		return nil, "", err
	}

	selected := func(stack addrs.StackRef) bool {
		return within.Has(stack) && (len(stacks) == 0 || isSelected(stacks, stack) || isSelected(stacks, addrs.Outermost(stack)))
	}
	found, err := runchanges.OfResource(ctx, history, runs, selected, f.resource)
	if err != nil {
		return nil, "", err
	}

	if f.audit.given() {
		wide := *f
		wide.Limit = max(len(all), 1)
		audited, _, err := auditedRuns(ctx, b, &wide, nil)
		if err != nil {
			return nil, "", err
		}
		runs = slices.DeleteFunc(runs, func(h runlog.Header) bool {
			return !slices.ContainsFunc(audited, func(e views.RunEntry) bool { return e.RunID == h.Root })
		})
	}

	entries := []views.RunEntry{}
	for _, h := range runs {
		if resources := found[h.RunID]; len(resources) > 0 {
			e := runEntry(h, []runlog.Header{h})
			e.Resources = resources
			e.Direct = history.IsDirect(h.RunID)
			entries = append(entries, e)
		}
	}
	if err := withRequesters(ctx, history, entries, all); err != nil {
		return nil, "", err
	}
	entries = slices.DeleteFunc(entries, func(e views.RunEntry) bool { return audit.IsDryRun(e.Audit) })
	entries, gap = f.cut(entries, len(all))
	return entries, gap, nil
}
