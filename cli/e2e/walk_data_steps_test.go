package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

// This file has the steps of a walk with data. Any command may be refused: the laws are only about what it changes.

// withApp adds a commit's assembly to the arguments. failing is the stack whose last resource fails, or "".
func (w *dataWalk) withApp(commit *shopVariant, failing string, args ...string) []string {
	dir, err := commit.write(w.dir, failing)
	w.must(err)
	return append(args, "--app", dir)
}

// deploying returns a deploy command that asks only if data is at risk.
func (w *dataWalk) deploying(commit *shopVariant, failing string, args ...string) []string {
	args = slices.Concat([]string{"deploy"}, args, w.consents(), []string{"--require-approval", plancheck.Stateful})
	return w.withApp(commit, failing, args...)
}

// consents returns the flags without which some plans are refused. None of them excuses a loss that the plan has not shown.
func (w *dataWalk) consents() []string {
	flags := slices.Clone(w.group)
	if w.chance(85) {
		flags = append(flags, "--force-stateful-recreation", "--replace", "--allow-handler-change")
	}
	if w.chance(20) {
		flags = append(flags, "--import-existing-resources")
	}
	return flags
}

// deploy deploys all stacks of a commit, and reports whether that has succeeded.
func (w *dataWalk) deploy(commit *shopVariant, failing string, approve bool) bool {
	args := []string{"--all"}
	if w.group != nil && w.chance(50) {
		args = append(args, "--prune")
	}
	if w.chance(40) {
		args = append(args, "--no-rollback")
	}
	return w.run(approve, w.deploying(commit, failing, args...)...).code == command.ExitDone
}

// send deploys a commit in one of the team's ways.
func (w *dataWalk) send(commit *shopVariant, failing string, approve bool) {
	if w.rollouts && w.chance(60) {
		w.rollOut(commit, failing, approve)
	} else {
		w.deploy(commit, failing, approve)
	}
}

func (w *dataWalk) deliver() { w.send(w.head(), "", true) }

// pipeline deploys the commit before the developer's, another change of that commit, or an older one. Nobody approves its plan.
func (w *dataWalk) pipeline() {
	commit := w.commits[len(w.commits)-2]
	commit = oneOf(w, []*shopVariant{commit, commit, w.edited(commit), oneOf(w, w.commits)})
	w.note("the pipeline deploys %s", commit)
	w.send(commit, "", false)
}

// changedStack returns a stack of the last commit, most often one whose template that commit has changed.
func (w *dataWalk) changedStack() string {
	previous := w.commits[len(w.commits)-2]
	stacks := w.head().stacks()
	for _, stack := range w.head().stacks() {
		if file := stack + shopTemplate; w.head().Files[file] != previous.Files[file] {
			stacks = append(stacks, slices.Repeat([]string{stack}, 6)...)
		}
	}
	return oneOf(w, stacks)
}

// withFaults makes operations on up to count resources of the next plan fail during step.
func (w *dataWalk) withFaults(count int, step func()) {
	w.faults.expect(count, w.rng.Uint64())
	step()
	w.faults.expect(0, 0)
}

// sometimes returns 1 with the given chance, and otherwise 0.
func (w *dataWalk) sometimes(percent int) int {
	if w.chance(percent) {
		return 1
	}
	return 0
}

// deliverAndFail fails at any resource, or after all resources of a stack. A further fault may hit the rollback.
func (w *dataWalk) deliverAndFail() {
	failing := ""
	faults := w.sometimes(30)
	if w.chance(60) {
		failing = w.changedStack()
	} else {
		faults++
	}
	w.withFaults(faults, func() { w.send(w.head(), failing, true) })
}

func (w *dataWalk) deployOneStack() {
	args := []string{w.changedStack()}
	if w.chance(40) {
		args = append(args, "--exclusively")
	}
	w.withFaults(w.sometimes(15), func() { w.run(w.chance(85), w.deploying(w.head(), "", args...)...) })
}

// deploySavedPlan has no level, because a saved plan counts as reviewed.
func (w *dataWalk) deploySavedPlan() {
	file := filepath.Join(w.dir, "plan.json")
	if w.run(false, w.withApp(w.head(), "", append([]string{"plan", "--all", "--out", file}, w.consents()...)...)...).code != command.ExitDone {
		return
	}
	if w.chance(30) {
		w.pipeline()
	}
	w.run(true, w.withApp(w.head(), "", "deploy", "--plan", file)...)
}

func (w *dataWalk) resources() []shopResource {
	all, err := w.head().resources()
	w.must(err)
	return all
}

// appStores returns the stores of the last commit. It has at most one of each type.
func (w *dataWalk) appStores() []shopResource {
	return slices.DeleteFunc(w.resources(), func(r shopResource) bool { return shopStores[r.typeName] == "" })
}

// recreate replaces any resource, and more often one that belongs to a store.
func (w *dataWalk) recreate() {
	all := w.resources()
	if w.chance(70) {
		all = slices.DeleteFunc(all, func(r shopResource) bool {
			return shopStores[r.typeName] == "" && !strings.Contains(r.typeName, "::S3") && !strings.Contains(r.typeName, "::SecretsManager")
		})
	}
	stack, address := oneOf(w, all).root()
	args := []string{oneOf(w, []string{stack, "--all"}), "--recreate", stack + "/" + address}
	w.withFaults(w.sometimes(25), func() { w.run(true, w.deploying(w.head(), "", args...)...) })
}

// deployedStacks returns the sorted names of the stacks that have a resource and are not nested.
func (w *dataWalk) deployedStacks() (names []string) {
	for _, at := range w.judge.owners {
		names = append(names, state.OutermostStack(at.stack))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (w *dataWalk) refactor() {
	args := []string{"refactor"}
	for _, stack := range w.deployedStacks() {
		if !slices.Contains(w.head().stacks(), stack) && w.chance(75) {
			args = append(args, "--additional-stack-name", stack)
		}
	}
	w.run(true, w.withApp(w.head(), "", args...)...)
}

// deployedAt returns the store that the state has at an address, or nil.
func (w *dataWalk) deployedAt(at shopResource) *dataStore {
	for id, store := range w.judge.stores {
		if w.judge.owners[id] == at {
			return store
		}
	}
	return nil
}

// oldestStore returns the oldest store of a type that is in a stack, or the oldest one that is in none. It returns nil if there is none.
func (w *dataWalk) oldestStore(typeName string, owned bool) *dataStore {
	for _, store := range sortedStores(w.judge.stores) {
		if _, inStack := w.judge.owners[store.liveID]; store.typeName == typeName && inStack == owned {
			return store
		}
	}
	return nil
}

// moveStores gives each store the address that the last commit has for it, by naming the pair.
func (w *dataWalk) moveStores() {
	for _, to := range w.appStores() {
		store := w.oldestStore(to.typeName, true)
		if store == nil || w.deployedAt(to) != nil {
			continue
		}
		if from := w.judge.owners[store.liveID]; from.stack == to.stack && w.chance(50) {
			w.run(true, "state", "mv", from.stack, from.id, to.id)
		} else {
			w.run(true, w.withApp(w.head(), "", "refactor", "--move", from.stack+"."+from.id+"="+to.stack+"."+to.id)...)
		}
	}
}

// release takes a store out of its stack. Usually it is imported again, at the address that the last commit has for it.
func (w *dataWalk) release() {
	to := oneOf(w, w.appStores())
	store := w.oldestStore(to.typeName, true)
	if store != nil {
		from := w.judge.owners[store.liveID]
		stack, address := from.root()
		if w.chance(70) {
			w.run(true, w.withApp(w.commits[len(w.commits)-2], "", "orphan", stack, address)...)
		} else {
			w.run(true, "state", "rm", from.stack, from.id)
		}
	} else if store = w.oldestStore(to.typeName, false); store == nil {
		return
	}
	if w.chance(35) {
		w.pipeline()
	}
	if w.chance(80) {
		stack, address := to.root()
		w.run(true, w.withApp(w.head(), "", "import", stack, "--resource", address+"="+store.identifier)...)
	}
}

func (w *dataWalk) destroy() {
	stacks := w.deployedStacks()
	if len(stacks) == 0 {
		return
	}
	stack := oneOf(w, stacks)
	args := oneOf(w, [][]string{
		w.withApp(w.head(), "", stack), w.withApp(w.head(), "", stack, "--exclusively"), w.withApp(w.head(), "", "--all"), {stack, "--from-state"},
	})
	w.withFaults(w.sometimes(30), func() { w.run(true, append([]string{"destroy", "--delete-retained=false"}, args...)...) })
}

// rollBackOrRevert rolls back a stack whose last deploy has failed. If there is none, a team with rollouts reverts the last one.
func (w *dataWalk) rollBackOrRevert() {
	failed, err := stackstate.New(w.plane.States(), nil).ListJournals(w.Context())
	w.must(err)
	if len(failed) == 0 {
		if w.rollouts {
			w.revert()
		}
		return
	}
	args := []string{"rollback", state.OutermostStack(oneOf(w, failed).Name)}
	if w.chance(40) {
		args = append(args, "--revert-failed")
	}
	w.withFaults(w.sometimes(15), func() { w.run(true, args...) })
}

// rollOut is like deploy, with a rollout. Its steps have no level, so the team checks the commit with diff first.
func (w *dataWalk) rollOut(commit *shopVariant, failing string, approve bool) bool {
	check := w.execute(false, w.withApp(commit, failing, "diff", "--all", "--force-stateful-recreation", "--fail-on", plancheck.Stateful)...)
	check.shown.stopped = check.code != command.ExitDone
	if check.shown.plans == nil || (check.shown.stopped && !approve) {
		return false
	}
	step := jsonObject{"type": "com.slipway.steps.deploy", "environment": "prod", "options": jsonObject{"forceStatefulRecreation": true}}
	stage := jsonObject{"type": "stage", "name": "prod", "steps": []any{step}, "on_failure": oneOf(w, []string{"stop", "revert"})}
	flow, err := json.Marshal(jsonObject{"environments": jsonObject{"prod": nil}, "steps": []any{stage}})
	w.must(err)
	file := filepath.Join(w.dir, "flow.json")
	w.must(os.WriteFile(file, flow, 0o600))
	return w.followRollout(check.shown, w.withApp(commit, failing, "rollout", "run", file)...)
}

// revert returns the environment to its previous version.
func (w *dataWalk) revert() { w.followRollout(shownPlan{hasLevel: true}, "rollout", "revert", "prod") }

// followRollout takes a rollout to its end, has it judged, and reports whether it has succeeded. A revert has no level, but waits for an
// approval if it puts data at risk. The reason for that, and the lines that its plan marks with "!", are added to what was shown.
func (w *dataWalk) followRollout(shown shownPlan, args ...string) bool {
	s := w.execute(true, append(args, "--until-approval", "--json")...)
	var rollout views.RolloutDocument
	if _, document, found := strings.Cut(s.printed.String(), "{\n"); found {
		w.must(json.NewDecoder(strings.NewReader("{" + document)).Decode(&rollout))
	}
	if rollout.Status == eventlog.Waiting {
		review := w.execute(true, "runs", "approve", rollout.ID).shown.text
		shown.stopped = true
		shown.text += review
		shown.risks += rollout.Approval.Reason + "\n"
		for line := range strings.Lines(review) {
			if strings.HasPrefix(strings.TrimSpace(line), "! It ") {
				shown.risks += line
			}
		}
		s = w.execute(true, "runs", "watch", rollout.ID)
	}
	w.judge.check(walkCommand(args), shown, s.code == command.ExitDone)
	return s.code == command.ExitDone
}

func (w *dataWalk) backUpState() {
	stacks := w.deployedStacks()
	if len(stacks) == 0 {
		return
	}
	stack := oneOf(w, stacks)
	if s := w.execute(false, "state", "pull", stack); s.code == command.ExitDone {
		w.backedUp = stack
		w.backup = filepath.Join(w.dir, "backup.json")
		w.must(os.WriteFile(w.backup, []byte(s.printed.String()), 0o600))
	}
}

// restoreState pushes the backup, or takes one if there is none.
func (w *dataWalk) restoreState() {
	if w.backup == "" {
		w.backUpState()
		return
	}
	w.run(true, "state", "push", w.backedUp, w.backup, "--force")
}

// tidyUp runs one of the commands that should leave all data alone.
func (w *dataWalk) tidyUp() {
	w.run(true, oneOf(w, [][]string{
		{"drift", "--all", "--revert"}, {"drift", "--all", "--accept"}, {"gc", "--delete"}, w.withApp(w.head(), "", "scrub", "--all"),
	})...)
}
