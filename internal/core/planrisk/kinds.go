package planrisk

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/model/restore"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file says which resources the guards of data protect.

// IsStateful reports whether deleting a resource of a type loses data. It is diff.Stateful for a caller that has no entry.
func IsStateful(typeName string) bool {
	return diff.Stateful(&state.Resource{ResourceType: typeName})
}

// IsStore reports whether a type is stateful, and an app misses its data if it switches to another resource of the type. That leaves out
// logs and parameters, which may start empty, and keys, which the data names itself.
func IsStore(typeName string) bool {
	return IsStateful(typeName) && !restore.MayStartEmpty(typeName) && !resourcetype.IsEncryptionKey(typeName)
}

// IsFunctionLog reports whether a resource is the log group of one of a stack's functions. A function does not read its logs, so it misses
// nothing if they stay behind.
func IsFunctionLog(stack map[string]*state.Resource, typeName, physicalID string) bool {
	if !resourcetype.IsLogGroup(typeName) || physicalID == "" {
		return false
	}
	for _, r := range stack {
		if name, _ := resourcetype.ImplicitLogGroup(r.ResourceType, r.PhysicalID, r.Properties); name == physicalID {
			return true
		}
	}
	return false
}

// FollowsFunction reports whether a change replaces the log group of a function because that function gets another name. The function need
// not be in the state, as after `slipway state rm`. isFunction reports whether a logical ID is a function of the template.
func FollowsFunction(c diff.Change, isFunction func(logicalID string) bool) bool {
	if c.Action != diff.ActionReplace || !resourcetype.IsLogGroup(c.Type) || !strings.HasPrefix(c.RetainedID, "/aws/lambda/") {
		return false
	}
	return slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool {
		return pc.Path == resourcetype.Of(c.Type).Name.Property && (isFunction(pc.Cause) || slices.ContainsFunc(pc.NewRefs, isFunction))
	})
}

// RemovalRisksData reports whether the removal of an entry from its stack reaches the approval level "stateful". It knows only the state.
// So it is true for an SSM parameter and a nested stack, which a plan may exempt once it has read them. A custom resource that only empties
// a store does not count, because it acts only when that store is deleted.
func RemovalRisksData(stack map[string]*state.Resource, id string) bool {
	return stack[id] != nil && surroundings{}.ofRemoval(Removal(stack, id)).Reason != ""
}

// Removal returns the change that removes an entry from its stack, as far as the state shows it. The stack must have the entry.
func Removal(stack map[string]*state.Resource, id string) diff.Change {
	r := stack[id]
	retained := diff.Retained(r.DeletionPolicy)
	empties := !retained && physical.Empties(r) && !physical.OnlyEmpties(r)
	return diff.Change{
		LogicalID: id, Type: r.ResourceType, Action: diff.ActionDelete, Retain: retained, Stateful: diff.Stateful(r) || empties,
		StatefulExempt: (retained && IsFunctionLog(stack, r.ResourceType, r.PhysicalID)) || IsHarmlessDelete(r.ResourceType, r.Properties),
	}
}
