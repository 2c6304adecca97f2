package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// dropFailedTakeovers removes the failed updates that have sent nothing of their own, if an older segment has a change of the same
// resource. The rollback reverts that change, so its plan must not also list the resource as not reverted.
func dropFailedTakeovers(journal *state.Journal) {
	changed := map[string]bool{}
	for i, seg := range journal.Segments {
		journal.Segments[i].FailedOperations = slices.DeleteFunc(seg.FailedOperations, func(op state.FailedOperation) bool {
			return op.ChangeType == state.ChangeUpdate && op.AttemptedProperties == nil && changed[op.LogicalID]
		})
		for _, op := range seg.Operations {
			changed[op.LogicalID] = true
		}
	}
}
