package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// markRevertedFailures corrects the entries of the failed operations that a complete automatic rollback has dealt with. They stay in the
// journal, but nothing is left of them, unless a failed create has left a resource behind. cdkd's rollback leaves failed operations as
// they are, and its segments name no series.
func (ws *State) markRevertedFailures(r plan.Replay, journal *state.Journal) {
	for i, e := range r.Entries {
		seg := journal.Segments[e.Segment]
		rolledBack := seg.Reason == state.ReasonRollbackClean && seg.Extensions.Series.Get() != ""
		hasRemnant := slices.ContainsFunc(ws.Cleanup, func(old state.OldHalf) bool { return old.Remnant && old.LogicalID == e.LogicalID })
		if e.Failed && e.Fate == plan.EntryLeft && rolledBack && !hasRemnant {
			r.Entries[i].Fate = plan.EntryReverted
			r.Entries[i].Reason = "it failed, and its deploy was rolled back"
		}
	}
}
