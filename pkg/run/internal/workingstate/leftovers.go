package workingstate

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Leftovers lists the old halves that an earlier run has left, for the plan.
func (l *State) Leftovers() []plan.Leftover {
	var out []plan.Leftover
	for _, old := range l.Cleanup {
		out = append(out, plan.Leftover{
			LogicalID: old.LogicalID, Type: old.Resource.ResourceType, PhysicalID: old.Resource.PhysicalID,
			Dependencies: old.Resource.Dependencies, Policy: old.Resource.UpdateReplacePolicy, RunID: old.RunID, DeleteFirst: old.Remnant,
		})
	}
	return out
}

// Unused returns the resources that the stack still tracks and no longer uses: orphans, and those that await deletion. name selects them
// by physical ID, or by a logical ID that no resource in use has.
func (l *State) Unused(name string) []state.Orphan {
	all := slices.Clone(l.Record.Orphans)
	for _, old := range l.Cleanup {
		all = append(all, state.Orphan{LogicalID: old.LogicalID, Resource: old.Resource})
	}
	return slices.DeleteFunc(all, func(o state.Orphan) bool {
		return o.Resource.PhysicalID != name && (o.LogicalID != name || l.Record.Resources[name] != nil)
	})
}

// Release stops tracking a resource as an orphan or as one that awaits deletion. The resource stays in AWS.
func (l *State) Release(r *state.Resource) {
	l.DropOld(r)
	if left := slices.DeleteFunc(slices.Clone(l.Record.Orphans), func(o state.Orphan) bool { return SameResource(o.Resource, r) }); len(left) < len(l.Record.Orphans) {
		l.Record.Orphans, l.Changed = left, true
	}
}

// Orphan turns a resource of the state into an orphan.
func (l *State) Orphan(id string, now time.Time) {
	r := l.Record.Resources[id]
	delete(l.Record.Resources, id)
	l.addOrphan(id, r, now.UnixMilli())
	l.Changed = true
}

// Empty reports whether nothing of a stack is left, in AWS or as something to be remembered.
func (l *State) Empty() bool {
	return len(l.Record.Resources) == 0 && len(l.Cleanup) == 0 && len(l.Record.Orphans) == 0
}
