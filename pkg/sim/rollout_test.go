package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
)

func TestRollouts(t *testing.T) {
	report, _ := playAll(t, cmp.Or(*seed, 1), cmp.Or(*seeds, 30))
	for _, scenario := range []string{"rollout ends with rollout_succeeded", "receiver away for an hour", "report delivered twice"} {
		if report.Seeds >= 30 && report.Scenarios[scenario] == 0 {
			t.Errorf("no history has come to this: %s", scenario)
		}
	}
	if *seeds > 0 {
		for _, scenario := range slices.Sorted(maps.Keys(report.Scenarios)) {
			fmt.Printf("%6d of %d  %s\n", report.Scenarios[scenario], report.Seeds, scenario)
		}
	}
}

func TestRolloutsOfOneSeedAreOneHistory(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		if one, two := play(t, seed, Options{}).History(), play(t, seed, Options{}).History(); one != two {
			t.Fatalf("seed %d is played in two ways: %s", seed, difference(one, two))
		}
	}
}
