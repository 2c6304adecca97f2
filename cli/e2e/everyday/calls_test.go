//go:build emulators

package everyday

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/examples/gen"
)

// TestTheCallsOfADestroy counts the requests of the destroy that `make bench-peer CASE=stack` measures. It runs in virtual time.
func TestTheCallsOfADestroy(t *testing.T) {
	published := must(gen.Published(t.TempDir()))
	app := published[slices.IndexFunc(published, func(s gen.Spec) bool { return s.Name == "wide" })].Dir
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	a.fromAfar("deploy", "--all", "--yes", "--direct", "--app", app)
	a.callsFromAfar.Store(0)
	took, _ := a.fromAfar("destroy", "--all", "--yes", "--direct", "--app", app)
	calls := float64(a.callsFromAfar.Load())
	t.Logf("%g calls in %s", calls, took)
	if most := 1.1 * recordedFigure(t, "destroy, 100 ms away: calls"); calls > most {
		t.Errorf("the destroy has made %g calls, want at most %.0f; they are in %s", calls, most, a.log.Name())
	}
}
