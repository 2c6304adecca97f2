package workingstate

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestStatesAreComparedWithoutTheirHighestGeneration(t *testing.T) {
	r := &state.Resource{NameGenerationHigh: 3}
	if withoutHigh(nil) != nil || withoutHigh(r).NameGenerationHigh != 0 || r.NameGenerationHigh != 3 {
		t.Fail()
	}
}

func TestOnlyResourcesThatLeftTheStateAreNotedAsRetained(t *testing.T) {
	kept := &state.Resource{DeletionPolicy: "Retain"}
	l := &State{
		Persisted: &state.Record{Resources: map[string]*state.Resource{"Stays": kept, "Left": kept, "Deleted": {}}},
		Record:    &state.Record{Resources: map[string]*state.Resource{"Stays": kept}}, Sidecar: &state.Sidecar{},
	}
	l.keepGenerations()
	if !slices.Equal(l.Sidecar.Retained, []string{"Left"}) {
		t.Errorf("the sidecar lists %v as retained, want only Left", l.Sidecar.Retained)
	}
}
