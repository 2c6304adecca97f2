package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// leftoverChanges returns a change for each resource that awaits deletion, in the same order. The old resource of a replacement follows the
// UpdateReplacePolicy that its logical ID has now. The remnant of a failed create was never in use, and is always deleted.
// A store that waits for its release stays retained.
func leftoverChanges(pending []state.OldHalf, rec *state.Record, changes []diff.Change) []diff.Change {
	var out []diff.Change
	for _, old := range pending {
		policy := old.Resource.UpdateReplacePolicy
		if current := workingstate.Entry(rec, old.LogicalID); current != nil && !old.Remnant {
			policy = current.UpdateReplacePolicy
		}
		wanted := func(c diff.Change) bool { return c.LogicalID == old.LogicalID && c.Action != diff.ActionDelete }
		if i := slices.IndexFunc(changes, wanted); i >= 0 && !old.Remnant {
			policy = changes[i].UpdateReplacePolicy
		}
		if old.Retained {
			policy = "Retain"
		}
		out = append(out, diff.Change{
			LogicalID: old.LogicalID, Type: old.Resource.ResourceType, Action: diff.ActionDelete, Leftover: old.Resource.PhysicalID,
			UpdateReplacePolicy: policy, Retain: policy == "Retain" && !old.Remnant, Stateful: !old.Remnant && diff.Stateful(old.Resource),
		})
	}
	return out
}

// leftovers converts the resources that await deletion for package plan. changes is the result of leftoverChanges.
func leftovers(pending []state.OldHalf, changes []diff.Change) []plan.Leftover {
	list := (&workingstate.State{Cleanup: pending}).Leftovers()
	for i, c := range changes {
		list[i].Policy = c.UpdateReplacePolicy
		list[i].Retain = c.Retain
	}
	return list
}

// guardDisplaced is like guardStateful, for resources that are deleted because an earlier resource is used again.
func guardDisplaced(displaced []diff.Change) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, c := range displaced {
		if c.Stateful && !c.Retain && !c.StatefulExempt {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: c.LogicalID,
				Summary: describeLoss(c),
				Detail:  "the template fits an earlier resource, which is used again; " + c.Leftover + " would be deleted",
				Next:    "Pass --force-stateful-recreation if that is meant, or set UpdateReplacePolicy: Retain to keep both.",
			})
		}
	}
	return diags
}

// deleteConflictingFirst marks the old resources whose name a planned resource needs, so that they are deleted before the create and not in
// the cleanup. This happens when a replacement is reverted before its old resource was deleted. A resource that has no state entry may get
// the name of any old resource with its logical ID.
func deleteConflictingFirst(types schema.Registered, list []plan.Leftover, pending []state.OldHalf, changes []diff.Change) []plan.Leftover {
	for _, c := range changes {
		for i, old := range list {
			if old.LogicalID != c.LogicalID || old.Type != c.Type {
				continue
			}
			switch c.Action {
			case diff.ActionCreate:
				list[i].DeleteFirst = true
			case diff.ActionReplace:
				list[i].DeleteFirst = old.DeleteFirst || namedAs(types, c, old.PhysicalID, pending[i].Resource.Properties)
			}
		}
	}
	return list
}

// namedAs reports whether a change gives its resource the name of the old resource that has the given physical ID and properties.
func namedAs(types schema.Registered, c diff.Change, physicalID string, properties map[string]any) bool {
	var names []string
	if rule, ok := provider.NameRuleOf(c.Type); ok {
		names = append(names, rule.Property)
	}
	if t, ok := types.Lookup(c.Type); ok {
		names = append(names, t.PrimaryIdentifier...)
	}
	return slices.ContainsFunc(c.Changes, func(p diff.PropertyChange) bool {
		name, ok := p.New.(string)
		return ok && name != "" && slices.Contains(names, p.Path) && (name == properties[p.Path] || name == physicalID)
	})
}
