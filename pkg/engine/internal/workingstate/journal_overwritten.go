package workingstate

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// mergeOverwritten sets the live values that each revert of several updates returns to. The former value of a property is the one that the
// oldest update which wrote it has found. What later updates have overwritten was not there before the deploys.
func mergeOverwritten(r plan.Replay, journal *state.Journal) error {
	updates := map[string][]journalUpdate{}
	for _, entry := range slices.Backward(r.Entries) {
		if len(entry.Operations) > 0 {
			id := entry.Operations[0]
			updates[id] = append(updates[id], updatesOf(journal.Segments[entry.Segment], entry)...)
		}
	}

	for _, op := range r.Plan.Operations {
		list := updates[op.ID]
		overwrote := slices.ContainsFunc(list, func(u journalUpdate) bool { return len(u.overwritten) > 0 })
		if op.Action != plan.ActionUpdate || len(list) < 2 || !overwrote {
			continue
		}

		merged := runstore.Overwritten{Stopped: true}
		var written []string
		for _, u := range list {
			found := runstore.DecodeOverwritten(u.overwritten)
			merged.Add(found, written)
			merged.Stopped = merged.Stopped && found.Stopped
			merged.ByCloudFormation = merged.ByCloudFormation || found.ByCloudFormation
			written = slices.Concat(written, u.changed(), found.Properties())
		}

		undone := r.Undone[op.Undoes]
		var err error
		if undone.Overwritten, err = format.Marshal(merged); err != nil {
			return fmt.Errorf("encoding the former values of %s: %w", op.LogicalID, err)
		}
		r.Undone[op.Undoes] = undone
	}
	return nil
}

// journalUpdate is a completed or failed update in the journal.
type journalUpdate struct {
	was         *state.Resource
	properties  map[string]any
	overwritten json.RawMessage
}

// changed returns the properties whose declared values the update has changed, as far as the journal says.
func (u journalUpdate) changed() []string {
	if u.was == nil || u.properties == nil {
		return nil
	}
	return drift.Subject{Resource: u.was}.ChangedProperties(u.properties)
}

// updatesOf returns the update in a segment that an entry stands for, if it is one.
func updatesOf(seg state.Segment, entry plan.Entry) (found []journalUpdate) {
	for _, op := range seg.Operations {
		if !entry.Failed && op.LogicalID == entry.LogicalID && op.ChangeType == state.ChangeUpdate {
			found = append(found, journalUpdate{op.PreviousState, op.Properties, op.Overwritten})
		}
	}
	for _, op := range seg.FailedOperations {
		if entry.Failed && op.LogicalID == entry.LogicalID && op.ChangeType == state.ChangeUpdate {
			found = append(found, journalUpdate{op.PreviousState, op.AttemptedProperties, op.Overwritten})
		}
	}
	return found
}
