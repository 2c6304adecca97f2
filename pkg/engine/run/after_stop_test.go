package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAFailedDestroyKeepsItsRetainedDataAndKey(t *testing.T) {
	for name, nested := range map[string]bool{"in the stack": false, "in a nested stack": true} {
		w := newWorld(t, name)
		w.strays = true
		w.cloud.script("create Key", script{id: keyID})
		stack := w.placed(nested, nil, object{
			"Key":       typed("KMS::Key", object{}),
			"Store":     with(queue(object{"KmsMasterKeyId": ref("Key")}), object{"DeletionPolicy": "Retain"}),
			"Unrelated": topic(object{}),
		})
		destroy := app{command: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}}
		w.succeeded(w.deployAll(stack))

		w.cloud.script("delete Unrelated", script{fails: fails(provider.KindInvalid)})
		w.partial(w.finish(w.submitApp(destroy)))
		w.cloud.forget()
		w.succeeded(w.deployAll(stack))

		empty(w, w.cloud.steps("create Store"), "the deploy has created a second store: %+v")
		empty(w, w.cloud.steps("create Key"), "the deploy has created a second key: %+v")

		w.cloud.script("delete Unrelated", script{})
		w.succeeded(w.finish(w.submitApp(destroy)), unrecorded, hasLive("Store", true))
		equal(w, "Key", w.cloud.live[keyID].LogicalID, "the key's resource is %q")
	}
}

func TestARollbackReadsTheStoreThatItReturnsTo(t *testing.T) {
	reader := func(value any, more object) object { return with(object{"Use": showing(value)}, more) }
	bad := func() object { return object{"Bad": failingAfter("Use")} }

	for name, versions := range map[string]func(w *world) (before, failing []appStack){
		"in the stack": func(w *world) (before, failing []appStack) {
			return []appStack{w.placed(false, nil, reader(ref("Old"), object{"Old": queue(object{})}))},
				[]appStack{w.placed(false, bad(), reader(ref("New"), object{"New": queue(object{})}))}
		},
		"in a nested stack": func(w *world) (before, failing []appStack) {
			return []appStack{w.placed(true, nil, reader(ref("Old"), object{"Old": queue(object{})}))},
				[]appStack{w.placed(true, nil, reader(ref("New"), with(bad(), object{"New": queue(object{})})))}
		},
		"in another stack": func(*world) (before, failing []appStack) {
			data := appStack{name: "Data", template: with(one("Old", queue(object{})), object{
				"Outputs": object{"Out": object{"Value": ref("Old"), "Export": object{"Name": "old"}}},
			})}
			consumer := func(r object) appStack {
				return appStack{name: "App", template: resources(r), dependsOn: []string{"Data"}}
			}
			return []appStack{data, consumer(reader(importOf("old"), nil))},
				[]appStack{data, consumer(reader(ref("New"), with(bad(), object{"New": queue(object{})})))}
		},
	} {
		w := newWorld(t, name)
		w.strays = true
		w.cloud.script("create Old", script{id: "old-jobs"})
		before, failing := versions(w)
		w.succeeded(w.deployAll(before...))
		options := request.Options{NoRollback: true, ForceStatefulRecreation: true}
		w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: failing, options: options})))

		old := w.cloud.live["old-jobs"]
		delete(w.cloud.live, "old-jobs")
		w.cloud.forget()
		w.failed(w.rollBackApp(), refusesDeletedData, says("Old has been deleted outside Slipway"), calls())

		w.cloud.live["old-jobs"] = old
		w.succeeded(w.rollBackApp(), hasLive("New", false))
	}
}

func TestTheDeleteOfAnOldStoreIsCountedUnlessItsReplacementIs(t *testing.T) {
	store := func(name string) object { return object{"Store": queue(object{"QueueName": name})} }

	for name, version := range map[string]func(w *world, queueName string) []appStack{
		"in the stack":      func(w *world, n string) []appStack { return []appStack{w.placed(false, nil, store(n))} },
		"in a nested stack": func(w *world, n string) []appStack { return []appStack{w.placed(true, nil, store(n))} },
		"in a producer": func(_ *world, n string) []appStack {
			return []appStack{
				{name: "App", template: with(resources(store(n)), object{"Outputs": object{"Out": object{"Value": ref("Store"), "Export": object{"Name": "store"}}}})},
				{name: "Web", template: one("Use", showing(importOf("store"))), dependsOn: []string{"App"}},
			}
		},
	} {
		w := newWorld(t, name)
		deploy := func(queueName string) runlog.Header {
			options := request.Options{ForceStatefulRecreation: true}
			return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: version(w, queueName), options: options}))
		}
		w.succeeded(deploy("first"))
		equal(w, 0, w.succeeded(deploy("second")).Counts.Deleted, "a replacement counts %d deletes")

		w.cloud.script("delete Store", script{fails: fails(provider.KindInvalid)})
		w.partial(deploy("third"))
		w.cloud.script("delete Store", script{})
		equal(w, 1, w.succeeded(deploy("fourth")).Counts.Deleted, "a replacement beside an earlier old store counts %d deletes")

		w.cloud.script("delete Store", script{fails: fails(provider.KindInvalid)})
		w.partial(deploy("fifth"))
		w.cloud.script("delete Store", script{})
		equal(w, 1, w.succeeded(deploy("fifth")).Counts.Deleted, "the delete of an earlier old store counts %d times")
	}
}

func TestAConsentOutlastsAForcedUnlock(t *testing.T) {
	w := newWorld(t)
	version := func(name string) appStack {
		return w.placed(false, nil, object{"Store": queue(object{"QueueName": name}), "Next": dependingOn(showing(name), "Store")})
	}
	w.succeeded(w.deployAll(version("old")))

	m := w.submit(order{template: version("new").template, options: request.Options{ForceStatefulRecreation: true}})
	m.until(m.atItem("Next"))
	w.unlock("App")
	m.buried()

	w.succeeded(w.finish(w.submitWith(request.Options{}, version("new"))), awaits(0))
}

func TestTheRecoveryOfANestedStackDoesNotKeepACommandFromItsCancellation(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.placed(true, nil, object{"Slow": topic(object{})})))
	w.cloud.script("delete Slow", script{takes: time.Hour})
	m := w.submitApp(app{command: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}})
	for len(w.cloud.steps("delete Slow")) == 0 {
		w.stepAll()
	}

	for _, running := range w.running() {
		running.stop()
	}
	w.deadHolders["process-1"] = true
	next := w.process("process-2")
	parent := w.children(m.runID)["App"]
	equal(w, nil, run.StopWaiting(t.Context(), next, parent), "stopping the waits: %v")

	began := w.clk.Now()
	settled := must(next.Settle(t.Context(), parent.RunID))(t)

	equal(w, false, settled.Settled, "the recovery has ended: %v")
	if took := w.clk.Now().Sub(began); took > time.Minute {
		t.Errorf("one call of the recovery has taken %s", took)
	}
}
