package run_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// atEveryWrite kills a run at each of its writes, recovers it, and calls check.
func atEveryWrite(t *testing.T, prepare func() (*world, order), check func(*world)) {
	start := func() (*world, *machine) {
		w, o := prepare()
		m := w.submit(o)
		*w.faults = faults{}
		return w, m
	}
	first, m := start()
	first.finish(m)

	crashes := 0
	for k, name := range first.faults.names {
		if verb, _, _ := strings.Cut(name, " "); verb != "put" && verb != "update" && verb != "delete" {
			continue
		}
		crashes++

		w, m := start()
		w.faults.breaks = k + 1
		w.faults.dies = true
		m.runIntoFault()
		w.deadHolders["process-1"] = true
		w.settle(w.process("janitor"), m.runID)

		check(w)
		if t.Failed() {
			t.Fatalf("the crash was at call %d, %s", k+1, name)
		}
	}
	if crashes == 0 {
		t.Fatalf("got the calls %v, want writes among them", first.faults.names)
	}
}

func TestTheNextRollbackFinishesAKilledOne(t *testing.T) {
	sample.Slow(t)
	for name, versions := range map[string][]string{
		"a reuse":                     {"two"},
		"a replacement, and back":     {"three", "one"},
		"a replacement, then a reuse": {"three", "two"},
	} {
		t.Run(name, func(t *testing.T) {
			var original string
			atEveryWrite(t, func() (w *world, _ order) {
				w, original = orphanedReplacement(t)
				for _, version := range versions {
					w.failed(w.deploy(failingStoreAt(version), noRollback))
				}
				return w, order{command: runlog.CommandRollback}
			}, func(w *world) {
				w.succeeded(w.rollback(), noJournal, hasNoReuses, orphans("Store"))
				// The state has one orphan for the store, so the other retained replacement may be on the cleanup list.
				for i, left := range w.appSidecar().Pending(w.record("App")) {
					if i > 0 || !slices.Contains(versions, "three") || !left.Retained {
						w.Errorf("%s waits for its cleanup", left.Resource.PhysicalID)
					}
				}
				same(w, "the store", original, w.storeOf("App"))
				w.hasProperty("Service", "DisplayName", "one")
			})
		})
	}
}

func TestARollbackRevertsTheReuseOfAKilledDeploy(t *testing.T) {
	var original string
	atEveryWrite(t, func() (w *world, _ order) {
		w, original = orphanedReplacement(t)
		o := order{template: failingStoreAt("two")}
		o.options.NoRollback = true
		return w, o
	}, func(w *world) {
		w.succeeded(w.rollback(), noJournal, awaits(0))
		same(w, "the store", original, w.storeOf("App"))
	})
}

func TestAFailedRollbackRevertsTheReusesOfTheDeploysThatItHasReverted(t *testing.T) {
	withQueue := func(app object, delay int) object {
		app["Resources"].(object)["Queue"] = queue(object{"DelaySeconds": delay})
		return app
	}
	w, original := orphanedReplacement(t)
	w.succeeded(w.deploy(withQueue(storeAt("one"), 1)))
	first := withQueue(storeAt("one"), 2)
	first["Resources"].(object)["Bad"] = failingAfter("Queue")
	w.failed(w.deploy(first, noRollback))
	w.failed(w.deploy(withQueue(failingStoreAt("two"), 2), noRollback))

	w.cloud.script("update Queue", script{fails: fails(provider.KindInvalid)})
	w.partial(w.rollback(), hasNoReuses)
	same(w, "the store after the failed rollback", original, w.storeOf("App"))

	w.cloud.script("update Queue", script{})
	w.succeeded(w.rollback(), noJournal, orphans("Store"), awaits(0))
	same(w, "the store", original, w.storeOf("App"))
}

func TestARollbackRemovesAReplacementThatALaterDeployHasLeft(t *testing.T) {
	version := func(name string, fails bool) object {
		all := object{
			"Topic":  topic(object{"TopicName": name}),
			"Reader": showing(ref("Topic")),
		}
		if fails {
			all["Bad"] = failingAfter("Reader")
		}
		return resources(all)
	}
	for name, versions := range map[string][]string{"one replacement": {"two", "one"}, "two replacements": {"two", "three", "one"}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.succeeded(w.deploy(version("one", false)))
			original := w.record("App").Resources["Topic"].PhysicalID
			for _, v := range versions {
				w.failed(w.deploy(version(v, true), noRollback))
			}

			w.succeeded(w.rollback(), noJournal, awaits(0), orphans(), lives(2))

			same(w, "the topic", original, w.record("App").Resources["Topic"].PhysicalID)
		})
	}
}

func TestARollbackMakesAnOrphanOfARetainedReplacementThatALaterDeployHasLeft(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("one")))
	w.failed(w.deploy(failingStoreAt("two"), noRollback))
	replacement := w.storeOf("App")
	w.failed(w.deploy(failingStoreAt("one"), noRollback))

	w.succeeded(w.rollback(), noJournal, awaits(0), orphans("Store"), lives(3))

	same(w, "the orphan", replacement, w.record("App").Orphans[0].Resource.PhysicalID)
}
