//go:build !localonly

package planewalk

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var (
	seedCount = flag.Int("seeds", 0, "take this many walks, from -seed on")
	firstSeed = flag.Uint64("seed", 1, "the seed of the first walk")
)

const (
	steps = 20
	// usualSeeds is the number of walks in a plain test.
	usualSeeds = 12
)

// regressionSeeds have found a bug or a planted fault. They play other steps once the walk's choices change.
var regressionSeeds = []uint64{
	19,     // It deploys to a held stack without consent, which few walks do.
	5102,   // A refused retry advised --allow-stale, although its bake would have tested a hotfix.
	5110,   // Two rows had a stack of one name, and neither said where it is.
	5161,   // A deploy that was cancelled before its first operation marked the stack as incomplete.
	180208, // `rollout revert --to` refused the ID of a plain deploy.
	7299,   // A stale rollout advised a retry while its revert was still open.

	17600131, // An unchanged stack was called after the earlier version to which the others returned.
}

func TestMain(m *testing.M) {
	_ = os.Setenv("PATH", "") // Each command would otherwise start Git.
	clitest.RunTests(m)
}

// TestTheViewsSayWhatRuns prints the steps of each walk that fails, and with -seeds 1 those of any walk.
func TestTheViewsSayWhatRuns(t *testing.T) {
	count := *seedCount
	var seeds []uint64
	if count == 0 {
		count = sample.Count(t, usualSeeds)
		seeds = slices.Clone(regressionSeeds)
	}
	for i := range uint64(count) {
		seeds = append(seeds, *firstSeed+i)
	}

	var mu sync.Mutex
	seen := map[string]int{}
	t.Cleanup(func() { checkCoverage(t, seen, count) })

	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWalk(t, seed)
				w.play()

				mu.Lock()
				defer mu.Unlock()
				for event, n := range w.seen {
					seen[event] += n
				}
			})
		})
	}
}

// checkCoverage fails if enough walks have never met a case, because the walk may then have stopped understanding a view.
func checkCoverage(t *testing.T, seen map[string]int, walks int) {
	for _, event := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%6d  %s", seen[event], event)
	}
	if walks < usualSeeds {
		return
	}

	for _, event := range []string{
		deploySucceeded, deployUnchanged, revertSucceeded, versionRestored, cleanedUp, rolledBack, notRolledBack, uploadRollsOut,
		"page of a run: approve", "page of a rollout: approve", "board: runs approve", "terminal: rollout retry",
	} {
		if seen[event] == 0 {
			t.Errorf("no walk has met the case %q", event)
		}
	}
}

type walk struct {
	*controlPlane
	cloud    *cloud
	app      app
	rng      *rand.Rand
	dir      string
	browsers map[person]*browser

	needsApproval bool
	freezes       []string
	newest        *version
	// commits has the versions of the app by their commits, and versions has them by the IDs of their rollouts.
	commits, versions map[string]*version

	// advice has the commands on the board that was judged last.
	advice []string
	// deployed has the commit of each stack whose last change was a successful deploy. It reflects the first runsRead runs that have ended.
	deployed    map[addrs.StackRef]string
	runsRead    int
	brokenRules map[rule]bool
	// held has the stacks that a person's revert has changed, until a deploy of the app succeeds there.
	held map[addrs.StackRef]bool
	// seen counts the cases that the walk has met.
	seen map[string]int
	log  []string
}

func newWalk(t *testing.T, seed uint64) *walk {
	time.Sleep(time.Until(time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC)))
	w := &walk{
		cloud: newCloud(), rng: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), browsers: map[person]*browser{},
		commits: map[string]*version{}, versions: map[string]*version{},
		deployed: map[addrs.StackRef]string{}, held: map[addrs.StackRef]bool{}, brokenRules: map[rule]bool{}, seen: map[string]int{},
	}
	w.controlPlane = newControlPlane(t, w.cloud)
	t.Cleanup(func() {
		if t.Failed() || *seedCount == 1 {
			t.Log("\n" + strings.Join(w.log, "\n"))
		}
	})

	w.app.hasStages = w.chance(50)
	w.needsApproval = w.chance(60)
	w.note("the app has Stages: %t; production's rule has an approval: %t", w.app.hasStages, w.needsApproval)
	testfiles.Write(t, w.dir, "environments.json", environmentsFile())
	return w
}

func (w *walk) play() {
	// Most teams begin with a version that runs everywhere, so that a revert has somewhere to go.
	if w.chance(70) {
		w.putPolicy(false, nil)
		w.rollOut(w.commit(), flow{})
		w.settle()
	}
	w.putPolicy(w.needsApproval, nil)

	for range steps {
		w.step()
		w.settle()
	}
	w.finish()
}

// step chooses a step by its weight, which depends on what is going on.
func (w *walk) step() {
	var choices []func()
	add := func(weight int, step func()) { choices = append(choices, slices.Repeat([]func(){step}, weight)...) }

	add(6, w.merge)
	add(4, w.deploy)
	add(2, w.uploadStacks)
	add(1, w.freeze)
	add(1, w.wait)
	if len(w.commits) > 1 {
		add(6, w.revertStacks)
	}
	if len(w.freezes) > 0 {
		add(4, w.thaw)
	}
	if len(w.versions) > 1 {
		add(4, w.revert)
	}
	if len(w.deployed) > 0 {
		add(1, w.destroy)
	}
	if len(w.unsettled()) > 0 {
		add(3, w.heal)
		add(3, w.rollBack)
	}
	if working := w.working(); len(working) > 0 {
		add(4, func() { w.stop(choose(w, working)) })
	}

	rollouts := w.rollouts()
	open := w.open(rollouts)
	if len(open) > 0 {
		add(2+3*len(w.unsettled()), func() { w.cancel(choose(w, open).ID) })
	}
	if asking := slices.DeleteFunc(slices.Clone(open), func(l listed) bool { return !l.asks() }); len(asking) > 0 {
		add(2, w.freeze)
		add(14, func() { w.takeOne(w.pageOffers(choose(w, asking).ID)) })
		add(4, func() { w.takeOne(w.terminalOffers(choose(w, open).ID)) })
	}
	if len(w.advice) > 0 {
		add(12, func() { w.takeOne(w.boardOffers()) })
	}
	if failed := slices.DeleteFunc(rollouts, func(l listed) bool { return l.Failure == nil }); len(failed) > 0 {
		add(3, func() { w.takeOne(w.terminalOffers(failed[len(failed)-1].ID)) })
		add(2, func() { w.takeOne(w.terminalOffers(choose(w, failed).ID)) })
	}

	choose(w, choices)()
}

// unsettled returns the stacks that have resources, and that a run works on or has left without a success.
func (w *walk) unsettled() (list []addrs.StackRef) {
	for _, e := range environments {
		for _, stack := range stacks {
			ref := w.app.stack(e, stack)
			_, succeeded := w.deployed[ref]
			if len(w.cloud.valuesIn(e, stack)) > 0 && (!succeeded || w.isBusy(ref)) {
				list = append(list, ref)
			}
		}
	}
	return list
}

// working returns the executions that work on a stack.
func (w *walk) working() (executions []string) {
	for _, stack := range w.unsettled() {
		for _, h := range w.openRuns(stack) {
			if h.Status == runlog.StatusOpen && h.Waiting == nil {
				executions = append(executions, h.Execution)
			}
		}
	}
	return executions
}

// finish ends everything that is open, and deploys a new version. The board must then have no mark left.
func (w *walk) finish() {
	w.needsApproval = false
	w.thaw()
	w.heal()
	w.pause()
	w.sweep() // The recovery of a dead deployment can take two sweeps.
	for open := w.open(w.rollouts()); len(open) > 0; open = w.open(w.rollouts()) {
		w.cancel(open[0].ID)
		w.settle()
		if slices.ContainsFunc(w.open(w.rollouts()), func(l listed) bool { return l.ID == open[0].ID }) {
			w.broken(isAccepted, "%s goes on after its cancellation", open[0].ID)
			return
		}
	}

	v := w.commit()
	for _, e := range environments {
		w.change(v, e, slices.Concat([]string{"deploy"}, w.selectors(e, stacks), w.consentIn(e))...)
	}
	w.settle()
	for _, e := range environments {
		for _, stack := range stacks {
			if w.deployed[w.app.stack(e, stack)] != v.commit() {
				w.broken(canRecover, "%s in %s does not have %s", stack, e.name, v.name)
			}
		}
	}
}

// pause lets the control plane do all that it can. The time is longer than the interval of any poll.
func (w *walk) pause() { time.Sleep(35 * time.Second) }

func (w *walk) settle() {
	w.pause()
	w.judgeBoard(choose(w, []person{developer, approver}))
}

func choose[T any](w *walk, from []T) T { return from[w.rng.IntN(len(from))] }

func (w *walk) chance(percent int) bool { return w.rng.IntN(100) < percent }

func (w *walk) note(format string, args ...any) { w.log = append(w.log, fmt.Sprintf(format, args...)) }

// commit returns a new version. Most versions edit every template, and some edit none.
func (w *walk) commit() *version {
	name := fmt.Sprint("v", len(w.commits)+1)
	v := &version{name: name, values: map[string]string{}, topic: name}
	editsAll := w.newest == nil || w.chance(60)
	for _, template := range templates {
		v.values[template] = name
		if !editsAll && w.chance(65) {
			v.values[template] = w.newest.values[template]
		}
	}
	if w.newest != nil && w.chance(80) {
		v.topic = w.newest.topic
	}

	w.newest = v
	w.commits[v.commit()] = v
	w.note("commit %s: %v, topic %s", name, v.values, v.topic)
	for file, text := range w.app.assembly(v) {
		testfiles.Write(w, filepath.Join(w.dir, name), file, text)
	}
	return v
}

// risk may make one write of a version fail or stall.
func (w *walk) risk(v *version, e environment) {
	if !w.chance(45) {
		return
	}

	r := choose(w, witnesses)
	t := choose(w, []trouble{failsOnce, failsOnce, fails, failsRollback, stalls, isNotStable})
	w.cloud.trouble(write{e.account, r.logicalID, v.values[r.template]}, t)
	w.note("the write of %s to %s in %s %s", v.values[r.template], r.logicalID, e.name, t)
}

// run runs a command, in a checkout of v unless that is nil.
func (w *walk) run(who person, v *version, args ...string) outcome {
	w.note("%s$ slipway %s", who, strings.ReplaceAll(strings.Join(args, " "), w.dir+string(filepath.Separator), ""))
	commit := ""
	if v != nil {
		w.log[len(w.log)-1] += "  # " + v.name
		commit = v.commit()
		args = append(args, "--app", filepath.Join(w.dir, v.name))
	}

	o := w.command(who, commit, args...)
	if err := o.err(); err != nil {
		w.note("  %v", err)
	}
	return o
}

// change starts a deploy, a destroy or a rollback. The control plane may refuse it.
func (w *walk) change(v *version, e environment, args ...string) {
	w.run(developer, v, append(args, "--account", e.account, "--region", e.region, "--yes", "--detach")...)
}

func (w *walk) selectors(e environment, stacks []string) (names []string) {
	for _, stack := range stacks {
		names = append(names, w.app.selector(e, stack))
	}
	return names
}

// startRollout runs `rollout run`, `retry` or `revert`, and returns the new rollout's ID.
func (w *walk) startRollout(v *version, args ...string) (string, error) {
	o := w.run(developer, v, append(args, "--approval-timeout", approvalTime.String(), "--detach", "--json")...)
	if err := o.err(); err != nil {
		return "", err
	}

	var started struct{ ID string }
	w.check(json.Unmarshal([]byte(o.stdout), &started))
	w.note("  rollout %s", started.ID)
	return started.ID, nil
}

func (w *walk) rollOut(v *version, f flow) {
	w.note("the flow has %s", f)
	testfiles.Write(w, w.dir, "flow.json", f.text())
	id, err := w.startRollout(v, "rollout", "run", filepath.Join(w.dir, "flow.json"), "--environments", filepath.Join(w.dir, "environments.json"))
	w.check(err) // Neither the policy nor a freeze refuses the start of a rollout.
	w.versions[id] = v
}

// merge starts a rollout of a new version.
func (w *walk) merge() {
	v := w.commit()
	f := flow{
		supersedes: w.chance(50), asks: w.chance(35), bakes: w.chance(35), reverts: w.chance(50), noRollback: w.chance(25), onlyProduction: w.chance(10),
	}
	w.risk(v, choose(w, []environment{development, production, production}))
	if f.bakes && w.chance(60) {
		w.note("%s fires the alarm", v.name)
		w.cloud.alarm(v.name)
	}

	if w.chance(30) {
		w.uploadFlow(v, f)
	} else {
		w.rollOut(v, f)
	}
}

// uploadFlow starts a rollout through the inbox.
func (w *walk) uploadFlow(v *version, f flow) {
	w.note("upload %s with a flow that has %s", v.name, f)
	earlier := len(w.rollouts())
	settings := map[string]any{"version": 1, "commit": v.commit(), "flow": "flow.json", "environments": "environments.json"}
	id := w.uploadVersion(v, settings, map[string]string{"flow.json": f.text(), "environments.json": environmentsFile()})
	w.pause()

	rollouts := w.rollouts()
	if len(rollouts) != earlier+1 {
		w.Fatalf("the upload has started %d rollouts: %v", len(rollouts)-earlier, w.header(id).Diagnostics)
	}
	w.note("  rollout %s", rollouts[earlier].ID)
	w.seen[uploadRollsOut]++
	w.versions[rollouts[earlier].ID] = v
}

const uploadRollsOut = "an upload starts a rollout"

// deploy deploys a new version without a rollout, as a hotfix does. It may also deploy an earlier commit again, or only one stack.
func (w *walk) deploy() {
	e := choose(w, environments)
	var v *version
	if len(w.commits) > 0 && w.chance(30) {
		v = w.commits[choose(w, slices.Sorted(maps.Keys(w.commits)))]
	} else {
		v = w.commit()
	}
	w.risk(v, e)

	args := append([]string{"deploy"}, w.selectors(e, stacks)...)
	if w.chance(25) {
		args = []string{"deploy", w.app.selector(e, choose(w, stacks)), "--exclusively"}
	}
	if w.chance(50) {
		args = append(args, w.consentIn(e)...)
	}
	if w.chance(35) {
		args = append(args, "--no-rollback")
	}
	if w.chance(50) {
		args = append(args, "--wait-for-lock", "1h")
	}
	w.change(v, e, args...)
}

// uploadStacks deploys a new version to one environment through the inbox.
func (w *walk) uploadStacks() {
	e := choose(w, environments)
	v := w.commit()
	w.risk(v, e)

	settings := map[string]any{
		"version": 1, "commit": v.commit(), "stacks": w.selectors(e, stacks), "role": e.role(), "region": e.region,
		"options": map[string]any{"noRollback": w.chance(25)},
	}
	w.note("upload %s for %s with %v", v.name, e.name, settings["options"])
	w.uploadVersion(v, settings, nil)
}

func (w *walk) uploadVersion(v *version, settings map[string]any, more map[string]string) string {
	text, err := json.Marshal(settings)
	w.check(err)

	files := w.app.assembly(v)
	files["slipway.json"] = string(text)
	maps.Copy(files, more)
	return w.upload(files)
}

// revert returns an environment to its previous version, or to any earlier one. The control plane may have nothing to return to.
func (w *walk) revert() {
	args := []string{"rollout", "revert", choose(w, []environment{development, production, production}).name}
	if len(w.versions) > 0 && w.chance(25) {
		args = append(args, "--to", choose(w, slices.Sorted(maps.Keys(w.versions))))
	}
	if w.chance(25) {
		args = append(args, "--review")
	}
	_, _ = w.startRollout(nil, args...)
}

func (w *walk) rollBack() {
	stack := choose(w, w.unsettled())
	w.change(nil, environment{account: stack.Account, region: stack.Region}, "rollback", stack.Name)
}

func (w *walk) destroy() {
	e := choose(w, environments)
	w.change(w.newest, e, append([]string{"destroy"}, w.selectors(e, choose(w, [][]string{{web}, stacks}))...)...)
}

func (w *walk) cancel(id string) { w.run(developer, nil, "cancel", id) }

// stop aborts an execution in the middle of its run.
func (w *walk) stop(execution string) {
	w.note("somebody stops the execution %s", execution)
	w.check(w.functions.Stop(w.Context(), execution))
}

// takeOne takes one of the actions that a view offers. People approve more often than they reject.
func (w *walk) takeOne(offers []offer) {
	if len(offers) == 0 {
		return
	}

	o := choose(w, offers)
	if strings.HasSuffix(o.kind, "reject") && w.chance(30) {
		o = offers[0]
	}
	w.judgeOffer(o)
}

func (w *walk) freeze() {
	selector := choose(w, []string{
		`"accounts": ["` + production.account + `"]`,
		`"accounts": ["` + production.account + `"], "stacks": ["*Web"]`,
		`"accounts": ["` + production.account + `"], "except": ["` + string(developer) + `"]`,
		`"accounts": ["` + production.account + `"], "except": ["` + string(approver) + `"]`,
		`"stacks": ["*Data"]`,
	})
	w.note("freeze %s", selector)
	w.freezes = append(w.freezes, `{"reason": "the sale", "until": "2100-01-01T00:00:00Z", `+selector+`}`)
	w.putPolicy(w.needsApproval, w.freezes)
}

func (w *walk) thaw() {
	w.note("the freezes end")
	w.freezes = nil
	w.putPolicy(w.needsApproval, nil)
}

func (w *walk) heal() {
	w.note("AWS recovers, and the janitor sweeps")
	w.cloud.heal()
	w.sweep()
}

// wait lets the bakes end. Sometimes it lets the approvals expire too.
func (w *walk) wait() {
	w.heal()
	long := choose(w, []time.Duration{11 * time.Minute, 11 * time.Minute, approvalTime + time.Minute})
	w.note("%s pass", long)
	time.Sleep(long)
}
