package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// sortByReads is the revision for stacks that read from later ones, because the app declares no dependency. Only a plan shows what a stack
// reads: a name may be computed, or be in the template of a nested stack. The order changes only if a plan has found another read.
func (d *deployment) sortByReads(context.Context) (bool, error) {
	if d.leaving != nil {
		return false, nil // The remaining stacks keep their order.
	}
	deployed := deployedCount(d.declared)
	sorted := slices.Concat(d.order.sort(d.declared[:deployed]), d.declared[deployed:])
	if slices.EqualFunc(sorted, d.req.Stacks, func(a, b request.Stack) bool { return a.StackRef == b.StackRef }) {
		return false, nil
	}
	d.req.Stacks = sorted
	d.startOver()
	return true, nil
}

// readOrder has the IDs of the stacks that each stack reads from, by its own ID.
type readOrder map[string][]string

// note adds the reads of some drafts, also of those with errors.
func (o readOrder) note(stacks []request.Stack, drafts []*draft) {
	for i, producers := range resolver.Producers(collections.Map(drafts, func(d *draft) *resolver.EarlierStacks { return d.layer })) {
		for _, k := range producers {
			if reader := stacks[i].ID(); !slices.Contains(o[reader], stacks[k].ID()) {
				o[reader] = append(o[reader], stacks[k].ID())
			}
		}
	}
}

// sort moves each producer in front of its readers. Stacks that need each other keep their declared order.
func (o readOrder) sort(declared []request.Stack) (sorted []request.Stack) {
	position := map[string]int{}
	linked := slices.Clone(declared)
	for i, s := range declared {
		position[s.ID()] = i
		linked[i].DependsOn = slices.Concat(s.DependsOn, o[s.ID()])
	}
	visited := make([]bool, len(declared))
	var visit func(i int)
	visit = func(i int) {
		if visited[i] {
			return
		}
		visited[i] = true
		var first []int
		for _, id := range linked[i].DependsOn {
			if k, selected := position[id]; selected && (k < i || !resolver.DependsOn(linked, id, linked[i].ID())) {
				first = append(first, k)
			}
		}
		slices.Sort(first)
		for _, k := range first {
			visit(k)
		}
		sorted = append(sorted, declared[i])
	}
	for i := range declared {
		visit(i)
	}
	return sorted
}
