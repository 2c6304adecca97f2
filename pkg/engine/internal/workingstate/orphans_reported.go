package workingstate

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// reportedKey is the sidecar's list of the orphans of which a successful deploy has warned. Later plans don't warn of them again.
const reportedKey = "reportedOrphans"

// reportID identifies an orphan in that list. A resource that is adopted and then orphaned again gets another ID.
func reportID(o state.Orphan) string { return fmt.Sprintf("%s@%d", o.LogicalID, o.OrphanedAt) }

func (ws *State) reportedOrphans() (ids []string) {
	if ws.Sidecar == nil || json.Unmarshal(ws.Sidecar.Extra[reportedKey], &ids) != nil {
		return nil // A list that is missing or damaged only causes another warning.
	}
	return ids
}

// MarkOrphansReported records that a deploy has warned of all orphans that it has not adopted.
func (ws *State) MarkOrphansReported() error {
	ids := collections.Map(ws.Record.Orphans, reportID)
	if slices.Equal(ids, ws.reportedOrphans()) {
		return nil
	}
	ws.CleanupChanged = true
	if len(ids) == 0 {
		ws.Sidecar.Extra = maps.Clone(ws.Sidecar.Extra)
		delete(ws.Sidecar.Extra, reportedKey)
		return nil
	}
	raw, err := json.Marshal(ids)
	ws.Sidecar.Extra = collections.Merge(ws.Sidecar.Extra, map[string]json.RawMessage{reportedKey: raw})
	return err
}
