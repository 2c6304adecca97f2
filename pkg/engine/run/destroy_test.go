package run_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADestroyedStackLeavesNoFile(t *testing.T) {
	w := newWorld(t)
	w.deploy(after())
	w.putJournal(segmentOf(""))
	w.succeeded(w.destroy())
	for key := range w.objects.Bodies("") {
		if strings.HasPrefix(key, "slipway/stacks/App/") || key == w.states.StateKey("App", region) || key == w.states.JournalKey("App", region) {
			t.Errorf("%s is left", key)
		}
	}
}

// A journal names no account. If it outlived the state, a stack of another account that gets these keys would take it for its own.
func TestAnInterruptedDestroyLeavesNoJournalWithoutState(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	w.putJournal(segmentOf(""))
	m := w.submit(order{command: runlog.CommandDestroy})
	m.untilClose()
	w.faults.killAt("delete "+w.states.StateKey("App", region), true)
	if _, err := m.plan(); err == nil {
		t.Fatal("the process has not died")
	}
	w.holds(w.header(m.runID), unrecorded, noJournal)
}

// After a first deploy that has left only a remnant, the sidecar is the only file that says which account has the stack's keys.
func TestADestroyKeepsTheAccountInTheSidecarOfAStackWithoutState(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{remnant: true, fails: fails(provider.KindInvalid)})
	w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
	w.failed(w.deploy(one("A", topic(object{})), noRollback), unrecorded, awaits(1))
	w.cloud.script("delete A", script{})
	m := w.submit(order{command: runlog.CommandDestroy})
	m.untilClose()
	w.holds(w.header(m.runID), awaits(0))
	equal(t, account, w.sidecar().Next.Account, "the sidecar names the account %q")
}

// destroyPlanOf is what a plan run shows of a destroy of the stack.
func destroyPlanOf(w *world, options request.Options) plan.StackView {
	w.Helper()
	h := w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}, options: options}))
	views, err := w.engine.PlanViews(w.Context(), h.RunID)
	if err != nil || len(views) != 1 {
		w.Fatalf("%d plans, %v: %s", len(views), err, w.story(h.RunID))
	}
	return views[0]
}

func TestADestroyKeepsRetainedResourcesByDefault(t *testing.T) {
	for _, deleteRetained := range []bool{false, true} {
		w := newWorld(t)
		w.strays = !deleteRetained
		w.deploy(resources(object{"Data": data(object{}), "Other": topic(object{})}))
		options := request.Options{DeleteRetained: deleteRetained}
		shown := map[string]bool{}
		for _, c := range destroyPlanOf(w, options).Changes {
			shown[c.LogicalID] = c.Retain
		}
		same(w, "retained according to the plan", map[string]bool{"Data": !deleteRetained, "Other": false}, shown)
		w.cloud.forget()
		h := w.finish(w.submit(order{command: runlog.CommandDestroy, options: options}))
		want, retained := []string{"delete Data", "delete Other"}, 0
		if !deleteRetained {
			want, retained = want[1:], 1
		}
		w.succeeded(h, unrecorded)
		same(w, "calls", want, sorted(stepsOf(w)))
		equal(t, retained, len(w.events(h.RunID, runlog.OpRetain)), "%d events tell of what is retained")
	}
}

// TestADestroyThatLeavesOrphansForgetsEverythingElse: of the record only they are left, and what the sidecar knows of the
// parameters stays for the deploy that takes them back.
func TestADestroyThatLeavesOrphansForgetsEverythingElse(t *testing.T) {
	for name, put := range map[string]func(*state.Record){
		"outputs": func(rec *state.Record) { rec.Outputs = map[string]any{"O": "o"} },
		"imports": func(rec *state.Record) {
			rec.Outputs, rec.Imports = map[string]any{}, []state.Import{{SourceStack: "P", SourceRegion: region, ExportName: "e"}}
		},
		"what it reads of other stacks": func(rec *state.Record) {
			rec.Outputs, rec.OutputReads = map[string]any{}, []state.OutputRead{{SourceStack: "P", SourceRegion: region, OutputName: "o"}}
		},
		"a rollback journal": func(rec *state.Record) { rec.Outputs = map[string]any{} },
	} {
		t.Run(name, func(t *testing.T) {
			w := orphaned(t)
			w.cloud.script("create Bad", script{})
			template := one("Other", topic(object{"DisplayName": ref("Name")}))
			template["Parameters"] = object{"Name": object{"Type": "String"}}
			w.finish(w.submit(order{template: template, change: func(r *request.Request) {
				r.Stacks[0].Parameters = map[string]string{"Name": "given"}
			}}))
			w.editUnderSidecar(put)
			w.putJournal(segmentOf(""))
			w.succeeded(w.destroy(), orphans("Data"), noJournal)
			rec := w.record("App")
			equal(t, 0, len(rec.Outputs)+len(rec.Imports)+len(rec.OutputReads), "it still has %d outputs, imports, and reads of others")
			if gen := w.sidecar().For(must(state.Digest(rec))(t)); gen == nil || gen.Parameters["Name"] != "given" {
				t.Errorf("the sidecar knows %+v of the record", gen)
			}
		})
	}
}

func TestAStateWithoutASidecarIsDestroyedDownToItsOrphans(t *testing.T) {
	w := orphaned(t)
	w.cloud.script("create Bad", script{})
	w.deploy(one("Other", topic(object{})))
	for key := range w.objects.Bodies("slipway/stacks/App/") {
		if err := w.objects.Delete(t.Context(), key, objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
	}
	w.succeeded(w.destroy(), orphans("Data"), recorded())
}

func TestNoUnreadableStateKeepsAnotherStackFromBeingDestroyed(t *testing.T) {
	w := newWorld(t)
	w.deploy(producer(true))
	w.unreadable()
	w.putRaw(w.states.StateKey("Newer", region), `{"version":20,"stackName":"Newer","region":"`+region+`","resources":{},"imports":[]}`)
	w.succeeded(w.destroy(), says("whether stack Broken", "whether stack Newer"), lives(0))
	// What a newer record says of its imports counts.
	w = newWorld(t)
	w.deploy(producer(true))
	w.putRaw(w.states.StateKey("Newer", region), `{"version":20,"stackName":"Newer","region":"`+region+`","resources":{},`+
		`"imports":[{"sourceStack":"App","sourceRegion":"`+region+`","exportName":"the-id"}]}`)
	w.failed(w.destroy(), says("still imports the-id"), lives(1))
	// A store that does not answer is asked again.
	w = newWorld(t)
	w.deploy(producer(true))
	m := w.submit(order{command: runlog.CommandDestroy})
	w.faults.killAt("list cdkd/", false)
	w.faults.dies = false
	w.succeeded(w.finish(m), struck)
}

func TestAnImportThatCannotBeLookedUpIsRefused(t *testing.T) {
	w := newWorld(t)
	w.unreadable()
	w.failed(w.deployStack("Consumer", consumer()), says("Broken"), silent("no stack exports"))
}

func TestARemnantIsDeletedBeforeTheNextReplacement(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	// Both attempts leave the same resource, and it can't be removed.
	w.cloud.script("create A", script{id: "remnant", remnant: true, fails: fails(provider.KindUnavailable)})
	w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
	next := one("A", topic(object{"FifoTopic": true}))
	w.failed(w.deploy(next, noRollback))
	same(w, "what awaits its cleanup", []string{"remnant"}, w.pending("App"))
	w.cloud.script("create A", script{})
	w.cloud.script("delete A", script{})
	w.cloud.forget()
	w.succeeded(w.deploy(next), calls("delete A", "create A", "delete A"))
}

func sorted(list []string) []string { return slices.Sorted(slices.Values(list)) }
