package sim

import (
	"math/rand/v2"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A move may copy only the files that the legacy stack has created, and no run may have rewritten its history before the move.
func TestTheEarlierRunsOfALegacyStackBelongToItsAccount(t *testing.T) {
	w := &world{objects: &memory.Objects{}, access: newAccessLog(), legacy: true, stacks: []*stack{{name: "S1", env: second}}}
	w.states = &state.Store{Objects: w.objects, Account: account}
	for rng := rand.New(rand.NewPCG(1, 1)); len(w.objects.Bodies("")) == 0; {
		w.addPastRuns(rng) // it stores earlier runs in one history of eight
	}
	for key := range w.objects.Bodies("") {
		if got := w.creator(key); got != second.account {
			t.Errorf("%s belongs to account %q, want %s", key, got, second.account)
		}
	}
}
