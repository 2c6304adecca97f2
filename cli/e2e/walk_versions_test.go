package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// TestRandomWalksOfVersions takes the app of TestRandomWalksOfReverts through deploys, rollouts, failures and `slipway revert`.
//
//   - A revert gives each resource of its version the physical ID and the properties that it had, unless its plan has named the resource
//     as an inexact one. Or else it is refused before any change.
//   - Without --to, that version is the one before the newest deploy.
//   - After a revert, no deploy changes a reverted stack without consent.
func TestRandomWalksOfVersions(t *testing.T) {
	const steps = 12
	// In this walk, a rollout declares an export again that a revert has kept for its importer. That made no version.
	const keptExport = 180018
	const onlyDeferredDeletes = 191008 // That made no version either.
	const orphanUnderAnotherID = 191168
	const repeatedAfterTwoReverts = 191034
	const moveAfterFailure = 191138
	for _, seed := range append(walkSeeds(t), keptExport, onlyDeferredDeletes, orphanUnderAnotherID, repeatedAfterTwoReverts, moveAfterFailure) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			w := &versionWalk{revertWalk: &revertWalk{
				walkWorld: newWalkWorld(t), rng: rand.New(rand.NewPCG(seed, 4)), app: map[int]revertResource{}, versions: map[string]revertVersion{},
			}}
			w.changeSetting()
			for range 4 {
				w.add()
			}
			w.deploy(nil)

			for range steps {
				choices := []func(){w.merge, w.merge, w.merge, w.rollOutMerge, w.fail, w.changeSetting, w.undo, w.undo, w.returnToAny}
				choices[w.rng.IntN(len(choices))]()
			}
		})
	}
}

type versionWalk struct {
	*revertWalk
	// history has the IDs of the deploys and reverts that have changed a stack, oldest first.
	history []string
	// reverted is true if the newest of them is a revert. incomplete is true if a failed deploy has left changes since.
	reverted, incomplete bool
}

var walkedStacks = []string{"A", "B", "Extra"}

// listed returns the versions of the app's stacks.
func (w *versionWalk) listed() (list []views.StackVersions) {
	w.must(json.Unmarshal([]byte(w.succeed("revert", "--list", "--json")), &list))
	return slices.DeleteFunc(list, func(s views.StackVersions) bool { return !slices.Contains(walkedStacks, s.Stack) })
}

// remember notes the live resources, if the last command has made a version.
func (w *versionWalk) remember(reverted bool) {
	for _, stack := range w.listed() {
		if len(stack.Versions) == 0 || slices.Contains(w.history, stack.Versions[0].ID) {
			continue
		}

		id := stack.Versions[0].ID
		w.history = append(w.history, id)
		w.versions[id] = revertVersion{app: maps.Clone(w.app), physical: w.current, live: w.live}
		w.reverted = reverted
		w.incomplete = false
		w.log = append(w.log, "that is version "+id)
	}
}

// consent returns the values of --allow-change that end all holds.
func (w *versionWalk) consent() (values []string) {
	for _, stack := range w.listed() {
		if stack.HeldBy != "" {
			values = append(values, "revert="+stack.HeldBy)
		}
	}
	return values
}

func (w *versionWalk) merge() { w.deploy(w.edit()) }

// deploy first tries a deploy without consent, which must not change a held stack.
func (w *versionWalk) deploy(moves map[string]string) {
	app := w.writeApp()
	if w.incomplete {
		w.succeed("rollback", "B", "--yes")
		w.incomplete = false
	}
	for _, from := range slices.Sorted(maps.Keys(moves)) {
		w.succeed("refactor", "--app", app, "--yes", "--move", from+"="+moves[from])
	}

	deploy := []string{"deploy", "--app", app, "--all", "--yes", "--force-stateful-recreation"}
	for _, stack := range w.listed() {
		if stack.HeldBy != "" {
			w.checkHeld(stack.Stack, append(slices.Clone(deploy[:3]), stack.Stack, "--exclusively", "--yes", "--force-stateful-recreation", "--dry-run", "--json"))
		}
	}
	for _, value := range w.consent() {
		deploy = append(deploy, "--allow-change", value)
	}
	w.succeed(deploy...)
	w.remember(false)
}

// checkHeld checks that the plan of a held stack needs consent if it changes a resource.
func (w *versionWalk) checkHeld(stack string, dryRun []string) {
	code, stdout, _ := w.run(dryRun...)
	if code != command.ExitDone {
		return
	}

	var shown views.ResultDocument
	w.must(json.Unmarshal([]byte(stdout), &shown))
	counts := plancheck.Count(shown.Plan)
	isHeld := slices.ContainsFunc(planrisk.Unconsented(shown.Plan), func(l planrisk.StackLoss) bool { return l.Kind == plan.LossHeld })
	if counts.Create+counts.Update+counts.Replace > 0 && !isHeld {
		w.broken("a deploy could change the reverted stack %s without consent", stack)
	}
}

func (w *versionWalk) rollOutMerge() {
	if w.incomplete {
		return
	}

	options := jsonObject{"forceStatefulRecreation": true, "moves": w.edit()}
	if values := w.consent(); len(values) > 0 {
		options["allowChange"] = values
	}
	flow := w.writeJSON("flow.json", jsonObject{
		"environments": jsonObject{"prod": nil},
		"steps":        []any{jsonObject{"type": "deploy", "environment": "prod", "options": options}},
	})
	w.rollout("rollout", "run", flow, "--app", w.writeApp())
	w.remember(false)
}

// fail deploys a version of stack B that fails after it has changed a resource.
func (w *versionWalk) fail() {
	if w.incomplete || len(w.consent()) > 0 {
		return
	}

	app := w.writeApp()
	body, err := os.ReadFile(filepath.Join(app, "B.json"))
	w.must(err)
	var template jsonObject
	w.must(json.Unmarshal(body, &template))
	resources := template["Resources"].(jsonObject)
	resources["Always"] = jsonObject{"Type": "AWS::SQS::Queue", "Properties": jsonObject{"DelaySeconds": w.next()}}
	resources[walkFailing] = jsonObject{"Type": "AWS::SQS::Queue", "DependsOn": "Always"}
	w.writeJSON("app/B.json", template)

	args := []string{"deploy", "--app", app, "B", "--exclusively", "--yes"}
	w.incomplete = w.rng.IntN(2) == 0
	if w.incomplete {
		args = append(args, "--no-rollback")
	}
	if code, _, _ := w.run(args...); code != command.ExitFailed {
		w.broken("the deploy was to fail")
	}
}

func (w *versionWalk) undo() {
	switch last := len(w.history) - 1; {
	case w.incomplete:
		w.revertTo(w.history[last])
	case w.reverted || last == 0:
		w.wantRefusal("revert", "{A,B,Extra}", "--yes", "--force-stateful-recreation")
	default:
		w.revertTo(w.history[last-1])
	}
}

func (w *versionWalk) returnToAny() {
	id := w.history[w.rng.IntN(len(w.history))]
	w.revertTo(id, "--to", id)
}

func (w *versionWalk) wantRefusal(args ...string) {
	before := w.live
	code, _, _ := w.run(args...)
	if code != command.ExitFailed || !reflect.DeepEqual(before, w.live) {
		w.broken("the revert was to be refused before any change")
	}
}

// revertTo runs a revert, which must return to the version id.
func (w *versionWalk) revertTo(id string, flags ...string) {
	revert := append([]string{"revert", "{A,B,Extra}", "--force-stateful-recreation"}, flags...)
	code, stdout, all := w.run(append(slices.Clone(revert), "--dry-run", "--json")...)
	if code != command.ExitDone {
		excuses := []string{"move_refused", "version_not_found", "its oldest version is newer", "the deploy to revert has created it"}
		if !slices.ContainsFunc(excuses, func(text string) bool { return strings.Contains(all, text) }) {
			w.broken("the revert is refused without a reason")
		}
		w.wantRefusal(append(revert, "--yes")...)
		return
	}

	var shown views.ResultDocument
	w.must(json.Unmarshal([]byte(stdout), &shown))
	var inexact []string
	for _, loss := range planrisk.Losses(shown.Plan) {
		if loss.Kind == plan.LossInexact {
			inexact = append(inexact, loss.Summary)
		}
	}

	existed := w.live
	if code, _, all := w.run(append(revert, "--yes")...); code != command.ExitDone {
		// Resources can't move out of a failed deploy, and the refusal advises its rollback.
		if !w.incomplete || !strings.Contains(all, "a move is pending") || !reflect.DeepEqual(existed, w.live) {
			w.broken("the revert has failed")
		}
		w.succeed("rollback", "B", "--yes")
		w.incomplete = false
		w.revertTo(id, "--to", id)
		return
	}
	w.checkRestored(id, existed, strings.Join(inexact, "\n"))
	w.app = maps.Clone(w.versions[id].app)
	w.remember(true)
}

func (w *versionWalk) checkRestored(id string, existed map[walkPlace]jsonObject, inexact string) {
	account, _, err := w.plane.Identity(w.Context())
	w.must(err)

	v := w.versions[id]
	resources := append(slices.Collect(maps.Values(v.app)), revertResource{stack: "B", id: "Always"})
	for _, resource := range resources {
		at := walkPlace{account, resource.stack, resource.id}
		was := walkPlace{account: account, id: v.physical[at]}
		now := walkPlace{account: account, id: w.current[at]}
		switch {
		case w.live[now] == nil:
			w.broken("%s of version %s is missing", resource.id, id)
		case strings.Contains(inexact, "/"+resource.id+":"):
		case existed[was] == nil && resource.table && existed[now] == nil:
			w.broken("%s is an empty table, and the revert did not say so", resource.id)
		case existed[was] != nil && now != was:
			w.broken("%s is %s, although %s still existed", resource.id, now.id, was.id)
		case existed[was] != nil && !reflect.DeepEqual(w.live[was], v.live[was]):
			w.broken("%s has the properties %v, and had %v", resource.id, w.live[was], v.live[was])
		}
	}
}
