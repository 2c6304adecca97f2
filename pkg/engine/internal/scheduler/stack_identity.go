package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stillOwned reports whether a delete has to hold back, because an entry that stays in the state means the same resource, or because
// it would empty a store that stays. The entry then only leaves the state.
func (s *StackTurn) stillOwned(planned plan.Operation, deleted *state.Resource) bool {
	if s.sparesStore(planned, deleted) {
		return true
	}
	if deleted == nil || planned.Role().First {
		return false
	}
	if s.slotStillHeld(planned, deleted) || s.linksStay(planned, deleted) || s.customStillUsed(planned, deleted) {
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
