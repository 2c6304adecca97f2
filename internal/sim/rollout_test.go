package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

func TestRollouts(t *testing.T) {
	playScenarios(t, 30, "rollout ends with rollout_succeeded", "receiver away for an hour", "report delivered twice")
}

func TestRolloutsAreDeterministic(t *testing.T) { playTwice(t) }

func TestRaces(t *testing.T) {
	playScenarios(t, 80,
		"the older rollout succeeds", "the newer rollout succeeds", "stale: a newer rollout that has changed nothing",
		"stale: the newer rollout", "stale: after this rollout began", "stale: after the plan", "a run waits for that of an older rollout",
		"a step waits for the stage of an older rollout", "the older rollout fails: superseded",
		"a failed stage is reverted", "a retry fails: stale", "a retry with --allow-stale overwrites newer work",
	)
}

func TestRacesAreDeterministic(t *testing.T) { playTwice(t) }

// playScenarios runs n simulations, unless the -seeds flag sets another number. required names the situations that the test must cover. If
// at least n simulations run, the test fails unless each of those situations has occurred.
func playScenarios(t *testing.T, n int, required ...string) {
	if *seeds == 0 && !*allStories {
		sample.Slow(t)
	}
	if *verbose {
		fmt.Print(play(t, *seed, Options{Faults: *maxFaults}).History())
	}
	report, _ := playAll(t, cmp.Or(*seed, 1), cmp.Or(*seeds, sample.Count(t, n)))
	for _, scenario := range required {
		if report.Seeds >= n && report.Scenarios[scenario] == 0 {
			t.Errorf("no history has come to this: %s", scenario)
		}
	}
	if *seeds > 0 {
		for _, scenario := range slices.Sorted(maps.Keys(report.Scenarios)) {
			fmt.Printf("%6d of %d  %s\n", report.Scenarios[scenario], report.Seeds, scenario)
		}
	}
}

func playTwice(t *testing.T) {
	for seed := uint64(1); seed <= uint64(sample.Count(t, 3)); seed++ {
		if one, two := play(t, seed, Options{}).History(), play(t, seed, Options{}).History(); one != two {
			t.Fatalf("seed %d is played in two ways: %s", seed, difference(one, two))
		}
	}
}
