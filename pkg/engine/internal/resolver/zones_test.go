package resolver

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAStackOfAnEarlierReleaseKeepsItsZonesDuringAnOutage(t *testing.T) {
	for omitted, want := range map[string]string{`{}`: "eu-west-1a eu-west-1b eu-west-1c", `{"eu-west-1":["eu-west-1b"]}`: "eu-west-1a eu-west-1c"} {
		ws := &workingstate.State{}
		ws.Persisted = &state.Record{Resources: map[string]*state.Resource{"Subnet": {Properties: map[string]any{"AvailabilityZone": "eu-west-1a"}}}}
		ws.Generation = &state.Generation{Extensions: state.GenerationExtensions{OmittedZones: state.Field[map[string][]string](omitted)}}
		choice, chosen := zonesOf(ws, "eu-west-1", []string{"eu-west-1b", "eu-west-1c"})
		if got := strings.Join(choice.zones, " "); !chosen || got != want {
			t.Errorf("with the omitted zones %s: got %q, want %q", omitted, got, want)
		}
	}
}
