package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/division"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// dividedWalk is a randomized test that repeatedly edits and deploys a set of resources that depend on each other. Its division field says
// which stack each resource belongs to.
type dividedWalk struct {
	*walkWorld
	graph    *division.Graph
	division division.Division
}

// forEachDivision runs one randomized test for each seed. Seeds come in pairs, such as 2 and 3. Both seeds of a pair use the same resources
// and the same edits, but distribute the resources over stacks differently.
func forEachDivision(t *testing.T, take func(*dividedWalk, *rand.Rand)) {
	for _, seed := range walkSeeds(t) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := &dividedWalk{walkWorld: newWalkWorld(t), graph: division.NewGraph(seed / 2), division: division.Divide(seed)}
			w.deployAll()
			take(w, rand.New(rand.NewPCG(seed, 0)))
		})
	}
}

func TestRandomWalksEndTheSameInEveryDivision(t *testing.T) {
	forEachDivision(t, func(w *dividedWalk, _ *rand.Rand) {
		for range 3 {
			w.graph.Edit()
			w.deployAll()
		}
	})
}

func TestRandomWalksDeleteNothingThatAnotherStackUses(t *testing.T) {
	forEachDivision(t, func(w *dividedWalk, rng *rand.Rand) {
		anyStack := func() string { return w.division.Stacks()[rng.IntN(len(w.division.Stacks()))] }
		for range 3 {
			w.graph.Edit()
			if rng.IntN(3) > 0 {
				w.command(anyStack(), "deploy", "--all", fmt.Sprint("--no-rollback=", rng.IntN(2) == 0))
			}
			switch one := state.OutermostStack(anyStack()); rng.IntN(5) {
			case 0:
				w.command("", "destroy", one, "--exclusively")
			case 1:
				w.change("rollback", one)
			default:
				w.command("", "deploy", one, "--exclusively")
			}
		}
		w.deployAll()
	})
}

// deployAll deploys all stacks. The deploy must succeed on the first attempt, and the deployed resources must match the graph exactly.
func (w *dividedWalk) deployAll() {
	if w.command("", "deploy", "--all") != command.ExitDone {
		w.broken("the app can't be deployed")
	}
	if difference := w.graph.Difference(w.topics()); difference != "" {
		w.broken("%s", difference)
	}
}

// command runs a command on the current version of the graph, and returns the exit code. The first argument optionally selects a stack
// that is made to fail.
func (w *dividedWalk) command(failing string, args ...string) int {
	app := w.division.Synthesize(w.graph, failing)
	for _, template := range app.Templates {
		w.must(os.WriteFile(filepath.Join(w.dir, division.FileName(template)), template, 0o600))
	}
	var stacks []testfiles.Stack
	for _, name := range slices.Sorted(maps.Keys(app.DependsOn)) {
		stacks = append(stacks, testfiles.Stack{ID: name, Template: division.FileName(app.Templates[name]), DependsOn: app.DependsOn[name]})
	}
	w.must(os.WriteFile(filepath.Join(w.dir, "manifest.json"), []byte(testfiles.Manifest(stacks...)), 0o600))
	return w.change(append(args, "--app", w.dir)...)
}

// change calls walkWorld.change, and then checks for dangling references.
func (w *dividedWalk) change(args ...string) int {
	code, _ := w.walkWorld.change(args...)
	if dangling := w.topics().Dangling(); dangling != "" {
		w.broken("%s", dangling)
	}
	return code
}

func (w *dividedWalk) topics() division.Live {
	live := division.Live{}
	for _, properties := range w.live {
		live[fmt.Sprint(properties["TopicName"])] = fmt.Sprint(properties["DisplayName"])
	}
	return live
}
