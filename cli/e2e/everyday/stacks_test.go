//go:build emulators

package everyday

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/examples/gen"
)

// TestSmallStacksSideBySide deploys, edits and destroys an app of 13 stacks through the slow account, in virtual time. The account's rate
// limits must not make the default slower than four stacks at once.
func TestSmallStacksSideBySide(t *testing.T) {
	first := must(gen.Services(t.TempDir(), 12, gen.OwnStacks, gen.NoEdit))
	edited := must(gen.Services(t.TempDir(), 12, gen.OwnStacks, gen.AllFunctions))
	commands := []struct{ name, verb, app string }{
		{"first deploy", "deploy", first.Dir}, {"edit of all functions", "deploy", edited.Dir}, {"destroy", "destroy", edited.Dir},
	}
	emulator := newEmulators(t).url(t, "ministack")
	measure := func(name string, flags ...string) (times []time.Duration) {
		t.Run(name, func(t *testing.T) {
			a := newAccount(t, emulator)
			for _, c := range commands {
				throttled := a.slow.Throttled()
				took, _ := a.fromAfar(append([]string{c.verb, "--all", "--yes", "--direct", "--app", c.app}, flags...)...)
				t.Logf("%s: %.1f s, %d throttled requests", c.name, took.Seconds(), a.slow.Throttled()-throttled)
				times = append(times, took)
			}
		})
		return times
	}
	four := measure("four at once", "--stack-concurrency", "4")
	bySize := measure("default")
	for i := range min(len(four), len(bySize)) {
		if bySize[i] > four[i] {
			t.Errorf("the %s takes %v, and %v with four stacks at once", commands[i].name, bySize[i], four[i])
		}
	}
}
