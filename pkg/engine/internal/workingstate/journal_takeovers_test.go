package workingstate

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAFailedTakeoverIsNotListedBesideTheRevertOfItsResource(t *testing.T) {
	journal := &state.Journal{Segments: []state.Segment{
		{Operations: []state.CompletedOperation{{LogicalID: "TakenOver"}, {LogicalID: "Attempted"}}},
		{FailedOperations: []state.FailedOperation{
			{LogicalID: "TakenOver", ChangeType: state.ChangeUpdate},
			{LogicalID: "Attempted", ChangeType: state.ChangeUpdate, AttemptedProperties: map[string]any{}},
			{LogicalID: "Other", ChangeType: state.ChangeUpdate},
		}},
	}}

	dropFailedTakeovers(journal)

	var kept []string
	for _, op := range journal.Segments[1].FailedOperations {
		kept = append(kept, op.LogicalID)
	}
	if want := []string{"Attempted", "Other"}; !slices.Equal(kept, want) {
		t.Errorf("the failures %v are kept, want %v", kept, want)
	}
}
