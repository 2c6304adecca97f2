package e2e

import (
	"encoding/base64"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

var (
	walkCount = flag.Int("walks", 0, "take this many random walks, from -walk-seed on")
	walkSeed  = flag.Uint64("walk-seed", 1, "the seed of the first random walk")
)

// regressionWalks lists the random seeds with which TestRandomWalks has found a bug. Whenever another seed exposes a bug, add it here.
var regressionWalks = []uint64{
	// This seed found a bug: a nested stack adopted a retained resource and was rolled back, and a later destroy left the nested stack's
	// state behind.
	1452,
	// The plan showed an update for a renamed resource whose name also had a changed export in it. The deploy then refused to replace it.
	1798600048,
}

// walkSeeds returns the random seeds for TestRandomWalks. The test's flags can choose them. By default they are a few fixed seeds, and the
// seeds that have exposed bugs before (regressionWalks).
func walkSeeds(t *testing.T) (seeds []uint64) {
	count := *walkCount
	if count == 0 {
		count = sample.Count(t, 10)
		// The other kinds of walk take different steps for these seeds, so a sample need not have them.
		if t.Name() == "TestRandomWalks" || sample.Fewer(t, 2) == 2 {
			seeds = slices.Clone(regressionWalks)
		}
	}
	for i := range uint64(count) {
		seeds = append(seeds, *walkSeed+i)
	}
	return seeds
}

// TestRandomWalks edits an app at random and runs commands on it with --local. A failure prints every step. Use `make walks` to run more
// seeds, or to repeat one seed.
//
// The walks have exports, two accounts and failing deletes. Every delete must be in the plan, every resource must have one owner, a correct
// app must deploy, and the printed advice must lead out of a deleted resource or a failed delete.
func TestRandomWalks(t *testing.T) {
	const steps = 16
	for _, seed := range walkSeeds(t) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := &walk{walkWorld: newWalkWorld(t), rng: rand.New(rand.NewPCG(seed, 0)), kept: map[*walkResource]map[string]string{}}
			for range 4 {
				w.add()
			}
			w.deploy()
			choices := w.steps()
			for range steps {
				choose(w, choices)()
			}
			if !slices.Contains(regressionWalks, seed) { // Those depend on how they end.
				w.getIntoTrouble()
			}
			w.end()
			if *walkCount == 1 {
				t.Log(strings.Join(w.log, "\n"))
			}
		})
	}
}

type walk struct {
	*walkWorld
	app walkApp
	rng *rand.Rand
	// kept holds the physical IDs that the next deploy must not change, by resource and account. A resource is listed if no edit since the
	// last successful deploy requires its replacement.
	kept map[*walkResource]map[string]string
}

func choose[T any](w *walk, from []T) T { return from[w.rng.IntN(len(from))] }

func (w *walk) chance(percent int) bool { return w.rng.IntN(100) < percent }

// steps returns the steps to choose from. The number of times that a step appears is its weight.
func (w *walk) steps() (all []func()) {
	for _, s := range []struct {
		weight int
		step   func()
	}{
		{5, w.add}, {3, w.edit("change", w.update)}, {5, w.edit("replace", w.replace)}, {2, w.edit("remove", w.remove)},
		{1, w.edit("change the policies of", w.switchPolicy)}, {3, w.edit("rename", w.rename)}, {2, w.edit("release", w.release)},
		{1, w.rotate}, {3, w.deploy}, {5, w.deployAndFail}, {4, w.deployWithFailingDeletes}, {6, w.rollback}, {1, w.deploySavedPlan}, {1, w.destroyOneAccount},
	} {
		all = append(all, slices.Repeat([]func(){s.step}, s.weight)...)
	}
	return all
}

// edit returns a step that edits a random resource.
func (w *walk) edit(verb string, do func(*walkResource)) func() {
	return func() {
		if len(w.app.resources) > 0 {
			r := choose(w, w.app.resources)
			w.log = append(w.log, fmt.Sprintf("%s %s/%s", verb, r.stack, r.id))
			do(r)
		}
	}
}

func (w *walk) add() {
	n := w.app.next()
	r := &walkResource{walkKind: choose(w, walkKinds), id: fmt.Sprint("R", n), stack: choose(w, walkStacks), version: n, retain: w.chance(25)}
	if w.chance(40) {
		r.customName = fmt.Sprint("name", n)
	}
	switch {
	case r.walkKind == walkParameter && len(w.app.resources) > 0 && w.chance(75):
		r.source = choose(w, w.app.resources)
		if r.stack = r.source.stack; r.stack == "A" && w.chance(75) {
			r.stack = "B"
		}
	case r.walkKind == walkParameter || r.walkKind == walkTopic:
		r.secret = w.chance(30)
	}
	w.app.resources = append(w.app.resources, r)
	w.log = append(w.log, fmt.Sprintf("add %+v", *r))
}

func (w *walk) update(r *walkResource) { r.version = w.app.next() }

func (w *walk) replace(r *walkResource) {
	delete(w.kept, r)
	if r.customName == "" && (r.walkKind == walkQueue || r.walkKind == walkTable) {
		r.otherShape = !r.otherShape
	} else {
		r.customName = fmt.Sprint("name", w.app.next())
	}
}

func (w *walk) remove(r *walkResource) {
	w.app.resources = slices.DeleteFunc(w.app.resources, func(other *walkResource) bool { return other == r })
}

func (w *walk) switchPolicy(r *walkResource) { r.retain = !r.retain }

func (w *walk) rotate() {
	w.app.password++
	w.log = append(w.log, "change the secret")
}

// rename changes a resource's logical ID or stack. The walk usually runs the refactor command afterwards. If it does not, the next deploy
// replaces the resource.
func (w *walk) rename(r *walkResource) {
	was := *r
	r.id, r.stack = fmt.Sprint("R", w.app.next()), choose(w, walkStacks)
	w.log = append(w.log, fmt.Sprintf("\tto %s/%s", r.stack, r.id))
	moved := w.chance(75)
	for _, account := range walkAccounts {
		if id := w.current[walkPlace{account, was.stack, was.id}]; id != "" && moved {
			w.run(w.withApp("", "refactor", "--account", account, "--yes", "--only-mapped", "--move", was.stack+"."+was.id+"="+r.stack+"."+r.id)...)
			moved = w.current[walkPlace{account, r.stack, r.id}] == id
		}
	}
	if !moved {
		// The resource was not moved, so the next deploy creates a new one. If it has a custom name, change that too, or the new resource
		// would conflict with the old one.
		w.replace(r)
	}
}

// release removes a resource from the state in one account, and then either imports it again or leaves it unmanaged.
func (w *walk) release(r *walkResource) {
	account := choose(w, walkAccounts)
	at := walkPlace{account, r.stack, r.id}
	physical := walkPlace{account: account, id: w.current[at]}
	if physical.id == "" {
		return
	}
	wasReleased := w.released[physical]
	w.released[physical] = true
	root, path := state.OutermostStack(r.stack), r.id
	if r.stack == walkNested {
		path = "N/" + r.id
	}
	if w.chance(50) {
		w.run(w.withApp("", "orphan", root+account, path, "--yes")...)
	} else {
		w.run("state", "rm", r.stack, r.id, "--account", account, "--yes")
	}
	if w.current[at] == "" && w.chance(60) {
		w.run(w.withApp("", "import", root+account, "--resource", path+"="+physical.id, "--yes")...)
	}
	if w.current[at] != "" {
		w.released[physical] = wasReleased
		return
	}
	w.deletable[physical] = false
	w.replace(r)
}

// withApp writes the app, and adds the flags that select the app to a command's arguments.
func (w *walk) withApp(failing string, args ...string) []string {
	w.must(w.app.write(w.dir, failing))
	if args = append(args, "--app", w.dir); args[0] == "destroy" {
		return args
	}
	for _, r := range w.app.resources {
		for _, account := range walkAccounts {
			for _, id := range w.held[walkPlace{account, r.stack, r.id}] {
				at := walkPlace{account: account, id: id}
				// Record the template's retention policy before the command runs. If the command replaces the resource, it applies that
				// policy to the old resource, even though the state does not have the policy yet.
				w.released[at], w.deletable[at] = w.released[at] || r.retain, w.deletable[at] || !r.retain
			}
		}
	}
	return append(args, "--parameters-file", filepath.Join(w.dir, "password.json"))
}

// deploying returns the command-line arguments for deploying either all stacks or the stacks of one account.
func (w *walk) deploying(failing string, whole bool) []string {
	args := w.withApp(failing, "deploy", "--all", "--force-stateful-recreation")
	if !whole && w.chance(50) {
		args = append(args, "--account", choose(w, walkAccounts))
	}
	return args
}

// deploy deploys all stacks, and must succeed regardless of the earlier steps. The only tolerated failure is a conflict with the custom
// name of a retained resource.
func (w *walk) deploy() {
	for {
		code, printed := w.change(w.deploying("", true)...)
		if code == command.ExitDone {
			w.checkDeployed()
			return
		}
		taken := slices.IndexFunc(w.app.resources, func(r *walkResource) bool {
			return r.customName != "" && regexp.MustCompile(`\b`+r.customName+`'? already exists`).MatchString(printed) &&
				slices.ContainsFunc(walkAccounts, func(account string) bool { return w.nameIsRetained(account, r) })
		})
		if taken < 0 {
			w.broken("the app can't be deployed")
		}
		w.replace(w.app.resources[taken])
	}
}

// nameIsRetained reports whether r's custom name is in use by another resource that no longer belongs to a stack.
func (w *walk) nameIsRetained(account string, r *walkResource) bool {
	for at, properties := range w.live {
		if at.account == account && w.released[at] && properties[r.name] == r.customName && w.current[walkPlace{account, r.stack, r.id}] != at.id {
			return true
		}
	}
	return false
}

// checkDeployed compares the sandbox with the app after a successful deploy of everything.
func (w *walk) checkDeployed() {
	if code, _, _ := w.run(w.withApp("", "diff", "--all", "--fail")...); code != command.ExitDone {
		w.broken("a successful deploy has left differences")
	}
	for _, r := range w.app.resources {
		before := w.kept[r]
		w.kept[r] = map[string]string{}
		for _, account := range walkAccounts {
			id, want := w.current[walkPlace{account, r.stack, r.id}], fmt.Sprint(r.literal())
			if source := w.app.reads(r); source != nil {
				want = base64.StdEncoding.EncodeToString([]byte(w.current[walkPlace{account, source.stack, source.id}]))
			} else if r.secret {
				want = fmt.Sprint(walkSecret, w.app.password)
			}
			if got := fmt.Sprint(w.live[walkPlace{account: account, id: id}][r.value]); got != want {
				w.broken("%s/%s in account %s has the value %s, want %s", r.stack, r.id, account, got, want)
			}
			w.kept[r][account] = id
			if before[account] != "" && before[account] != id {
				w.broken("%s/%s in account %s was %s and is %s, although no edit replaces it", r.stack, r.id, account, before[account], id)
			}
		}
	}
}

func (w *walk) deployAndFail() {
	args := w.deploying(choose(w, walkStacks), false)
	if w.chance(55) {
		args = append(args, "--no-rollback")
	}
	if code, _ := w.change(args...); code == command.ExitDone {
		w.broken("a deploy with a failing resource has succeeded")
	}
}

func (w *walk) deployWithFailingDeletes() {
	w.log = append(w.log, "every delete fails during the next command")
	w.protected = true
	failing := ""
	if w.chance(30) {
		failing = choose(w, walkStacks)
	}
	w.change(w.deploying(failing, false)...)
	w.protected = false
}

// rollback rolls back a stack whose last deploy has failed, if there is one.
func (w *walk) rollback() {
	failed, err := stackstate.New(w.plane.States(), nil).ListJournals(w.Context())
	w.must(err)
	if len(failed) == 0 {
		return
	}
	at := choose(w, failed)
	args := []string{"rollback", state.OutermostStack(at.Name), "--account", at.Account}
	if w.chance(30) {
		args = append(args, "--revert-failed")
	}
	w.change(args...)
}

func (w *walk) deploySavedPlan() {
	file := filepath.Join(w.dir, "plan.json")
	if code, _, _ := w.run(w.withApp("", "plan", "--all", "--force-stateful-recreation", "--out", file)...); code != command.ExitDone {
		return
	}
	if code, _, _ := w.run(w.withApp("", "deploy", "--plan", file)...); code == command.ExitDone {
		w.checkDeployed()
	}
}

// destroyOneAccount destroys the stacks of a random account. That must empty the account's state, and leave the other account's state
// unchanged.
func (w *walk) destroyOneAccount() { w.destroy(choose(w, walkAccounts)) }

func (w *walk) destroy(account string) {
	before := w.current
	w.change(w.withApp("", "destroy", "--all", "--delete-retained=false", "--account", account)...)
	for at, id := range before {
		if gone := w.current[at] == ""; gone != (at.account == account) || !gone && w.current[at] != id {
			w.broken("after the destroy of account %s, %+v is %q", account, at, w.current[at])
		}
	}
	for _, ids := range w.kept {
		delete(ids, account)
	}
}

// end destroys all stacks. Only the resources in w.released may remain.
func (w *walk) end() {
	if w.chance(70) {
		w.deploy()
	}
	for _, account := range walkAccounts {
		w.destroy(account)
	}
	for at := range w.live {
		if !w.released[at] {
			w.broken("%s is left in account %s", at.id, at.account)
		}
	}
	w.checkNoSecretIsStored()
}
