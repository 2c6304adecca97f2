package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// changingAttributes returns the attributes for which a resource needs a follow-up: a revert may change them, and an update of the resource
// can take the new value. A resource whose own update is reverted gets the value then. entry is its entry after the rollback, and t may be nil.
func (f *FollowUps) changingAttributes(id string, entry *state.Resource, t *schema.Type) (refs []string) {
	if f.updates(id) {
		return nil
	}
	for _, used := range entry.Dependencies {
		for name, value := range f.mayChange(used) {
			jsonvalue.Walk(entry.Properties, nil, func(path []string, leaf any) {
				text, _ := leaf.(string)
				if len(path) > 0 && value.Identifies(name, path[len(path)-1], text) && (t == nil || t.Replacement(path) == schema.ReplaceNever) {
					refs = append(refs, used+"."+name)
				}
			})
		}
	}
	return collections.SortUnique(refs)
}

// updates reports whether the rollback reverts an update of a resource.
func (f *FollowUps) updates(id string) bool {
	return slices.ContainsFunc(f.own[id], func(i int) bool { return f.ops[i].Action == plan.ActionUpdate && f.ops[i].Undoes != "" })
}

// mayChange returns the attributes that the revert of an update may not bring back, with the values that their readers know. These are the
// ones that the update has changed. A failed update has recorded no attributes, so those that the schema says can change count too.
func (f *FollowUps) mayChange(id string) map[string]physical.ChangedValue {
	if !f.updates(id) {
		return nil
	}
	var was *state.Resource
	for _, i := range f.own[id] {
		if reverted, reverts := f.Reverted[f.ops[i].Undoes]; reverts {
			was = reverted.Before
		}
	}
	if was == nil || resourcetype.IsStack(was.ResourceType) { // A nested stack gets its earlier outputs back.
		return nil
	}
	values := collections.Merge(physical.ChangedValues(was, f.Record.Resources[id]))
	t, _ := f.Types.Lookup(was.ResourceType)
	for name, value := range was.Attributes {
		if text, _ := value.(string); t != nil && text != "" && t.AttributeFollows(name) != nil {
			values[name] = physical.ChangedValue{From: text}
		}
	}
	delete(values, resourcetype.Of(was.ResourceType).RestoredAttribute)
	return values
}
