package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

// regressionDataWalks lists the seeds with which TestRandomWalksLoseNoData has found a bug. A seed takes other steps once the generator
// changes, so each bug also needs a test of its own.
var regressionDataWalks = []uint64{
	22,   // A renamed stack gave the app empty stores, and the level "stateful" did not stop.
	59,   // A rollback emptied a bucket for which the deploy had turned on autoDeleteObjects.
	76,   // A deploy of one stack deleted a queue that another stack used through a weak reference.
	80,   // A bucket was emptied when it kept its logical ID, and its custom resource did not.
	1107, // After a refactor and a deploy of its stack alone, a bucket was deleted although another stack still used it.
	5068, // A database was renamed after its output was dropped, and was then deleted although another stack still used it.
	6177, // A queue was imported into another stack, whose plan did not name the queue's readers.
}

// dataWalkSeeds returns the seeds that the flags choose, or else count new ones after those that have found bugs.
func dataWalkSeeds(count int, regressions []uint64) (seeds []uint64) {
	if *walkCount == 0 {
		seeds = slices.Clone(regressions)
	}
	for i := range uint64(cmp.Or(*walkCount, count)) {
		seeds = append(seeds, *walkSeed+i)
	}
	return seeds
}

// TestRandomWalksLoseNoData takes the recorded variants of examples/shop through random commits, commands and failures. After each command,
// the judge checks three laws. Unless the plan has named the store, and the level "stateful" has stopped where the command has levels:
//
//   - no store loses its contents;
//   - no reader comes to use another store.
//
// Stores that a failed deploy has created are exempt. And no stack is left using a deleted resource, unless the plan has named that stack.
// A rollout gets its level from `diff --fail-on stateful`, and a revert must wait for an approval that names the resource as a risk.
//
// A walk has five commits. Each renames, moves, replaces or removes a stateful resource, renames a stack, or changes the code. The walks
// have no previews and no killed processes. They leave out migrate, export and state restore, which don't work with --local.
//
// `make record-shop` synthesizes each variant with up to two edits, with strong and with weak references, into testdata/shop.json.gz.
func TestRandomWalksLoseNoData(t *testing.T) {
	const stories = 5
	count := sample.Count(t, 5) - 1 // The other one is a walk with moves.
	takeDataWalks(t, dataWalkSeeds(count, sample.Of(t, regressionDataWalks)), func(w *dataWalk, recording *shopRecording) {
		w.begin(recording)
		for range stories {
			w.story()
		}
	})
}

// takeDataWalks takes a walk for each seed, and reports its violations.
func takeDataWalks(t *testing.T, seeds []uint64, walk func(*dataWalk, *shopRecording)) {
	only := strings.TrimPrefix(t.Name(), "TestRandomWalks") + "$$"
	recording, err := recordedShop()
	if err != nil {
		t.Fatal(err)
	}
	tally := &dataTally{counts: map[string]int{}}
	t.Cleanup(func() {
		for _, what := range slices.Sorted(maps.Keys(tally.counts)) {
			t.Logf("%5d  %s", tally.counts[what], what)
		}
	})
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			log := &dataLog{T: t, dir: t.TempDir(), tally: tally}
			defer func() {
				if t.Failed() || *walkCount == 1 {
					t.Logf("%s\n\nTo repeat this walk: make walks WALKS=1 SEED=%d ONLY='%s'", strings.Join(log.lines, "\n"), seed, only)
				}
			}()
			w := &dataWalk{dataWorld: newDataWorld(log, "local", seed+1), rng: rand.New(rand.NewPCG(seed, 3))}
			walk(w, recording)
			for _, kind := range log.violations {
				t.Error(kind)
			}
		})
	}
}

// The walks pass with a judge that sees nothing, so this test hides the plans of commands from the judge.
func TestTheJudgeOfDataNoticesWhatWasNotShown(t *testing.T) {
	t.Parallel()
	recording, err := recordedShop()
	if err != nil {
		t.Fatal(err)
	}
	w := &dataWalk{dataWorld: newDataWorld(&dataLog{T: t, dir: t.TempDir(), tally: &dataTally{counts: map[string]int{}}}, "local", 1)}
	app := func(name string) *shopVariant {
		return recording.Assemblies[slices.IndexFunc(recording.Assemblies, func(v *shopVariant) bool { return v.String() == name })]
	}
	for _, c := range []struct{ args, want []string }{
		{w.withApp(app("weak"), "", "deploy", "--all"), nil},
		{w.withApp(app("weak+table.rekeyed"), "", "deploy", "--all"), []string{"a reader has moved to another table in deploy"}},
		{
			[]string{"destroy", "Events", "--from-state", "--exclusively"},
			[]string{"a queue has lost its contents in destroy", "a stack uses a deleted resource after destroy"},
		},
	} {
		w.violations = nil
		s := w.execute(true, c.args...)
		w.judge.check(c.args[0], shownPlan{}, true)
		if s.code != command.ExitDone || !slices.Equal(w.violations, c.want) {
			t.Fatalf("got the violations %q, want %q:\n%s", w.violations, c.want, strings.Join(w.lines, "\n"))
		}
	}
}

// dataWalk is a team that works on the shop.
type dataWalk struct {
	// dataWorld is the environment that the commands work in.
	*dataWorld
	rng *rand.Rand
	// commits has the versions of the app, oldest first. The developer works with the last one.
	commits []*shopVariant
	// group has the flags that put the stacks into a group, if the team uses one.
	group []string
	// rollouts is true if the team also deploys with rollouts.
	rollouts bool
	// backup is the file that `state pull` has saved for the stack backedUp.
	backup, backedUp string
}

// dataStep is something that may happen next, and how often it does.
type dataStep struct {
	weight int
	take   func()
}

func oneOf[T any](w *dataWalk, from []T) T { return from[w.rng.IntN(len(from))] }

func (w *dataWalk) chance(percent int) bool { return w.rng.IntN(100) < percent }

func (w *dataWalk) takeOne(steps ...dataStep) {
	var all []func()
	for _, s := range steps {
		all = append(all, slices.Repeat([]func(){s.take}, s.weight)...)
	}
	oneOf(w, all)()
}

func (w *dataWalk) head() *shopVariant { return w.commits[len(w.commits)-1] }

// begin deploys a first commit, which has at most one edit. Two of three apps have weak references.
func (w *dataWalk) begin(recording *shopRecording) {
	references := oneOf(w, []string{"strong", "weak", "weak"})
	plain := slices.IndexFunc(recording.Assemblies, func(v *shopVariant) bool { return v.References == references && len(v.Edits) == 0 })
	first := recording.Assemblies[plain]
	// Many apps begin with the CDK's default for a bucket, and turn on autoDeleteObjects later.
	buckets := first.neighbours()["bucket"]
	retained := buckets[slices.IndexFunc(buckets, func(v *shopVariant) bool { return v.Edits["bucket"] == "retained" })]
	w.commits = []*shopVariant{oneOf(w, []*shopVariant{first, retained, w.edited(first), w.edited(first)})}
	deploy := w.deploy
	switch w.rng.IntN(4) {
	case 0:
		w.group = []string{"--group", "shop"}
	case 1:
		w.rollouts = true
		deploy = w.rollOut
	}
	if !deploy(w.head(), "", true) {
		w.Fatal("the first commit can't be deployed")
	}
}

// edited returns a variant with one more edit, with another edit of the same thing, or without one of its edits.
func (w *dataWalk) edited(v *shopVariant) *shopVariant {
	neighbours := v.neighbours()
	things := []string{"bucket", "bucket", "bucket", "bucket", "code", "database", "queue", "queue", "stack", "table", "table", "table"}
	return oneOf(w, neighbours[oneOf(w, slices.DeleteFunc(things, func(thing string) bool { return neighbours[thing] == nil }))])
}

// story takes a commit to the environment. The developer may prepare the state for it, other things may happen in between, and the deploy
// may fail or leave stacks out.
func (w *dataWalk) story() {
	nothing := func() {}
	w.commits = append(w.commits, w.edited(w.head()))
	w.note("\ncommit %s", w.head())
	w.takeOne(dataStep{8, nothing}, dataStep{4, w.refactor}, dataStep{4, w.moveStores}, dataStep{2, w.release})
	w.takeOne(dataStep{12, nothing}, dataStep{5, w.pipeline}, dataStep{1, w.backUpState}, dataStep{1, w.destroy})
	w.takeOne(dataStep{5, w.deliver}, dataStep{7, w.deliverAndFail}, dataStep{5, w.deployOneStack}, dataStep{1, w.deploySavedPlan})
	for range 2 {
		w.takeOne(
			dataStep{10, nothing}, dataStep{6, w.rollBackOrRevert}, dataStep{3, w.deployOneStack}, dataStep{2, w.pipeline}, dataStep{3, w.recreate},
			dataStep{1, w.destroy}, dataStep{1, w.restoreState}, dataStep{1, w.tidyUp},
		)
	}
	if w.chance(50) {
		w.deliver()
	}
}
