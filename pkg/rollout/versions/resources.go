package versions

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Entry holds the last known state entry of a resource. It is kept because the resource may still exist in AWS after being removed from
// the state.
type Entry struct {
	Stack     string          `json:"stack"`
	LogicalID string          `json:"logicalId"`
	Resource  *state.Resource `json:"resource"`
	// Rank is the sort key (spec.Order.Rank) of the last rollout that found the resource in the state. Newer rollouts have greater ranks.
	Rank string `json:"rank"`
	// Left is true once the resource is no longer listed in the stack's state. It may still exist in AWS.
	Left bool `json:"left,omitempty"`
	// ByRevert is true if it was a revert that removed the resource.
	ByRevert bool `json:"byRevert,omitempty"`
}

// Observe updates r.Entries, the list of resources that a later deploy can reuse. family holds the current states of the stack and its
// nested stacks. reverted is true if the run that has just ended was a revert. Observe is called before and after each run of a rollout,
// and is idempotent.
func (r *Record) Observe(family revert.Family, rank string, reverted bool) {
	present := map[string]bool{}
	var entries []Entry
	for _, stack := range slices.Sorted(maps.Keys(family)) {
		for _, id := range slices.Sorted(maps.Keys(family[stack].Resources)) {
			resource := family[stack].Resources[id]
			present[restore.ID(resource)] = true
			// Track stateful resources even without a Retain policy, because the change that replaces such a resource often adds the policy too.
			if revert.Retains(resource) || diff.Stateful(resource) {
				entries = append(entries, Entry{Stack: stack, LogicalID: id, Resource: resource, Rank: rank})
			}
		}
	}
	remembered := r.rememberedResources()
	for _, e := range r.Entries {
		if !e.Left && family[e.Stack] != nil {
			if successor := family[e.Stack].Resources[e.LogicalID]; successor != nil {
				e.Resource = revert.Replaced(e.Resource, successor)
			}
		}
		e.ByRevert = e.ByRevert || reverted && !e.Left
		e.Left = true
		if id := restore.ID(e.Resource); !present[id] && revert.Retains(e.Resource) && (e.ByRevert || remembered[id]) {
			entries = append(entries, e)
		}
	}
	r.Entries = entries
}

// rememberedResources returns the resources that the stack had in any of the versions that r lists. The map's keys come from restore.ID.
func (r *Record) rememberedResources() map[string]bool {
	ids := map[string]bool{}
	for _, v := range r.All() {
		maps.Copy(ids, v.resources())
	}
	return ids
}

// LeftByReverts lists the resources that earlier reverts removed from the stack but retained in AWS, or returns nil if there are none. The
// result lets an ordinary deploy reuse those resources. Otherwise, deploying a corrected version would fail because their names are taken.
func (r *Record) LeftByReverts() *restore.Spec {
	spec := &restore.Spec{Stacks: map[string]restore.Stack{}}
	byAge := slices.SortedStableFunc(slices.Values(r.Entries), func(a, b Entry) int { return cmp.Compare(a.Rank, b.Rank) })
	for _, e := range byAge {
		if e.ByRevert {
			spec.Retain(e.Stack, e.LogicalID, e.Resource)
		}
	}
	if len(spec.Stacks) == 0 {
		return nil
	}
	return spec
}
