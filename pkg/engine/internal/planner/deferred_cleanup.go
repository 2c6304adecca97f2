package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// If other stacks may still use a stack's old resources or exports, that stack is deployed in two runs. The first leaves out the cleanup, so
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
		if !root.destroyedLast && slices.ContainsFunc(family, (*Stack).givesUpMuch) {
			x.MayWaitFor = func(i int) bool { return !needsFreed(withNested(plans[i:i+1]), family) }
		}
		all = append(all, x)
	}
	return all
}

// givesUpMuch reports whether a plan gives up something that is worth a wait. The cleanup of a nested stack that stays has its own plan.
func (p *Stack) givesUpMuch() bool {
	return slices.ContainsFunc(p.givesUp, func(op plan.Operation) bool {
		return p.stability.WorthWaiting(op) && (!op.Speculative || !resourcetype.IsStack(op.Type))
	})
}

// needsFreed reports whether some plans create a resource or an export that can't exist before the cleanup of others.
func needsFreed(creators, freers []*Stack) bool {
	for _, freer := range freers {
		freed := map[string][]*state.Resource{}
		for _, c := range freer.View.Changes {
			if r := freer.leavingEntry(c); r != nil && mayDelete(c) {
				freed[resourcetype.Canonical(r.ResourceType)] = append(freed[resourcetype.Canonical(r.ResourceType)], r)
			}
		}

		for _, creator := range creators {
			samePlace := environmentOf(creator.ref()) == environmentOf(freer.ref())
			if creator.needsSlotOf(freer) || (samePlace && creator.takesOver(freed, freer.droppedExports())) {
				return true
			}
		}
	}
	return false
}

// takesOver reports whether a plan writes a resource that collides with one of freed, which are listed by type, or has one of the exports.
func (p *Stack) takesOver(freed map[string][]*state.Resource, exports []string) bool {
	if slices.ContainsFunc(exports, func(name string) bool { _, has := p.Outputs.Sources[name]; return has }) {
		return true
	}

	return slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool {
		if c.Action == diff.ActionNone || c.Action == diff.ActionDelete {
			return false
		}
		wanted := &state.Resource{ResourceType: c.Type, Properties: p.wanted[c.LogicalID]}
		return slices.ContainsFunc(freed[resourcetype.Canonical(c.Type)], func(old *state.Resource) bool { return p.collides(old, wanted) })
	})
}

// collides reports whether two resources of one type may need the same name or addresses.
func (p *Stack) collides(old, wanted *state.Resource) bool {
	facts := resourcetype.Of(wanted.ResourceType)
	return facts.Contested != "" || facts.Network.DividesVPC || !diff.CoexistAmong(p.file.Facts.Types, old, wanted)
}

// needsSlotOf reports whether a plan fills a slot that another one empties. If AWS rejects a second link of a kind, any link of that kind
// counts, because its values may be unknown.
func (p *Stack) needsSlotOf(freer *Stack) bool {
	if p.slots.initial == nil || freer.slots.initial == nil {
		return false
	}

	return slices.ContainsFunc(freer.slots.initial.holdings, func(freed holding) bool {
		mayDeclare := func(c diff.Change) bool {
			ofKind := func(r resourcetype.Link) bool { return r.Kind == freed.link.Kind && r.FailsIfPresent }
			return sendsRequest(c) && slices.ContainsFunc(resourcetype.LinksOf(c.Type), ofKind)
		}
		fills := func(h holding) bool { return h.Key == freed.Key && h.arrives() }
		return freed.leaves() && (slices.ContainsFunc(p.slots.initial.holdings, fills) || slices.ContainsFunc(p.View.Changes, mayDeclare))
	})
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
