package workingstate

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// SetMembership records the stack's group, and the log groups that a preview's deploy has found to be absent.
func (ws *State) SetMembership(m stackgroup.Membership, absentLogGroups []string) {
	if ws.Group.Membership != m || !slices.Equal(ws.Group.AbsentLogGroups, absentLogGroups) {
		ws.Group.Membership = m
		ws.Group.AbsentLogGroups = absentLogGroups
		ws.groupChanged = true
	}
}

// SetMember replaces all that the sidecar has about the stack's group.
func (ws *State) SetMember(m stackgroup.Member) {
	ws.Group = m
	ws.groupChanged = true
}

// NoteCreated records that the stack's preview has created a resource.
func (ws *State) NoteCreated(r *state.Resource) {
	put(&ws.Group.Created, stackgroup.KeyOf(r), true)
	ws.groupChanged = true
}

// NoteLeftover records a resource that the stack's preview has created, and that the state does not list. The preview's destroy deletes it.
func (ws *State) NoteLeftover(logicalID string, r *state.Resource) {
	ws.NoteCreated(r)
	put(&ws.Group.Retained, stackgroup.KeyOf(r), state.OldHalf{LogicalID: logicalID, Resource: r})
	ws.Changed = ws.Changed || ws.Persisted == nil // A destroy finds only a stack that has state.
}

// CarryCreated takes over a resource that the preview has created in another stack or under another logical ID, with its log groups.
func (ws *State) CarryCreated(from *State, r *state.Resource, logicalID string) {
	key := stackgroup.KeyOf(r)
	if !from.Group.Disposable(key) {
		return
	}
	for name, source := range maps.Clone(from.Group.LogGroups) {
		if source.Key == key {
			delete(from.Group.LogGroups, name)
			put(&ws.Group.LogGroups, name, stackgroup.LogSource{LogicalID: logicalID, Key: key})
		}
	}
	ws.NoteCreated(r)
}

// SetApp records the stack's app.
func (ws *State) SetApp(app *stackgroup.App) error {
	if ws.Persisted != nil && app.Supersedes(stackgroup.AppOf(ws.Sidecar)) {
		ws.CleanupChanged = true
	}
	return app.Store(ws.Sidecar)
}

// storeGroup prepares the files for a save.
func (ws *State) storeGroup() error {
	if ws.Changed {
		ws.Record.SetPreview(ws.Group.PreviewName())
	}
	if !ws.groupChanged {
		return nil
	}
	if len(ws.deletedKeys) > 0 {
		// Several resources can have one key, such as the stages of two APIs.
		tracked := ws.TrackedKeys()
		maps.DeleteFunc(ws.Group.Created, func(key string, _ bool) bool {
			return ws.deletedKeys[key] && !tracked[key] && ws.Group.Retained[key].Resource == nil
		})
	}
	ws.deletedKeys = nil
	ws.groupChanged = false
	ws.CleanupChanged = true
	return ws.Group.Store(ws.Sidecar)
}

// TrackedKeys returns the stackgroup.Key of every resource, orphan and pending deletion.
func (ws *State) TrackedKeys() map[string]bool {
	keys := map[string]bool{}
	for _, r := range ws.Record.Resources {
		keys[stackgroup.KeyOf(r)] = true
	}
	for _, o := range ws.Record.Orphans {
		keys[stackgroup.KeyOf(o.Resource)] = true
	}
	for _, old := range ws.Cleanup {
		keys[stackgroup.KeyOf(old.Resource)] = true
	}
	return keys
}

// noteForPreview records what an ended operation of a preview has created, retained and deleted. It is idempotent.
func (ws *State) noteForPreview(op runlog.Op, planned plan.Operation) {
	if !ws.Group.Preview || op.Kind != plan.KindResource {
		return
	}
	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	ws.groupChanged = true
	action := op.Action
	succeeded := runstore.TookEffect(op)
	if before != nil && ws.Group.Disposable(stackgroup.KeyOf(before)) {
		key := stackgroup.KeyOf(before)
		// The rollback of a nested stack keeps its state if it has leftovers of its own.
		rolledBack := action == plan.ActionDelete && resourcetype.IsStack(op.Type) && op.Role().Undo
		switch {
		case succeeded && (rolledBack || action == plan.ActionForget || planned.Retain && !physical.SameID(before, after)):
			if !slot.Occupies(before.ResourceType) { // Another resource may have taken its slot.
				put(&ws.Group.Retained, key, state.OldHalf{LogicalID: op.LogicalID, Resource: before})
			}
		case succeeded && action == plan.ActionDelete, op.Stage == retry.StageDeleted:
			delete(ws.Group.Retained, key)
			put(&ws.deletedKeys, key, true)
		}
	}
	if hasCreated(op, planned, before) {
		put(&ws.Group.Created, stackgroup.Key(op.Type, op.PhysicalID), true)
	}
	if after != nil && ws.Group.Disposable(stackgroup.KeyOf(after)) {
		ws.noteLogGroup(op.LogicalID, after)
	}
}

// hasCreated reports whether an operation's physical ID is that of a resource which it has created, even if it has failed afterwards.
func hasCreated(op runlog.Op, planned plan.Operation, before *state.Resource) bool {
	creates := planned.Action == plan.ActionCreate || op.Action == plan.ActionReplace
	// A replacement that has turned out to be unnecessary ends with the resource that it began with.
	same := before != nil && stackgroup.KeyOf(before) == stackgroup.Key(op.Type, op.PhysicalID) && op.Stage != retry.StageDeleted
	return creates && op.PhysicalID != "" && !same
}

// noteLogGroup records the log group of a resource, unless it may have existed before. A generated name is derived from the stack's
// random instance ID, so its log group is new.
func (ws *State) noteLogGroup(logicalID string, r *state.Resource) {
	name, shared := resourcetype.ImplicitLogGroup(r.ResourceType, r.PhysicalID, r.Properties)
	generated := !shared && r.Properties[resourcetype.Of(r.ResourceType).Name.Property] == nil
	if name != "" && (generated || slices.Contains(ws.Group.AbsentLogGroups, name)) {
		put(&ws.Group.LogGroups, name, stackgroup.LogSource{LogicalID: logicalID, Key: stackgroup.KeyOf(r)})
	}
}

// AddLeftovers schedules the deletion of the resources that a preview has outside its state.
func (ws *State) AddLeftovers(leftovers []state.OldHalf) {
	for _, old := range leftovers {
		ws.AddCleanup(old.LogicalID, old.Resource)
		put(&ws.Group.Created, stackgroup.KeyOf(old.Resource), true)
		ws.groupChanged = true
	}
}

// put sets an entry of a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}
