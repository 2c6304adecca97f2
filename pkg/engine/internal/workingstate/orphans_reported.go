package workingstate

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// reportID identifies an orphan in the sidecar's ReportedOrphans. A resource that is adopted and then orphaned again gets another ID.
func reportID(o state.Orphan) string { return fmt.Sprintf("%s@%d", o.LogicalID, o.OrphanedAt) }

func (ws *State) reportedOrphans() []string {
	if ws.Sidecar == nil {
		return nil
	}
	return ws.Sidecar.Extensions.ReportedOrphans.Get() // A damaged list only causes another warning.
}

// MarkOrphansReported records that a deploy has warned of all orphans that it has not adopted.
func (ws *State) MarkOrphansReported() {
	ids := collections.Map(ws.Record.Orphans, reportID)
	if slices.Equal(ids, ws.reportedOrphans()) {
		return
	}

	ws.Sidecar.Extensions.ReportedOrphans.SetOrClear(ids, len(ids) > 0)
	ws.CleanupChanged = true
}
