package sim

import (
	"flag"
	"testing"
)

var allStories = flag.Bool("stories", false, "play all stories")

func TestStories(t *testing.T) {
	required := []string{
		notRolledBack, rolledBack, string(throughParameter), string(fromParent), string(fromNestedStack), string(byText), string(afterNewID),
	}
	if *allStories {
		playScenarios(t, stories, required...)
		return
	}
	if *seeds == 1 {
		t.Log(storyOf(*seed))
	}
	playScenarios(t, 40, required...)
}

// Each of these stories has shown a bug. The seed chooses the mode and the order of the calls.
func TestStoriesThatHaveShownBugs(t *testing.T) {
	for _, tt := range []struct {
		name  string
		seed  uint64
		story story
	}{
		{
			"a retained store is not released under running tasks", 11,
			story{shape{byReference, retainedConfig}, true, [3]storyMove{cancelledCrash, crashWithNewConfig, sameAgain}},
		},
		{
			"a rollback keeps track of each replacement that it retains", 2104,
			story{shape{byReference, retainedConfig}, true, [3]storyMove{crashWithNewConfig, failingFix, manualRollback}},
		},
		{
			"a retry does not leave the state on a reused store", 17,
			story{shape{fromParent, retainedConfig}, true, [3]storyMove{cancelledCrash, failingFix, sameAgain}},
		},
		{
			"the previous commit keeps what a nested service uses", 1311,
			story{shape{fromParent, renamedConfig}, true, [3]storyMove{cancelledCrash, failingFix, previousCommit}},
		},
		{
			"a rollback waits for a service that drops an import", 1607,
			story{shape{byImport, replacedConfig}, true, [3]storyMove{failingFix, previousCommit, sameAgain}},
		},
		{
			"a parent keeps what the old tasks of a nested service use", 1,
			story{shape{fromParent, switchedConfig}, false, [3]storyMove{crashWithNewConfig, sameAgain, previousCommit}},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if r := play(t, tt.seed, Options{scenario: tt.story.prepare}); r.Violation != "" {
				t.Errorf("%s: %s", r.Violation, r.Why)
			}
		})
	}
}

func TestEachSeedHasAnotherStory(t *testing.T) {
	distinct := map[story]bool{}
	for i := range stories {
		distinct[storyOf(uint64(i+1))] = true
	}

	if len(distinct) != stories {
		t.Errorf("%d seeds have only %d stories", stories, len(distinct))
	}
}
