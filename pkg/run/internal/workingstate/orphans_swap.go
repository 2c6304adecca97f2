package workingstate

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Swap looks for resources that a deploy can reuse instead of creating or replacing one: the old resource of an earlier replacement, or a
// replacement that a rollback retained. It adopts one candidate for each such change, and reports whether there was any. The caller
// compares again, and Release gives up the candidates that would have to be replaced too.
func (live LiveReader) Swap(ctx context.Context, a *OrphanAdoption, stack runlog.StackRef, ws *State, changes []diff.Change) (bool, error) {
	candidates := ws.AllUnused()
	for _, id := range slices.Sorted(maps.Keys(a.spare)) {
		candidates = append(candidates, state.Orphan{LogicalID: id, Resource: a.spare[id]})
	}
	swapped := false
	for _, o := range candidates {
		wanted := func(c diff.Change) bool {
			return c.LogicalID == o.LogicalID && c.Type == o.Resource.ResourceType && (c.Action == diff.ActionReplace || c.Action == diff.ActionCreate)
		}
		// The digests that show whether a secret property has changed are kept only for the resource in use.
		if a.tried[o.Resource] || a.adopted[o.LogicalID] != nil || !slices.ContainsFunc(changes, wanted) ||
			plan.Unrestorable(o.Resource) != "" || resourcetype.IsStack(o.Resource.ResourceType) {
			continue
		}
		a.tried[o.Resource] = true
		now, err := live.Probe(ctx, stack, o.Resource)
		if err != nil {
			return false, err
		}
		if !now.Exists || now.Unreadable {
			continue
		}
		swapped = true
		if a.spare[o.LogicalID] == o.Resource {
			a.require(ws, o.LogicalID, o.Resource)
			continue
		}
		a.adopted[o.LogicalID] = o.Resource
		a.Decisions = append(a.Decisions, decisionFor(o, orphanSwap))
	}
	return swapped, nil
}

// Pending returns the resources that await deletion once the swaps are made, and those of them that were in use until now.
func (a *OrphanAdoption) Pending(ws *State) (all, displaced []state.OldHalf) {
	all = slices.DeleteFunc(slices.Clone(ws.Cleanup), func(old state.OldHalf) bool { return a.adopted[old.LogicalID] == old.Resource })
	for _, f := range a.Decisions {
		if current := ws.Record.Resources[f.LogicalID]; f.Action == orphanSwap && current != nil {
			displaced = append(displaced, state.OldHalf{LogicalID: f.LogicalID, Resource: current})
		}
	}
	return append(all, displaced...), displaced
}

// swap puts a resource back in use. It stays in the list of pending deletions for this one save, where it is ignored because the state has
// it. The sidecar is saved first, so a crash between the two writes would otherwise lose the resource.
func swap(ws *State, f OrphanDecision) {
	for _, o := range ws.Unused(f.PhysicalID) {
		current := ws.Record.Resources[f.LogicalID]
		if !f.matches(o) || SameResource(current, o.Resource) {
			continue
		}
		if current != nil {
			ws.AddCleanup(f.LogicalID, current)
		}
		ws.Record.Orphans = slices.DeleteFunc(slices.Clone(ws.Record.Orphans), f.matches)
		ws.Record.Resources[f.LogicalID] = o.Resource
		ws.Changed = true
		ws.SetDigests(f.LogicalID, nil)
	}
}
