package sim

import (
	"math/rand/v2"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// When state from release 0.2.0 moves to an account prefix, only the files that the stack created may be copied. The history files of the
// stack's earlier runs must count as created by the stack, even if no run has rewritten them before the move.
func TestTheEarlierRunsOfALegacyStackBelongToItsAccount(t *testing.T) {
	w := &world{objects: &memory.Objects{}, access: newAccessLog(), legacy: true, stacks: []*stack{{name: "S1", env: second}}}
	w.states = &state.Store{Objects: w.objects, Account: account}
	for rng := rand.New(rand.NewPCG(1, 1)); len(w.objects.Bodies("")) == 0; {
		w.addPastRuns(rng) // call addPastRuns repeatedly, because each call has only a one in eight chance of storing runs
	}
	for key := range w.objects.Bodies("") {
		if got := w.creator(key); got != second.account {
			t.Errorf("%s belongs to account %q, want %s", key, got, second.account)
		}
	}
}
