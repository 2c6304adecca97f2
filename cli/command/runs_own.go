package command

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ownRunsFirst divides the newest runs of a control plane into those of the caller's stacks and the others, which fill the rest of the
// list. newest is the list without that order. If the caller's role has requested a run of each of its stacks, it is the result, and the
// control plane is not asked.
func ownRunsFirst(ctx context.Context, b *backend, f *runsListFlags, newest []views.RunEntry) (own, others []views.RunEntry) {
	can := b.plane.Capabilities()
	if can.Queries == nil || !hasStacksOfOthers(newest, can.Principal) {
		return newest, nil
	}

	wide := *f
	wide.Limit = locate.ListedRuns
	all, _, err := loggedRuns(ctx, b, &wide, nil)
	if err != nil {
		return newest, nil
	}

	named := map[addrs.StackRef]bool{}
	for _, e := range all {
		maps.Copy(named, collections.Set(requestedStacks(e)))
	}
	query := stackview.Query{Subject: stackview.Admitted, Stacks: slices.SortedFunc(maps.Keys(named), stackgroup.Compare)}
	response, err := can.Queries.View(ctx, query)
	if err != nil || response.List == nil { // The list is useful in its plain order too.
		return newest, nil
	}

	covered := collections.Set(slices.Concat(response.List.Admitted, response.List.Approves))
	isOwn := func(e views.RunEntry) bool {
		return isRequestedBy(e, can.Principal) || slices.ContainsFunc(requestedStacks(e), func(s addrs.StackRef) bool { return covered[s] })
	}
	own, _ = f.cut(slices.DeleteFunc(slices.Clone(all), func(e views.RunEntry) bool { return !isOwn(e) }), 0)
	others = slices.DeleteFunc(slices.Clone(newest), isOwn)
	if len(own) == 0 {
		return others, nil
	}
	return own, others[:min(len(others), max(f.Limit-len(own), 0))]
}

// hasStacksOfOthers reports whether some runs have a stack for which the caller's role has requested none of them.
func hasStacksOfOthers(runs []views.RunEntry, principal string) bool {
	requested := map[addrs.StackRef]bool{}
	for _, e := range runs {
		for _, stack := range requestedStacks(e) {
			requested[stack] = requested[stack] || isRequestedBy(e, principal)
		}
	}
	return slices.Contains(slices.Collect(maps.Values(requested)), false)
}

func isRequestedBy(e views.RunEntry, principal string) bool {
	theirs, _, _ := strings.Cut(cmp.Or(e.Audit, &runlog.Audit{}).Principal, ":")
	own, _, _ := strings.Cut(principal, ":")
	return theirs == own
}

func requestedStacks(e views.RunEntry) []addrs.StackRef {
	return collections.Map(cmp.Or(e.Audit, &runlog.Audit{}).Stacks, func(s runlog.AuditedStack) addrs.StackRef { return s.StackRef })
}
