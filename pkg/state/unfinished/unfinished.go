// Package unfinished reads and writes the mark of a resource whose create or update has ended before the resource was stable.
//
// The mark is an extra field of an ordinary state entry. A tool that ignores it still sends the properties that the entry lists as
// unsettled.
package unfinished

import (
	"encoding/json"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const (
	markKey   = "slipwayUnfinished"
	policyKey = "slipwayUpdatePolicy"
)

// Of returns the mark of an entry, or nil if it has none. r may be nil.
func Of(r *state.Resource) *provider.Unfinished {
	if r == nil || r.Extra[markKey] == nil {
		return nil
	}

	var mark provider.Unfinished
	if json.Unmarshal(r.Extra[markKey], &mark) != nil {
		return &provider.Unfinished{Partial: true} // A damaged mark does not prove any write.
	}
	return &mark
}

// Mark marks an entry as unfinished. What an existing mark says about a create or a rolling update stays true.
func Mark(r *state.Resource, mark provider.Unfinished) {
	if earlier := Of(r); earlier != nil {
		mark.Create = mark.Create || earlier.Create
		mark.Spreading = mark.Spreading || earlier.Spreading
	}
	set(r, markKey, mark)
}

// Clear removes the mark of an entry.
func Clear(r *state.Resource) { remove(r, markKey) }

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
	var policy map[string]any
	if r == nil || r.Extra[policyKey] == nil || format.Unmarshal(r.Extra[policyKey], &policy) != nil {
		return nil
	}
	return policy
}

// SetUpdatePolicy records the result of UpdatePolicy, which may be nil.
func SetUpdatePolicy(r *state.Resource, policy map[string]any) {
	if len(policy) == 0 {
		remove(r, policyKey)
		return
	}
	set(r, policyKey, policy)
}

// set and remove copy the map of extra fields, because the copies of an entry share it.
func set(r *state.Resource, key string, value any) {
	raw, _ := format.Marshal(value) // The value has only what JSON can express.
	r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{key: raw})
}

func remove(r *state.Resource, key string) {
	if r.Extra[key] != nil {
		r.Extra = maps.Clone(r.Extra)
		delete(r.Extra, key)
	}
}
