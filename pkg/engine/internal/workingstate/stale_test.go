package workingstate

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestARenamedResourceStaysStale(t *testing.T) {
	ws := &State{
		Record:  &state.Record{Resources: map[string]*state.Resource{"Grant": {}, "Files": {}}},
		Sidecar: &state.Sidecar{},
		Stale:   map[string]Stale{"Grant": {Names: []string{"worker"}, RunID: "earlier"}},
	}
	ws.Rename("Grant", "Access")
	ws.Rename("Files", "Uploads")
	if err := ws.storeStale("rename"); err != nil {
		t.Fatal(err)
	}
	if got, want := ws.StaleNames(nil), map[string][]string{"Access": {"worker"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the stale resources are %v, want %v", got, want)
	}
}
