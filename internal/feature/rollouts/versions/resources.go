package versions

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/restore"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Family holds the state of a stack and the states of its nested stacks, keyed by stack name.
type Family map[string]*state.Record

// Entry holds the last known state entry of a resource. It is kept because the resource may still exist in AWS after being removed from
// the state.
type Entry struct {
	Stack     string          `json:"stack"`
	LogicalID string          `json:"logicalId"`
	Resource  *state.Resource `json:"resource"`
	// Rank is the sort key (spec.Order.Rank) of the last rollout that found the resource in the state. Newer rollouts have greater ranks.
	Rank string `json:"rank"`
	// Left is true once the resource has been removed from the state.
	Left bool `json:"left,omitempty"`
	// ByRevert is true if it was a revert that removed the resource.
	ByRevert bool `json:"byRevert,omitempty"`
}

// retains reports whether a resource's DeletionPolicy or UpdateReplacePolicy can keep it in AWS after it leaves the stack. A later deploy
// reuses only such resources. Any other resource is deleted on removal, so if its name exists again later, it belongs to somebody else.
func retains(r *state.Resource) bool {
	return diff.Retained(r.DeletionPolicy) || r.UpdateReplacePolicy == "Retain"
}

// Observe updates Entries from the current states of the stack and its nested stacks. It is called before and after each run of a rollout,
// and is idempotent. The argument reverted is true if the run that has just ended was a revert.
func (r *Record) Observe(family Family, rank string, reverted bool) {
	present := map[string]bool{}
	var entries []Entry
	for _, stack := range slices.Sorted(maps.Keys(family)) {
		for _, id := range slices.Sorted(maps.Keys(family[stack].Resources)) {
			resource := family[stack].Resources[id]
			present[restore.ID(resource)] = true
			// Track stateful resources even without a Retain policy, because the change that replaces such a resource often adds the policy too.
			if retains(resource) || diff.Stateful(resource) {
				entries = append(entries, Entry{Stack: stack, LogicalID: id, Resource: resource, Rank: rank})
			}
		}
	}
	remembered := r.rememberedResources()
	for _, e := range r.Entries {
		if !e.Left && family[e.Stack] != nil {
			if successor := family[e.Stack].Resources[e.LogicalID]; successor != nil {
				replaced := *e.Resource
				replaced.UpdateReplacePolicy = successor.UpdateReplacePolicy
				if successor.UpdateReplacePolicy != "Retain" {
					replaced.DeletionPolicy = "" // The resource was replaced, so its DeletionPolicy did not apply.
				}
				e.Resource = &replaced
			}
		}
		e.ByRevert = e.ByRevert || reverted && !e.Left
		e.Left = true
		if id := restore.ID(e.Resource); !present[id] && retains(e.Resource) && (e.ByRevert || remembered[id]) {
			entries = append(entries, e)
		}
	}
	r.Entries = entries
}

// rememberedResources returns the set of resources, keyed by restore.ID, that belong to any of the record's versions.
func (r *Record) rememberedResources() map[string]bool {
	ids := map[string]bool{}
	for _, v := range r.All() {
		for _, snapshot := range v.Stacks {
			for _, id := range snapshot.IDs {
				ids[id] = true
			}
		}
	}
	return ids
}

// LeftByReverts returns a restore.Spec that lets an ordinary deploy reuse the resources that earlier reverts removed from the stack but
// retained in AWS. Without it, deploying a corrected version would cause name conflicts with those resources. The result is nil if there
// are no such resources.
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
