package workingstate

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestConsentEndsWhenAnotherToolWritesTheState(t *testing.T) {
	ws := &State{Sidecar: &state.Sidecar{Next: state.Generation{StateDigest: "of an earlier state"}}}
	ws.Sidecar.Extensions.ConsentedDeletes.Set([]state.ConsentedDelete{{LogicalID: "Jobs", PhysicalID: "jobs"}})

	ws.Inherit("111122223333")

	if got := ws.ConsentedDeletes(); len(got) > 0 {
		t.Errorf("the consent to %v has stayed", got)
	}
}
