package workingstate

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

func TestARevertReturnsAResourceThatAwaitsDeletionToTheState(t *testing.T) {
	table := &state.Resource{PhysicalID: "orders", ResourceType: "AWS::DynamoDB::Table"}
	ws := &State{Record: &state.Record{Resources: map[string]*state.Resource{}}, Sidecar: &state.Sidecar{}}
	ws.Cleanup = []state.OldHalf{{LogicalID: "Table", Resource: table}}
	adoption := OrphanAdoption{adopted: map[string]*state.Resource{}, tried: map[*state.Resource]bool{}}
	adoption.require(ws, "Table", table)
	ApplyOrphanDecisions(ws, adoption.Decisions)
	if got := ws.Record.Resources["Table"]; !physical.SameID(got, table) {
		t.Errorf("the state has %+v, want %+v", got, table)
	}
}

// If a misspelled --orphan were accepted, the rollback would delete the resource that the user wants to keep.
func TestARollbackCanOnlyOrphanResourcesOfItsJournal(t *testing.T) {
	journal := &state.Journal{Segments: []state.Segment{
		{Operations: []state.CompletedOperation{{LogicalID: "Table"}}},
		{FailedOperations: []state.FailedOperation{{LogicalID: "Queue"}}},
	}}
	for id, refused := range map[string]bool{"Table": false, "Queue": false, "Tables": true} {
		if diags := unknownOrphans(journal, []string{id}); diags.HasErrors() != refused {
			t.Errorf("--orphan %s: got %v, want an error = %t", id, diags, refused)
		}
	}
}
