package plan

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Outcome has the facts about an operation's result that a rollback needs.
type Outcome struct {
	// Succeeded is true if the operation succeeded and changed something. It is false for an update that changed nothing.
	Succeeded bool
	// Touched is true for a failed update that may have changed something, and that the rollback therefore reverts. It does not apply to a
	// failed create: any resource that such a create left behind is cleaned up separately, by physical ID.
	Touched bool
	// Gone is true for a replacement that failed after it had deleted the old resource.
	Gone bool
	// Stateful is true if the replaced resource stored data.
	Stateful bool
	// SameHiddenSlots is true if a replacement has the slots of the old resource, and a NoEcho value hides that in Entries.
	SameHiddenSlots bool
	// UpdateReplacePolicy is the policy of the replacement.
	UpdateReplacePolicy string
	// Entries has the resource's entries from before and after the operation. Either may be nil.
	Entries [2]*state.Resource
}

// BuildRollback plans the rollback of a run. Every forward operation that changed something is reverted by an operation "{id}.undo".
// Updates are reverted first, and new resources are deleted afterwards (docs/maintainers/state-format.md#rollback-journal;
// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/stack-failure-options.html).
//
//   - A created resource is deleted. With the DeletionPolicy Retain it stays in AWS and is only removed from the state.
//     RetainExceptOnCreate deletes it
//     (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-attribute-deletionpolicy.html).
//   - An update or a state-only change is reverted to the previous values.
//   - A replaced resource switches back to the old resource, which the cleanup has not deleted yet. The replacement is removed under
//     its UpdateReplacePolicy, as CloudFormation does (measured for https://github.com/go-to-k/cdkd/issues/2598). If the old resource
//     is gone, it is recreated from its state. Its data is lost, and Irreversible says so.
//   - A deletion can't be reverted. It is listed in Irreversible.
//
// A failed update with Outcome.Touched is reverted as well, as in CloudFormation. Asset and stack operations are not reverted, because a
// published asset is harmless and a stack rolls itself back.
//
// BuildReplay does the same from a rollback journal. pkg/engine/run/README.md says where the two differ, and which test compares them.
func BuildRollback(p Plan, done map[string]Outcome) Plan {
	undo := Plan{Version: Version}
	changed := map[string]bool{}
	for _, op := range p.Operations {
		o := done[op.ID]
		if op.Kind != KindResource || !o.Succeeded && !(o.Touched && op.Action == ActionUpdate) && !o.Gone {
			continue
		}
		if reason := irreversible(op, done); reason != "" {
			undo.Irreversible = append(undo.Irreversible, Irreversible{ID: op.ID, LogicalID: op.LogicalID, Reason: reason})
			continue
		}
		// A deploy normally deletes resources only in its cleanup phase. An earlier delete (in the forward phase) only removes a resource
		// that a previous run left behind, so it is not reverted.
		if op.Phase == PhaseForward && op.Action != ActionDelete {
			changed[op.ID] = true
		}
		if op.Role().First {
			changed[op.LogicalID] = true
		}
	}
	order := p.graph().Contract(func(id string) bool { return changed[id] })
	var undos []*revertGroup
	for _, op := range slices.Backward(p.Operations) {
		o := done[op.ID]
		if op.Role().First && o.Succeeded {
			if o.Stateful {
				undo.Irreversible = append(undo.Irreversible, emptied(op.ID, op.LogicalID))
			}
			undos = append(undos, restoration(op, o, done[op.LogicalID]))
		}
		if !changed[op.ID] || done[operation.FirstID(op.ID)].Succeeded {
			continue
		}
		old := oldExists
		switch {
		case o.Gone:
			old = oldMissing
		case op.Action == ActionReplace && op.DeleteFirst:
			old = oldConflicts
		case op.Action == ActionReplace && (done[operation.OldID(op.LogicalID)].Succeeded || o.SameHiddenSlots || overwrites(o.Entries[1], o.Entries[0])):
			old = oldGone
		}
		if old != oldExists && o.Stateful {
			undo.Irreversible = append(undo.Irreversible, emptied(op.ID, op.LogicalID))
		}
		undos = append(undos, &revertGroup{
			node: op.ID, ops: revertOperations(op, operation.UndoID(op.ID), old, o.UpdateReplacePolicy), allowsDependencyDeletes: !o.Succeeded && !o.Gone,
			uses: dependenciesOf(o.Entries[:]...), from: o.Entries[1], to: o.Entries[0],
		})
	}
	undo.Operations, _ = arrange(undos, order, nil)
	return undo
}

// overwrites reports whether a replacement has taken the slot of the old resource, as another web ACL's association with the same API
// does. The old resource is then gone although nothing has deleted it, and removing the replacement would leave the slot empty.
func overwrites(replacement, old *state.Resource) bool {
	if replacement == nil || old == nil {
		return false
	}

	taken := slot.Of("", replacement.ResourceType, replacement.ResolvedProperties())
	return slices.ContainsFunc(slot.Of("", old.ResourceType, old.ResolvedProperties()), func(held slot.Slot) bool {
		return !held.Shared && !held.Secret && slices.ContainsFunc(taken, held.Same)
	})
}

// restoration reverts an early delete, together with the create that may have followed it.
func restoration(early Operation, deleted, created Outcome) *revertGroup {
	early.Action = ActionReplace
	u := &revertGroup{
		node: early.LogicalID, ops: revertOperations(early, operation.UndoID(early.ID), oldMissing, ""),
		restores: true, uses: dependenciesOf(deleted.Entries[0], created.Entries[1]), from: created.Entries[1], to: deleted.Entries[0],
	}
	if created.Succeeded {
		create := Operation{ID: early.LogicalID, Action: ActionCreate, LogicalID: early.LogicalID, Type: early.Type}
		if after := created.Entries[1]; after != nil {
			create.Type = after.ResourceType
		}
		u.clears = &revertOperations(create, operation.UndoID(create.ID), oldExists, "")[0]
	}
	return u
}

func dependenciesOf(entries ...*state.Resource) (ids []string) {
	for _, r := range entries {
		if r != nil {
			ids = append(ids, r.Dependencies...)
		}
	}
	return ids
}

func irreversible(op Operation, done map[string]Outcome) string {
	switch {
	case op.Action == ActionDelete && op.Phase == PhaseCleanup && op.ID == op.LogicalID && done[op.ID].Succeeded:
		return reasonDeleted
	case op.Action == ActionForget && op.Phase == PhaseCleanup && done[op.ID].Succeeded:
		return "it has left the state and still exists in AWS"
	}
	return ""
}

const reasonDeleted = "it has been deleted"

func emptied(id, logicalID string) Irreversible {
	return Irreversible{
		ID: id, LogicalID: logicalID, Emptied: true,
		Reason: "its replacement has deleted it with its data; it is recreated empty",
	}
}

// oldStatus says whether a resource that a deploy has replaced still exists, and if not, when it can be recreated.
type oldStatus int

const (
	// oldExists means that the replaced resource still exists.
	oldExists oldStatus = iota
	// oldGone means that the replaced resource is deleted, and can be recreated while its replacement exists.
	oldGone
	// oldConflicts means that the old resource is deleted, and can be recreated only after the replacement has been deleted.
	oldConflicts
	// oldMissing means that the old resource is deleted, and that no replacement exists.
	oldMissing
)

// revertOperations returns the one or two operations that revert op. There are two if op replaced a resource and the old resource has since
// been deleted. The first operation then recreates the old resource, and the second removes the replacement. If the two resources can't
// coexist, a single operation does both. replacePolicy is the UpdateReplacePolicy of the replacement.
func revertOperations(op Operation, id string, old oldStatus, replacePolicy string) []Operation {
	back := Operation{
		ID: id, Kind: KindResource, Action: op.Action, Phase: PhaseRollback,
		LogicalID: op.LogicalID, Type: op.Type, Undoes: op.ID, Policy: op.Policy,
	}
	switch {
	case op.Action == ActionCreate:
		back.Action = ActionDelete
		if op.Policy == "Retain" {
			back.Action = ActionForget
			back.Retain = true
		}
	case op.Action != ActionReplace:
	case old == oldMissing:
		back.Action = ActionCreate
	case old == oldConflicts:
		back.DeleteFirst = true
	case old == oldGone:
		removal := asReplacementRemoval(back, replacePolicy)
		removal.ID = operation.OldID(id)
		removal.Undoes = ""
		return []Operation{back, removal}
	default:
		back = asReplacementRemoval(back, replacePolicy)
	}
	return []Operation{back}
}

// asReplacementRemoval converts op into an operation that removes the replacement resource during a rollback.
func asReplacementRemoval(op Operation, replacePolicy string) Operation {
	op.Action = ActionDelete
	op.Policy = replacePolicy
	if replacePolicy == "Retain" {
		op.Action = ActionForget
		op.Retain = true
	}
	return op
}

// revertGroup has the operations that together revert one earlier operation.
type revertGroup struct {
	// node is the reverted operation's node in the dependency graph.
	node string
	// segment says which run made the change, in a rollback that reverts several runs. A later run has a higher number and is reverted
	// first.
	segment int
	// oldest and newest are the range of runs in which the group is ordered. merged is true if it reverts the changes of several. It then has
	// the newest of their segments if it updates its resource, and otherwise the oldest.
	oldest, newest int
	merged         bool
	// ops has one or two operations. If there are two, the first recreates the old resource and the second removes the replacement.
	ops []Operation
	// allowsDependencyDeletes is true if the rollback may delete the resources that this resource depends on, even if it fails to revert
	// this resource. It is set when the change to revert is an update that had itself failed.
	allowsDependencyDeletes bool
	// remnant is true if ops deletes what a failed create has left behind, which has no entry in the state.
	remnant bool
	// restores is true if ops creates a resource that was deleted early. clears, which may be nil, deletes its successor first.
	restores bool
	clears   *Operation
	// uses has the logical IDs that the resource depends on. follows has the last operation that reverts its change in a later run.
	uses, follows []string
	// from and to are the resource's entries before and after ops. Either may be nil.
	from, to *state.Resource
}

func (u *revertGroup) first() *Operation { return &u.ops[0] }
func (u *revertGroup) last() *Operation  { return &u.ops[len(u.ops)-1] }

// recreates reports whether these rollback operations recreate a deleted resource. The resources that depend on it may need it to exist
// before they are reverted.
func (u *revertGroup) recreates() bool {
	return u.ops[0].Action == ActionCreate || u.ops[0].Action == ActionReplace
}
