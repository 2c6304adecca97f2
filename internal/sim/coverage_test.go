package sim

import (
	"slices"
	"strings"
	"testing"
)

// Without call sites, their targets would be met whatever the simulation reaches.
func TestTheCoverageFindsCallSitesInTheEngineAndTheState(t *testing.T) {
	coverage := NewCoverage()
	for seed := range uint64(3) {
		play(t, seed+1, Options{Coverage: coverage})
	}

	for _, want := range []string{
		" <- engine/run.", " <- engine/internal/scheduler.", " <- engine/internal/runstore.", " <- state.", "provider.Create <- engine/internal/executor.",
	} {
		if !slices.ContainsFunc(coverage.Sites(), func(s Site) bool { return strings.Contains(s.Name, want) }) {
			t.Errorf("no call site has %q in its name", want)
		}
	}
}
