package planrisk

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// This file says which resources the guards of data protect.

// IsStateful reports whether deleting a resource of a type loses data. It is diff.Stateful for a caller that has no entry.
func IsStateful(typeName string) bool {
	return diff.Stateful(&state.Resource{ResourceType: typeName})
}

// IsStore reports whether a type is stateful, and an app misses its data if it switches to another resource of the type. That leaves out
// logs and parameters, which may start empty, keys, which the data names itself, and distributions, which have no data.
func IsStore(typeName string) bool {
	hasData := IsStateful(typeName) && resourcetype.Of(typeName).OnlyAddress == ""
	return hasData && !restore.MayStartEmpty(typeName) && !resourcetype.IsEncryptionKey(typeName)
}

// LeavesLogs reports whether a change takes a log group out of use, or may do so, and the log group stays in AWS. An app does not read its
// logs, so it misses nothing.
func LeavesLogs(c diff.Change) bool {
	return resourcetype.IsLogGroup(cmp.Or(c.OldType, c.Type)) && retainsOld(c)
}

// retainsOld reports whether the deployed resource stays in AWS if a change removes or replaces it.
func retainsOld(c diff.Change) bool {
	return c.Retain || (c.MayReplace && c.UpdateReplacePolicy == "Retain" && !c.DeleteFirst)
}

// IsClusterMember reports whether a deployed resource is a database instance whose data belongs to a cluster. The entry may be nil.
func IsClusterMember(r *state.Resource) bool {
	return r != nil && resourcetype.ClusterOf(r.ResourceType, r.ResolvedProperties()) != ""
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
	c := diff.Change{LogicalID: id, Type: r.ResourceType, Action: diff.ActionDelete, Retain: retained, Stateful: diff.Stateful(r) || empties}
	c.StatefulExempt = LeavesLogs(c) || IsClusterMember(r) || IsHarmlessDelete(r.ResourceType, r.ResolvedProperties())
	return c
}
