package plan

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// A rollback returns to the state before the journal's oldest segment, and deploys no version in between where it can avoid that. This file
// merges the consecutive updates in place of a resource into one revert, or skips them if the rollback deletes that resource.

// journalOp is a completed or failed operation of the journal.
type journalOp struct {
	segment int
	// op describes a failed operation too. Its properties are then the attempted ones.
	op state.CompletedOperation
	// failed is nil for a completed operation.
	failed *state.FailedOperation
	// older is the previous change of the same logical ID, or nil.
	older *journalOp
	// planned is true once the change has its entry.
	planned bool
}

// changesOf returns the changes of a journal, newest first.
func changesOf(j *state.Journal) (changes []*journalOp) {
	for i, seg := range slices.Backward(j.Segments) {
		for _, op := range slices.Backward(seg.FailedOperations) {
			changes = append(changes, &journalOp{segment: i, failed: &op, op: state.CompletedOperation{
				LogicalID: op.LogicalID, ChangeType: op.ChangeType, ResourceType: op.ResourceType, PreviousState: op.PreviousState,
				PhysicalID: op.PhysicalID, Properties: op.AttemptedProperties, Overwritten: op.Overwritten,
			}})
		}

		early := map[string]bool{}
		for _, op := range seg.Operations {
			early[op.LogicalID] = early[op.LogicalID] || op.DeletedFirst
		}
		for _, op := range slices.Backward(seg.Operations) {
			// restore reverts the create that has followed an early delete.
			if op.ChangeType != state.ChangeCreate || !early[op.LogicalID] {
				changes = append(changes, &journalOp{segment: i, op: op})
			}
		}
	}

	newer := map[string]*journalOp{}
	for _, c := range changes {
		if n := newer[c.op.LogicalID]; n != nil {
			n.older = c
		}
		newer[c.op.LogicalID] = c
	}
	return changes
}

// planChange plans the rollback of a change, and of the older ones that are merged with it.
func (r *replay) planChange(c *journalOp) {
	current := r.now[c.op.LogicalID]
	updates, before := r.updatesFrom(c, current)
	deletes := len(updates) > 0 && deletesResource(before, current)

	switch {
	case c.planned:
	case !r.ignores(c) && isBehind(c, current):
		r.removeDisplaced(c.segment, c.op, c.failed != nil)
	case deletes && nestedStack(current) && before.op.ChangeType == state.ChangeCreate:
		r.merge(updates, current)
		r.includeCreate(before)
	case deletes && !nestedStack(current) && !changesDeletion(updates, current):
		r.skipUpdates(updates, current)
	case len(updates) > 1:
		r.merge(updates, current)
	case c.failed != nil:
		r.failed(c.segment, *c.failed)
	default:
		r.completed(c.segment, c.op)
	}
}

// updatesFrom returns the consecutive updates in place of current that end with newest, newest first. before is the change that precedes
// them, or nil.
func (r *replay) updatesFrom(newest *journalOp, current *state.Resource) (updates []*journalOp, before *journalOp) {
	id := newest.op.LogicalID
	if newest.planned || r.ignores(newest) || r.separate[id] || slices.Contains(r.in.Orphans, id) {
		return nil, nil
	}

	for c := newest; c != nil; c = c.older {
		switch {
		case r.ignores(c):
		case c.updatesInPlace(current):
			updates = append(updates, c)
		default:
			return updates, c
		}
	}
	return updates, nil
}

// ignores reports whether a change is a failed operation that the rollback does not revert.
func (r *replay) ignores(c *journalOp) bool {
	switch {
	case c.failed == nil:
		return false
	case !r.in.RevertFailed, c.op.ChangeType == state.ChangeDelete:
		return true
	}
	return c.op.ChangeType == state.ChangeUpdate && (c.op.Properties == nil || c.op.PreviousState == nil || r.replaces(*c.failed))
}

// updatesInPlace reports whether a change has updated current, which may be nil, and has kept its ID and its handler.
func (c *journalOp) updatesInPlace(current *state.Resource) bool {
	op := c.op
	if op.ChangeType != state.ChangeUpdate || op.DeletedFirst || !physical.SameID(op.PreviousState, current) || replaced(op) {
		return false
	}
	return op.Properties == nil || !customresource.HandlerChanges(op.PreviousState, op.ResourceType, op.Properties)
}

// isBehind reports whether an update is about a replacement that an earlier rollback has removed.
func isBehind(c *journalOp, current *state.Resource) bool {
	if c.op.ChangeType != state.ChangeUpdate || current == nil {
		return false
	}

	otherID := c.op.PhysicalID != "" && c.op.PhysicalID != current.PhysicalID
	for older := c.older; older != nil; older = older.older {
		op := older.op
		if older.failed != nil || op.ChangeType != state.ChangeUpdate || !physical.SameID(op.PreviousState, current) {
			continue
		}

		// A replacement that has deleted first may have the ID of the original.
		recreated := op.DeletedFirst && unfinished.Of(current) == nil && reflect.DeepEqual(op.PreviousState.Properties, current.Properties)
		if (otherID && replaced(op)) || (recreated && c.updatesInPlace(current)) {
			return true
		}
	}
	return false
}

// deletesResource reports whether the rollback of a change, which may be nil, deletes current.
func deletesResource(c *journalOp, current *state.Resource) bool {
	if c == nil || c.failed != nil || c.op.PhysicalID != current.PhysicalID {
		return false
	}

	was := c.op.PreviousState
	switch {
	case c.op.ChangeType == state.ChangeCreate:
		return current.DeletionPolicy != "Retain"
	case c.op.ChangeType != state.ChangeUpdate || was == nil || Unrestorable(was) != "":
		return false
	}
	replaces := replaced(c.op) || (c.op.DeletedFirst && !reflect.DeepEqual(current.Properties, was.Properties))
	return replaces && current.UpdateReplacePolicy != "Retain"
}

// changesDeletion reports whether updates have changed whether or how their resource is deleted.
func changesDeletion(updates []*journalOp, current *state.Resource) bool {
	was := updates[len(updates)-1].op.PreviousState
	if was.DeletionPolicy != current.DeletionPolicy || was.UpdateReplacePolicy != current.UpdateReplacePolicy {
		return true
	}

	typ := current.ResourceType
	now := *current
	if attempted := attemptedBy(updates, current); attempted != nil {
		now.Properties = attempted
	}
	for _, name := range collections.UnionKeys(was.Properties, now.Properties) {
		matters := resourcetype.MayProtect(typ, name) || resourcetype.IsDeleteOption(typ, name)
		if matters && !reflect.DeepEqual(was.Properties[name], now.Properties[name]) {
			return true
		}
	}
	return physical.Empties(was) != physical.Empties(&now) ||
		resourcetype.DeleteNeedsEmpty(typ, was.Properties) != resourcetype.DeleteNeedsEmpty(typ, now.Properties)
}

// attemptedBy returns the properties that a merged revert starts from, or nil if the state has them. After a failed or cut-off update, AWS
// may have either value of a property. The result has the newest that differs from the target, so that the revert writes the property.
func attemptedBy(updates []*journalOp, current *state.Resource) map[string]any {
	var candidates []map[string]any
	for _, c := range updates {
		if c.failed != nil || wasCutOff(c.op, current) {
			candidates = append(candidates, c.op.Properties)
		} else {
			candidates = append(candidates, current.Properties)
		}
	}
	if !slices.ContainsFunc(candidates, func(p map[string]any) bool { return !reflect.DeepEqual(p, current.Properties) }) {
		return nil
	}

	target := updates[len(updates)-1].op.PreviousState.Properties
	attempted := collections.Merge(target)
	for _, properties := range slices.Backward(candidates) {
		for _, name := range collections.UnionKeys(target, properties) {
			value, set := properties[name]
			switch {
			case reflect.DeepEqual(value, target[name]):
			case set:
				attempted[name] = value
			default:
				delete(attempted, name)
			}
		}
	}
	return attempted
}

// merge plans one revert for several updates, to the entry before the oldest.
func (r *replay) merge(updates []*journalOp, current *state.Resource) {
	newest := updates[0]
	oldest := updates[len(updates)-1]
	attempted := attemptedBy(updates, current)
	overwrote := slices.ContainsFunc(updates, func(c *journalOp) bool { return len(c.op.Overwritten) > 0 })
	if attempted == nil && overwrote && reflect.DeepEqual(current.Properties, oldest.op.PreviousState.Properties) {
		attempted = current.Properties // The template is back, but the live values are not.
	}

	planned := len(r.reverts)
	r.update(newest.segment, oldest.op, current, attempted)
	last := len(r.out.Entries) - 1
	entry := r.out.Entries[last]
	r.out.Entries = r.out.Entries[:last]
	r.enter(updates, entry)
	if len(r.reverts) == planned {
		return
	}

	u := r.reverts[planned]
	u.merged = true
	u.uses = usedByVersions(updates, current)
	u.oldest = oldest.segment
	if u.first().removes() { // A nested stack deletes what each of the deploys has added.
		u.segment = u.oldest
	}
}

// enter gives each of some changes a copy of an entry.
func (r *replay) enter(changes []*journalOp, entry Entry) {
	for _, c := range changes {
		c.planned = true
		entry.Segment = c.segment
		entry.Failed = c.failed != nil
		r.out.Entries = append(r.out.Entries, entry)
	}
}

// includeCreate extends the latest revert, which is that of a nested stack, to the deploy that has created the stack. The stack's own
// rollback then skips the updates of the resources that it deletes, and the stack's delete removes what is left.
func (r *replay) includeCreate(create *journalOp) {
	u := r.reverts[len(r.reverts)-1]
	u.segment = create.segment
	u.oldest = create.segment
	r.included[create.op.LogicalID] = u.first().ID
}

// skippedUpdates are the updates of a resource that the rollback of an older change deletes.
type skippedUpdates struct {
	// entries has their positions in Replay.Entries.
	entries []int
	newest  int
	uses    []string
}

func (r *replay) skipUpdates(updates []*journalOp, current *state.Resource) {
	id := updates[0].op.LogicalID
	skipped := skippedUpdates{newest: updates[0].segment, uses: usedByVersions(updates, current)}
	for i := range updates {
		skipped.entries = append(skipped.entries, len(r.out.Entries)+i)
	}

	r.skipped[id] = skipped
	r.enter(updates, Entry{LogicalID: id, Type: current.ResourceType, Fate: EntryUndone})
}

// coverNewer connects the revert that was just planned, and its entry, to the newer changes that it shares operations with.
func (r *replay) coverNewer(u *revertGroup, entry *Entry) {
	if skipped, found := r.skipped[u.node]; found {
		u.merged = true
		u.newest = max(u.newest, skipped.newest)
		u.uses = skipped.uses
		for _, i := range skipped.entries {
			r.out.Entries[i].Operations = entry.Operations
		}
	}
	if id, found := r.included[u.node]; found {
		entry.Operations = append(entry.Operations, id)
	}

	delete(r.skipped, u.node)
	delete(r.included, u.node)
}

// usedByVersions returns the dependencies of a resource before, between and after some updates.
func usedByVersions(updates []*journalOp, current *state.Resource) []string {
	versions := collections.Map(updates, func(c *journalOp) *state.Resource { return c.op.PreviousState })
	return collections.SortUnique(dependenciesOf(append(versions, current)...))
}
