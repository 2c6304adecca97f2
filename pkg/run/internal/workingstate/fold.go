package workingstate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ReasonUnchanged marks an operation that had nothing left to do: it counts as unchanged.
const ReasonUnchanged = "nothing to change"

// fold merges the result of one ended operation. It is idempotent: a result that is already in the record
// changes nothing. A record that is neither the one before nor the one after was written by somebody else, and
// decide merges. again: the result has been folded before, and what the record says now is not of this run. foreign:
// somebody else has written the record since this run did.
func (l *State) fold(op runlog.Op, planned plan.Operation, ops map[string]runlog.Op, again, foreign bool) error {
	switch {
	case op.Status == runlog.OpFailed:
		changed, cleanup := l.Changed, l.CleanupChanged
		l.Changed, l.CleanupChanged = false, false
		err := l.foldFailure(op, planned, again, foreign)
		l.Urgent = l.Urgent || l.Changed || l.CleanupChanged
		l.Changed, l.CleanupChanged = l.Changed || changed, l.CleanupChanged || cleanup
		return err
	case op.Status != runlog.OpSucceeded || op.Kind != string(plan.KindResource):
		return nil
	}
	before, after, err := halves(op)
	if err != nil {
		return err
	}
	switch {
	case plan.RoleOf(op.OpID).Old:
		l.DropOld(before)
	case planned.Action == plan.ActionDelete || planned.Action == plan.ActionForget:
		return l.foldDelete(op, planned, before, ops[planned.Undoes], again, foreign)
	default:
		// A record that somebody has put back to what it was looks as if nobody had written it.
		l.foldWrite(op, planned, before, after, again || foreign)
		if op.Action != string(plan.ActionRecord) && planned.Action != plan.ActionRecord && op.Reason != ReasonUnchanged && SameResource(l.Record.Resources[op.LogicalID], after) {
			l.Mask(op.LogicalID, op.Masked)
		}
	}
	return nil
}

// halves are the records before and after an operation, nil where there was or is none.
func halves(op runlog.Op) (before, after *state.Resource, err error) {
	if before, err = DecodeResource(op.Before); err == nil {
		after, err = DecodeResource(op.After)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("folding %s: %w", op.OpID, err)
	}
	return before, after, nil
}

// foldDelete takes a resource out of the record. A replacement that is undone, the operation undone, brings its
// old half back, which still stands: nothing is cleaned up before the rest of a run has succeeded.
func (l *State) foldDelete(op runlog.Op, planned plan.Operation, before *state.Resource, undone runlog.Op, again, foreign bool) error {
	var old *state.Resource
	if undone.Action == string(plan.ActionReplace) && undone.Stage != retry.StageDeleted {
		var err error
		if old, err = DecodeResource(undone.Before); err != nil {
			return fmt.Errorf("folding %s: %w", op.OpID, err)
		}
	}
	current := l.Record.Resources[op.LogicalID]
	orphaned := before
	switch {
	case EqualResources(current, old):
	case !again && SameResource(current, before) && (!foreign || EqualResources(current, before) && l.ask(current).Unread):
		// Where somebody else has written, what stands may be a later one of the same name.
		orphaned = current
		l.set(op, old)
	default:
		l.decide(op, planned, before, old)
	}
	leaves := op.Action == string(plan.ActionForget) && (undone.Action == string(plan.ActionCreate) || old != nil)
	if now := l.Record.Resources[op.LogicalID]; leaves && orphaned != nil && (now == nil || SameResource(now, old)) && !l.orphaned(op.LogicalID, orphaned) {
		l.addOrphan(op.LogicalID, orphaned, op.FinishedAt.UnixMilli())
		l.Changed = true
	}
	return nil
}

// orphaned reports whether the record names a resource among its orphans.
func (l *State) orphaned(id string, r *state.Resource) bool {
	return slices.ContainsFunc(l.Record.Orphans, func(o state.Orphan) bool { return o.LogicalID == id && SameResource(o.Resource, r) })
}

// addOrphan notes a resource that a rollback retains, so that a later deploy can
// take it back instead of colliding with its name.
func (l *State) addOrphan(id string, r *state.Resource, at int64) {
	orphans := slices.DeleteFunc(slices.Clone(l.Record.Orphans), func(o state.Orphan) bool { return o.LogicalID == id })
	l.Record.Orphans = append(orphans, state.Orphan{LogicalID: id, OrphanedAt: at, Resource: r})
	if l.Record.Resources[id] == nil {
		l.Record.Retire(id, r) // it may never have been saved as a resource, and its name stays taken
	}
}

// foldWrite puts the record after a create, update or replacement in place.
func (l *State) foldWrite(op runlog.Op, planned plan.Operation, before, after *state.Resource, again bool) {
	id := op.LogicalID
	current := l.Record.Resources[id]
	switch {
	case after == nil || EqualResources(current, after):
		return
	case !again && EqualResources(current, before):
	case !again && current == nil && op.Stage == retry.StageDeleted:
		// An earlier attempt has deleted the old half, which has been folded.
	default:
		l.decide(op, planned, before, after)
		return
	}
	if before != nil && !SameResource(before, after) && leavesOld(planned, op, after) {
		l.AddOld(id, before)
	}
	// What is recorded now does not wait for its cleanup: it may have the name of something that did.
	l.DropOld(after)
	l.Record.Resources[id] = after
	l.Changed = true
}

// leavesOld reports whether an operation that has led to another resource leaves the one before it to be cleaned
// up. An update does so where the service has chosen to replace, as the handler of a custom resource can
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes-update.html).
func leavesOld(planned plan.Operation, op runlog.Op, after *state.Resource) bool {
	switch plan.Action(op.Action) {
	case plan.ActionReplace:
		return !planned.Retain && op.Stage != retry.StageDeleted
	case plan.ActionUpdate:
		return after.UpdateReplacePolicy != "Retain"
	case plan.ActionCreate:
		// When this was planned there was nothing; what somebody has recorded since must not lose its name.
		return true
	}
	return false
}

// foldFailure keeps what a failed create could not remove, drops the old half that had to go before it, and records how
// far a failed update has come.
func (l *State) foldFailure(op runlog.Op, planned plan.Operation, again, foreign bool) error {
	before, after, err := halves(op)
	if err != nil {
		return err
	}
	if op.Action == string(plan.ActionUpdate) && op.After != nil {
		l.foldWrite(op, planned, before, after, again || foreign)
		return nil
	}
	if op.Stage == retry.StageDeleted {
		switch current := l.Record.Resources[op.LogicalID]; {
		case !SameResource(current, before):
		case again:
			l.decide(op, planned, before, nil)
		default:
			delete(l.Record.Resources, op.LogicalID)
			l.Changed = true
		}
	}
	if op.PhysicalID == "" || (op.Action != string(plan.ActionCreate) && op.Action != string(plan.ActionReplace)) {
		return nil
	}
	remnant := after
	if remnant == nil {
		// The attempt was given up, and all that is known is what it was making.
		remnant = &state.Resource{PhysicalID: op.PhysicalID, ResourceType: op.Type, Properties: map[string]any{}}
	}
	if SameResource(l.Record.Resources[op.LogicalID], remnant) {
		return nil // a later attempt has made it
	}
	l.addRemnant(op.LogicalID, remnant)
	return nil
}

// addRemnant notes a resource for its cleanup that was never recorded, so that nothing can rely on it: it makes way for
// the next creation under its logical id.
func (l *State) addRemnant(id string, r *state.Resource) {
	n := len(l.Cleanup)
	if l.AddOld(id, r); len(l.Cleanup) > n {
		l.Cleanup[n].Remnant = true
	}
}

// SameResource reports whether two records are of one resource in AWS.
func SameResource(a, b *state.Resource) bool {
	return a != nil && b != nil && a.PhysicalID == b.PhysicalID && a.ResourceType == b.ResourceType &&
		!provider.Namesakes(a.ResourceType, a.Properties, b.Properties)
}

// AddOld notes a resource that is to be removed.
func (l *State) AddOld(id string, r *state.Resource) {
	for _, old := range l.Cleanup {
		if old.LogicalID == id && SameResource(old.Resource, r) {
			return
		}
	}
	l.Cleanup = append(l.Cleanup, state.OldHalf{LogicalID: id, Resource: r})
	l.CleanupChanged = true
}

// DropOld forgets one that is removed.
func (l *State) DropOld(r *state.Resource) {
	if r == nil {
		return
	}
	n := len(l.Cleanup)
	l.Cleanup = slices.DeleteFunc(l.Cleanup, func(old state.OldHalf) bool {
		return SameResource(old.Resource, r)
	})
	l.CleanupChanged = l.CleanupChanged || len(l.Cleanup) != n
}

// DecodeResource reads a record out of a journal, nil where there was none.
func DecodeResource(raw json.RawMessage) (*state.Resource, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	r := new(state.Resource)
	if err := runstore.Unmarshal(raw, r); err != nil {
		return nil, fmt.Errorf("reading a resource's state: %w", err)
	}
	return r, nil
}

// EqualResources compares two records by their JSON; two absent ones are the same.
func EqualResources(a, b *state.Resource) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	x, errA := format.Marshal(withoutHigh(a))
	y, errB := format.Marshal(withoutHigh(b))
	return errA == nil && errB == nil && bytes.Equal(x, y)
}
