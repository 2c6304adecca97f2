package workingstate

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Swap looks for resources that a deploy can reuse instead of creating or replacing one: the old resource of an earlier replacement, or a
// replacement that a rollback retained. It adopts one candidate for each such change, and reports whether there was any. The caller
// compares again, and Release gives up the candidates that would have to be replaced too.
func (live LiveReader) Swap(ctx context.Context, a *OrphanAdoption, stack addrs.StackRef, ws *State, changes []diff.Change) (bool, error) {
	candidates := ws.AllUnused()
	for _, id := range slices.Sorted(maps.Keys(a.spare)) {
		candidates = append(candidates, state.Orphan{LogicalID: id, Resource: a.spare[id]})
	}
	swapped := false
	for _, o := range candidates {
		if !a.MaySwap(o.LogicalID, o.Resource, changes) {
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
		a.Decisions = append(a.Decisions, ws.decideReuse(o))
	}
	return swapped, nil
}

// MaySwap reports whether Swap would try to use an unused resource for one of the changes.
func (a *OrphanAdoption) MaySwap(id string, r *state.Resource, changes []diff.Change) bool {
	wanted := func(c diff.Change) bool {
		return c.LogicalID == id && c.Type == r.ResourceType && (c.Action == diff.ActionReplace || c.Action == diff.ActionCreate)
	}
	// The digests that show whether a secret property has changed are kept only for the resource in use.
	return !a.tried[r] && a.adopted[id] == nil && slices.ContainsFunc(changes, wanted) && plan.Unrestorable(r) == "" && !resourcetype.IsStack(r.ResourceType)
}

// Skip keeps Swap from using a resource.
func (a *OrphanAdoption) Skip(r *state.Resource) { a.tried[r] = true }

// staysRetained reports whether a swap leaves a store behind that both its own policy and that of the earlier resource retain.
func staysRetained(displaced, earlier *state.Resource) bool {
	return displaced.UpdateReplacePolicy == "Retain" && earlier.UpdateReplacePolicy == "Retain" && planrisk.IsStore(displaced.ResourceType)
}

// Pending returns the resources that await deletion once the swaps are made, and those of them that were in use until now.
func (a *OrphanAdoption) Pending(ws *State) (all, displaced []state.OldHalf) {
	all = slices.DeleteFunc(slices.Clone(ws.Cleanup), func(old state.OldHalf) bool { return physical.SameID(a.adopted[old.LogicalID], old.Resource) })
	for _, f := range a.Decisions {
		if current := ws.Record.Resources[f.LogicalID]; f.Action == orphanSwap && current != nil {
			displaced = append(displaced, state.OldHalf{LogicalID: f.LogicalID, Resource: current, Retained: staysRetained(current, a.adopted[f.LogicalID])})
		}
	}
	return append(all, displaced...), displaced
}

// swap puts a resource back in use. It stays in the list of pending deletions for this one save, where it is ignored because the state has
// it. The sidecar is saved first, so a crash between the two writes would otherwise lose the resource.
func swap(ws *State, f OrphanDecision) {
	for _, o := range ws.Unused(f.PhysicalID) {
		current := ws.Record.Resources[f.LogicalID]
		if !f.matches(o) || physical.SameID(current, o.Resource) {
			continue
		}
		if current != nil && staysRetained(current, o.Resource) {
			ws.trackRetained(f.LogicalID, current)
		} else if current != nil {
			ws.AddCleanup(f.LogicalID, current)
		}
		if current != nil {
			ws.keepReplacedSecrets(f.LogicalID, current)
		}
		ws.Record.Orphans = slices.DeleteFunc(slices.Clone(ws.Record.Orphans), f.matches)
		ws.Record.Resources[f.LogicalID] = cmp.Or(f.Resource, o.Resource) // The plan may have unsettled some properties.
		ws.Changed = true
		ws.restoreReplacedSecrets(f.LogicalID, o.Resource)
	}
}
