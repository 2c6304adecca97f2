package scheduler

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// stillOwned reports whether a delete has to hold back, because an entry that stays in the state means the same resource, or because
// it would empty a store that stays. The entry then only leaves the state.
func (s *StackTurn) stillOwned(planned plan.Operation, deleted *state.Resource) bool {
	if s.sparesStore(planned, deleted) {
		return true
	}
	if deleted == nil || strings.HasSuffix(planned.ID, plan.FirstSuffix) {
		return false
	}
	if s.slotStillHeld(planned, deleted) || s.customStillUsed(planned, deleted) {
		return true
	}
	if s.Header.Command == runlog.CommandDestroy {
		return false
	}
	for id, r := range s.working.Record.Resources {
		if id != planned.LogicalID && physical.Same(s.Header.Stack.Region, r, deleted) && s.stays(id, planned.Phase) {
			return len(resourcetype.Of(r.ResourceType).Slots) == 0
		}
	}
	return false
}

// yielding returns provider.Request.Yielding for an operation.
func (s *StackTurn) yielding(planned plan.Operation) (ids []string) {
	if s.File.Replay == nil || resourcetype.Of(planned.Type).Contested == "" {
		return s.File.Yielding[planned.Type]
	}
	for _, undone := range s.File.Replay.Undone {
		if undone.Type == planned.Type {
			ids = append(ids, undone.PhysicalID)
		}
	}
	slices.Sort(ids)
	return ids
}

// followRecreated makes the properties that a rollback restores refer to the resources that it has recreated, if their IDs have changed.
func (s *StackTurn) followRecreated(in *runstore.OperationInput) error {
	for _, id := range in.Dependencies {
		for _, undo := range []string{id, id + plan.FirstSuffix, id + ".2"} {
			planned := s.byID[undo+plan.UndoSuffix]
			now := s.working.Record.Resources[id]
			recreates := planned.Action == plan.ActionCreate || planned.Action == plan.ActionReplace
			if !recreates || now == nil || s.Ops[planned.ID].Status != runlog.OpSucceeded {
				continue
			}
			was, err := workingstate.DecodeResource(s.Ops[planned.Undoes].Before)
			if err != nil {
				return err
			}
			if undone, replayed := s.File.Undone(planned); replayed {
				was = undone.Before
			}
			if was != nil {
				in.Properties = withSuccessor(in.Properties, was, now)
			}
		}
	}
	return nil
}

// distinctive is the length from which an ID can be recognized wherever it occurs. A shorter value, such as the number of a version, is
// replaced only in a property that is named after its attribute.
const distinctive = 8

// withSuccessor replaces the ID and the attributes of one resource with those of another.
func withSuccessor(properties map[string]any, was, now *state.Resource) map[string]any {
	old := collections.Merge(was.Attributes, map[string]any{"Id": was.PhysicalID})
	fresh := collections.Merge(now.Attributes, map[string]any{"Id": now.PhysicalID})
	for _, name := range slices.Sorted(maps.Keys(old)) {
		from, _ := old[name].(string)
		to, _ := fresh[name].(string)
		if from == to || from == "" || to == "" {
			continue
		}
		secrets.EachText(properties, nil, func(at secret.Path, text string) {
			named := text == from && strings.HasSuffix(at[len(at)-1], name)
			if named || (len(from) >= distinctive && strings.Contains(text, from) && !strings.Contains(text, to)) {
				properties = secret.ReplaceIn(properties, at, strings.ReplaceAll(text, from, to))
			}
		})
	}
	return properties
}
