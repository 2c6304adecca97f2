package workingstate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ReplayChanges converts a replay to the changes that a plan displays. They describe resources, not the journal's entries.
func ReplayChanges(types schema.Registered, r plan.Replay, rec *state.Record) []diff.Change {
	var out []diff.Change
	for _, step := range ReplaySteps(types, r, rec) {
		out = append(out, step.Change)
	}
	return out
}

// ReplayStep is one change of a replay.
type ReplayStep struct {
	Change diff.Change
	// From and To are the resource's entry before and after the change. Either may be nil.
	From, To *state.Resource
	// Undone is the change of a deploy that it reverts.
	Undone plan.Undone
}

// ReplayAccess lists the IAM and security group changes of a replay: those that may allow more than before, and all gains and losses. A
// rollback of several deploys may pass through a state between them, so each step counts. label names a resource.
func ReplayAccess(
	types schema.Registered, r plan.Replay, rec *state.Record, label func(logicalID string) string,
) (broadened []diff.Broadening, access []diff.AccessChange) {
	step := &state.Record{Resources: map[string]*state.Resource{}}
	if rec != nil {
		maps.Copy(step.Resources, rec.Resources)
	}
	steps := ReplaySteps(types, r, rec)
	for _, s := range steps {
		if leavesWithGuarded(s, steps, step) {
			continue
		}
		c := s.Change
		if s.From != nil {
			from := *s.From
			from.Properties = from.ResolvedProperties()
			step.Resources[c.LogicalID] = &from
		}
		desired := map[string]map[string]any{}
		dependencies := map[string][]string{}
		if s.To != nil {
			dependencies[c.LogicalID] = s.To.Dependencies
			c.Type = s.To.ResourceType
			desired[c.LogicalID] = s.To.ResolvedProperties()
		}
		broadened = append(broadened, diff.Broadened([]diff.Change{c}, step, desired)...)
		access = append(access, diff.AccessChanges([]diff.Change{c}, step, desired, dependencies, label)...)
	}
	return broadened, access
}

// leavesWithGuarded reports whether a step only detaches a web ACL from a resource that another step deletes.
func leavesWithGuarded(s ReplayStep, steps []ReplayStep, rec *state.Record) bool {
	if s.From == nil || resourcetype.FirewallTarget(s.Change.Type) == "" {
		return false
	}

	changes := []diff.Change{s.Change}
	for _, other := range steps {
		c := other.Change
		if c.Action == diff.ActionReplace && s.To != nil { // The association returns to the original resource.
			c.Action = diff.ActionDelete
		}
		if c.Action == diff.ActionDelete && slices.Contains(s.From.Dependencies, c.LogicalID) {
			changes = append(changes, c)
		}
	}
	return !slices.ContainsFunc(diff.Broadened(changes, rec, nil), func(b diff.Broadening) bool { return b.LogicalID == s.Change.LogicalID })
}

// ReplaySteps returns the changes of a replay, in the order of ReplayChanges.
func ReplaySteps(types schema.Registered, r plan.Replay, rec *state.Record) (steps []ReplayStep) {
	reverted, _ := statesOf(r)
	for _, op := range r.Plan.Operations {
		if op.Role().FollowUp {
			continue
		}
		if op.Role().RemovesReplacement() && op.Undoes == "" && slices.ContainsFunc(r.Plan.Operations, func(first plan.Operation) bool {
			return operation.OldID(first.ID) == op.ID
		}) {
			continue // part of the replacement before it
		}
		c := diff.Change{LogicalID: op.LogicalID, Type: op.Type, Retain: op.Retain, DeleteFirst: op.DeleteFirst}
		if op.Role().Old {
			c.Leftover = op.PhysicalID
		}
		undone := r.Undone[op.Undoes]
		undone.Before = runstore.DecodeOverwritten(undone.Overwritten).Shown(undone.Before)
		current := cmp.Or(reverted[op.ID], Entry(rec, op.LogicalID))
		if current != nil && undone.Attempted != nil && !undone.Failed { // The update was cut off, so the state lacks its values.
			attempted := *current
			attempted.Properties = undone.Attempted
			current = &attempted
		}
		c.Stateful = op.Action == plan.ActionDelete && current != nil && diff.Stateful(current)
		switch {
		case undone.Action == plan.ActionReplace && op.Action != plan.ActionCreate:
			c.Action, c.Changes = diff.ActionReplace, propertyChanges(types, current, undone.Before)
			if current != nil {
				c.Retain = current.UpdateReplacePolicy == "Retain"
				c.UpdateReplacePolicy = current.UpdateReplacePolicy
				c.Stateful = !c.Retain && diff.Stateful(current)
			}
			if TypeOf(current) != TypeOf(undone.Before) {
				c.OldType = TypeOf(current)
			}
		case op.Action == plan.ActionUpdate:
			c.Action, c.Changes = diff.ActionUpdate, propertyChanges(types, current, undone.Before)
			c.RebuiltIndexes = diff.RebuiltIndexes(current, undone.Before)
		case op.Action == plan.ActionRecord:
			c.RecordOnly = true
		case op.Action == plan.ActionDelete || op.Action == plan.ActionForget:
			c.Action = diff.ActionDelete
		default:
			c.Action = diff.ActionCreate
		}
		steps = append(steps, ReplayStep{Change: c, From: current, To: undone.Before, Undone: undone})
	}
	return steps
}

// Restored returns the state of each resource that a replay reverts, by logical ID. It is nil for a resource whose creation is reverted.
func Restored(r plan.Replay) map[string]*state.Resource {
	_, byResource := statesOf(r)
	return byResource
}

// StartingEntries returns a function that gives the entry from which an operation of a replay starts, or nil if there is none.
func StartingEntries(r plan.Replay, ws *State) func(plan.Operation) *state.Resource {
	reverted, _ := statesOf(r)
	return func(op plan.Operation) *state.Resource {
		for _, old := range ws.Cleanup {
			if op.Role().Old && old.LogicalID == op.LogicalID && old.Resource.PhysicalID == op.PhysicalID {
				return old.Resource
			}
		}
		return cmp.Or(reverted[op.ID], Entry(ws.Persisted, op.LogicalID))
	}
}

// statesOf follows the states through a replay. byOperation has the state to which the rollback of a later deploy has returned an
// operation's resource. That state, and not the stored one, has the properties and policies that the operation starts from.
func statesOf(r plan.Replay) (byOperation, byResource map[string]*state.Resource) {
	undoes := map[string]string{}
	for _, op := range r.Plan.Operations {
		undoes[op.ID] = op.Undoes
	}
	byOperation = map[string]*state.Resource{}
	byResource = map[string]*state.Resource{}
	for _, entry := range r.Entries {
		from := byResource[entry.LogicalID]
		for _, id := range entry.Operations {
			if _, merged := byOperation[id]; merged {
				continue
			}
			byOperation[id] = from
			if undone, ok := r.Undone[undoes[id]]; ok {
				byResource[entry.LogicalID] = undone.Before
			}
		}
	}
	return byOperation, byResource
}

func propertyChanges(types schema.Registered, from, to *state.Resource) []diff.PropertyChange {
	if from == nil || to == nil || from.ResourceType != to.ResourceType {
		return nil
	}
	t, _ := types.Lookup(to.ResourceType)
	_, changes := diff.Reassess(t, to.ResourceType, from.ResolvedProperties(), to.ResolvedProperties())
	return changes
}
