// Package unfinished reads and writes the mark of a resource whose create or update has ended before the resource was stable.
//
// The mark is an extension of an ordinary state entry. A tool that ignores it still sends the properties that the entry lists as
// unsettled.
package unfinished

import (
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Of returns the mark of an entry, or nil if it has none. r may be nil.
func Of(r *state.Resource) *provider.Unfinished {
	if r == nil || !r.Extensions.Unfinished.Exists() {
		return nil
	}

	mark, err := r.Extensions.Unfinished.Read()
	if err != nil {
		return &provider.Unfinished{Partial: true} // A damaged mark does not prove any write.
	}
	return new(provider.Unfinished(mark))
}

// Mark marks an entry as unfinished. What an existing mark says about a create or a rolling update stays true.
func Mark(r *state.Resource, mark provider.Unfinished) {
	if earlier := Of(r); earlier != nil {
		mark.Create = mark.Create || earlier.Create
		mark.Spreading = mark.Spreading || earlier.Spreading
	}
	r.Extensions.Unfinished.Set(state.Unfinished(mark))
}

// Clear removes the mark of an entry.
func Clear(r *state.Resource) { r.Extensions.Unfinished.Clear() }

// Awaits reports whether a deploy of an entry's own properties takes over a wait. An update that was cut off is sent again instead.
func Awaits(r *state.Resource) bool {
	mark := Of(r)
	return mark != nil && (mark.Create || !mark.Partial)
}

// Skippable reports whether --no-wait skips that wait. It does not for a create, whose resource may not be usable yet.
func Skippable(r *state.Resource) bool {
	return Awaits(r) && !Of(r).Create && r.ProvisionedBy != string(provider.RouteCloudControl)
}

// UpdatePolicy returns the resolved UpdatePolicy of a group's last update, for a rollback that has no template. r may be nil.
func UpdatePolicy(r *state.Resource) map[string]any {
	if r == nil {
		return nil
	}
	return r.Extensions.UpdatePolicy.Get()
}

// SetUpdatePolicy records the result of UpdatePolicy, which may be nil.
func SetUpdatePolicy(r *state.Resource, policy map[string]any) {
	r.Extensions.UpdatePolicy.SetOrClear(policy, len(policy) > 0)
}
