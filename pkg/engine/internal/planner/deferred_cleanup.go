package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// If other stacks still use a stack's old resources or exports, that stack is deployed in two runs. The first leaves out the cleanup, so
// replaced resources await deletion and removed ones stay in the state. The second is an ordinary deploy of the same template, after the
// other stacks. If the second run never happens, the next deploy finds the same work and shows it in its plan.

// exchanges returns for each plan the values that the stack and its nested stacks exchange with other stacks.
func exchanges(plans []*Stack) []resolver.ExportExchange {
	var all []resolver.ExportExchange
	for _, root := range plans {
		x := resolver.ExportExchange{Reads: root.Reads, Rechecks: root.rechecks}
		family := withNested([]*Stack{root})
		for _, p := range family {
			x.Importers = append(x.Importers, p.importers...)
		}
		x.Retires = slices.ContainsFunc(family, func(p *Stack) bool { return len(p.deletions()) > 0 }) &&
			slices.ContainsFunc(family, func(p *Stack) bool {
				return slices.ContainsFunc(p.Outputs.Changes, func(c diff.OutputChange) bool { return c.Kind != "add" })
			})
		all = append(all, x)
	}
	return all
}

// NestedWithCleanup lists the nested stacks that have work left after a deploy whose cleanup was deferred, and their nested ancestors.
func (p *Stack) NestedWithCleanup() (stacks []string) {
	dropped := func(c diff.OutputChange) bool { return c.Kind == "remove" }
	for _, inner := range p.Children {
		work := inner.file.ReleasesImports || slices.ContainsFunc(inner.file.Plan.Operations, isCleanup) || slices.ContainsFunc(inner.Outputs.Changes, dropped)
		work = work || slices.ContainsFunc(inner.View.Changes, releasesStore) || inner.file.keepsAccess()
		if inner.View.Nested.Gone || !work {
			continue
		}
		for ; inner.parent != nil; inner = inner.parent {
			stacks = append(stacks, runstore.StackID(inner.ref()))
		}
	}
	return stacks
}

func isCleanup(op plan.Operation) bool { return op.Phase == plan.PhaseCleanup }
