package scheduler

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Old properties don't always bring back old attributes. A recreated resource may have another ID, and a table whose stream is enabled again
// has a third stream. A rollback has no template to resolve, so this file follows such changes by their values. close_outdated.go names the
// readers that keep an old value.

// follow puts the IDs and attributes that the rollback has given to an operation's dependencies into its properties. before is the entry
// that the operation starts from.
func (s *StackTurn) follow(planned plan.Operation, in *runstore.OperationInput, before *state.Resource) {
	restored := in.Properties
	for _, id := range in.Dependencies {
		for _, undo := range s.rollbackOf(id) {
			op := s.Ops[undo]
			now := s.working.Record.Resources[id]
			if now == nil || !workingstate.WritesInRollback(op) {
				continue
			}
			followed := withSuccessor(in.Properties, workingstate.ReturnedTo(op, s.Ops), now)
			if op.Action == plan.ActionUpdate && planned.Action == plan.ActionUpdate && s.needsReplacement(planned.Type, in.Properties, followed) {
				continue // No plan has shown that replacement.
			}
			in.Properties = followed
		}
	}

	// A reader would be updated or replaced for nothing if it followed a new version with the content of the one that it has.
	name := provider.RestoredAttribute(planned.Type)
	if name == "" || planned.Action != plan.ActionUpdate || !reflect.DeepEqual(restored, in.Properties) {
		return
	}

	was := runstore.Resource(s.Ops[planned.Undoes].Before)
	if physical.SameID(was, before) && was.Attributes[name] != nil {
		in.Restored = map[string]any{name: was.Attributes[name]}
	}
}

// rollbackOf returns the IDs of the rollback's operations on a resource.
func (s *StackTurn) rollbackOf(logicalID string) []string {
	if s.undos == nil {
		s.undos = map[string][]string{}
		for _, op := range s.Current().Operations {
			s.undos[op.LogicalID] = append(s.undos[op.LogicalID], op.ID)
		}
	}
	return s.undos[logicalID]
}

func (s *StackTurn) needsReplacement(typeName string, from, to map[string]any) bool {
	t, _ := s.File.Facts.Types.Lookup(typeName)
	action, _ := diff.Reassess(t, typeName, from, to)
	return action == diff.ActionReplace
}

// withSuccessor replaces the ID and the attributes of one entry with those of another. was may be nil.
func withSuccessor(properties map[string]any, was, now *state.Resource) map[string]any {
	changes := physical.ChangedValues(was, now)
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		change := changes[name]
		secrets.EachText(properties, nil, func(at jsonvalue.Path, text string) {
			if change.Identifies(name, at[len(at)-1], text) {
				properties = jsonvalue.ReplaceIn(properties, at, strings.ReplaceAll(text, change.From, change.To))
			}
		})
	}
	return properties
}
