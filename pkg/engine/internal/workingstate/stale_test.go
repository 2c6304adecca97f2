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
		Stale:   map[string]state.Stale{"Grant": {Names: []string{"worker"}, RunID: "earlier"}},
	}
	ws.Rename("Grant", "Access")
	ws.Rename("Files", "Uploads")
	ws.storeStale("rename")
	if got, want := ws.StaleNames(nil), map[string][]string{"Access": {"worker"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the stale resources are %v, want %v", got, want)
	}
}
