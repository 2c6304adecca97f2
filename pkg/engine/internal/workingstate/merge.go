package workingstate

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ApplyResults applies the results that have not been applied yet, and reports whether there were any. foreign is true if another tool has
// written the state since this run last saved it. The results that were applied before are then checked again.
//
// If a resource's entry is neither the one from before an operation nor the one after it, the live resources decide. The results are
// applied to a copy, which notes the resources that it needs to know about. ApplyResults reads those with probe and starts over, until none
// is missing. If a read fails, it returns the error instead of guessing, and the caller retries the step.
func (ws *State) ApplyResults(ctx context.Context, probe func(context.Context, *state.Resource) (Live, error), w Work, foreign bool) (bool, error) {
	if !foreign && !slices.ContainsFunc(w.Recent, func(op runlog.Op) bool { return op.Status.Ended() && !ws.Results.has(op) }) {
		return false, nil
	}
	probed := map[string]Live{}
	for {
		try := ws.clone()
		try.probed = probed
		applied, err := try.applyAll(w, foreign)
		if err != nil {
			return false, err
		}
		if len(try.toProbe) == 0 {
			*ws = *try
			ws.Results.add(applied)
			return len(applied) > 0, nil
		}
		for _, id := range slices.Sorted(maps.Keys(try.toProbe)) {
			if probed[id], err = probe(ctx, try.toProbe[id]); err != nil {
				return false, err
			}
		}
	}
}

// Live is the result of reading a resource from AWS.
type Live struct {
	Exists bool
	// Unreadable is true if no provider can read the resource. It is then assumed to exist.
	Unreadable bool
	// Properties are those that the service reports. They are nil if the resource can't be read.
	Properties map[string]any
}

// clone copies the parts of the working state that applying results changes.
func (ws *State) clone() *State {
	c := *ws
	c.Record = CopyRecord(ws.Record, addrs.StackRef{})
	c.Cleanup, c.Conflicts = slices.Clone(ws.Cleanup), slices.Clone(ws.Conflicts)
	c.Masked = maps.Clone(ws.Masked)
	c.toProbe = map[string]*state.Resource{}
	return &c
}

// live returns the result of probing a resource. If there is none yet, it adds the resource to toProbe and assumes that it exists.
func (ws *State) live(r *state.Resource) Live {
	if r == nil {
		return Live{}
	}
	id := r.ResourceType + " " + r.PhysicalID
	a, known := ws.probed[id]
	if !known {
		ws.toProbe[id] = r
		return Live{Exists: true}
	}
	return a
}

// lastAttempts returns the AttemptKey of the last operation on each resource, not counting the cleanup. Only that operation determines the
// resource's final entry.
func lastAttempts(ended []runlog.Op) map[string]bool {
	last := map[string]string{}
	for _, op := range ended {
		if !op.Role().Old {
			last[op.LogicalID] = AttemptKey(op)
		}
	}
	keys := map[string]bool{}
	for _, key := range last {
		keys[key] = true
	}
	return keys
}

// resolveConflict merges the result of an operation (ours) with an entry that another tool has written (theirs).
//
//   - If only one of the two resources exists, the state gets that one. If neither exists, the entry is removed.
//   - If both exist and theirs is the resource from before the operation, ours has replaced it. If theirs is a third resource, it stays in
//     the state and ours awaits deletion, so that both are tracked.
//   - If they are the same resource, its live properties decide which entry is right.
func (ws *State) resolveConflict(op runlog.Op, planned plan.Operation, before, ours *state.Resource) {
	id := op.LogicalID
	theirs := ws.Record.Resources[id]
	ws.Conflicts = append(ws.Conflicts, id)
	oursLive := ws.live(ours)
	theirsLive := ws.live(theirs)
	switch {
	case physical.SameID(ours, theirs):
		if !oursLive.Exists {
			ws.set(op, nil)
			return
		}
		ws.set(op, merged(ours, theirs, oursLive.Properties))
	case oursLive.Exists && theirsLive.Exists && !physical.SameID(theirs, before):
		ws.addRemnant(id, ours)
	case oursLive.Exists:
		if theirsLive.Exists && leavesOld(planned, op, theirs, ours) {
			ws.AddCleanup(id, theirs)
		}
		ws.set(op, ours)
	case !theirsLive.Exists:
		ws.set(op, nil)
	}
}

// set stores the entry of an operation's resource, or removes it if r is nil. It drops the resource's digests.
func (ws *State) set(op runlog.Op, r *state.Resource) {
	id := op.LogicalID
	switch {
	case r != nil:
		ws.Record.Resources[id] = r
		ws.dropCleanupOf(id, r)
	case ws.Record.Resources[id] == nil:
		return
	default:
		delete(ws.Record.Resources, id)
	}
	ws.Changed = true
	ws.SetDigests(id, nil)
}

// merged returns the entry for a resource that both this run and another tool have written. If the properties differ, ours win unless the
// live resource has one of their values. That also holds if theirs are the properties from before the operation: they may be a stale copy,
// or the other tool may really have restored them.
func merged(ours, theirs *state.Resource, live map[string]any) *state.Resource {
	if reflect.DeepEqual(ours.Properties, theirs.Properties) {
		// Keep the fields that the other tool has added.
		both := *theirs
		both.Dependencies = ours.Dependencies
		both.DeletionPolicy = ours.DeletionPolicy
		both.UpdateReplacePolicy = ours.UpdateReplacePolicy
		return &both
	}
	for name, value := range theirs.Properties {
		if now, known := live[name]; known && !reflect.DeepEqual(value, ours.Properties[name]) && reflect.DeepEqual(now, value) {
			return theirs
		}
	}
	return ours
}
