package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// failingStoreAt is storeAt with a resource that fails after the service.
func failingStoreAt(version string) object {
	app := storeAt(version)
	app["Resources"].(object)["Bad"] = failingAfter("Service")
	return app
}

// orphanedReplacement returns a world in which a rollback has left the store of version two as an orphan, and the ID of the original.
func orphanedReplacement(t *testing.T) (*world, string) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("one")))
	w.failed(w.deploy(failingStoreAt("two")), orphans("Store"))
	return w, w.storeOf("App")
}

func (w *world) appSidecar() *state.Sidecar {
	sidecar, _, err := w.states.LoadSidecar(w.Context(), "App", region)
	if err != nil {
		w.Fatal(err)
	}
	return sidecar
}

func hasNoReuses(w *world, _ runlog.Header) string {
	return unlike("the reuses in the sidecar", "", string(w.appSidecar().Extensions.Reuses))
}

func TestTheAutomaticRollbackRevertsAReuse(t *testing.T) {
	w, original := orphanedReplacement(t)

	w.failed(w.deploy(failingStoreAt("two")), orphans("Store"), awaits(0), lives(3), hasNoReuses)

	same(w, "the store", original, w.storeOf("App"))
}

func TestARollbackRevertsTheReusesOfItsDeploys(t *testing.T) {
	for name, versions := range map[string][]string{
		"one reuse":          {"two"},
		"there and back":     {"two", "one"},
		"there again":        {"two", "one", "two"},
		"then a replacement": {"two", "three"},
	} {
		t.Run(name, func(t *testing.T) {
			w, original := orphanedReplacement(t)
			for _, version := range versions {
				w.failed(w.deploy(failingStoreAt(version), noRollback))
			}

			w.succeeded(w.rollback(), noJournal, hasNoReuses)

			same(w, "the store", original, w.storeOf("App"))
		})
	}
}

func TestThePlanOfARollbackShowsAReuse(t *testing.T) {
	w, _ := orphanedReplacement(t)
	w.failed(w.deploy(failingStoreAt("two"), noRollback))

	h := w.succeeded(w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})))

	changes := must(w.engine.PlanViews(w.Context(), h.RunID))(w)[0].Changes
	same(w, "the rows", []string{"Service", "Store"}, collections.Map(changes, func(c diff.Change) string { return c.LogicalID }))
	same(w, "the action", diff.ActionReplace, changes[1].Action)
	same(w, "the properties", []string{"BucketName"}, changes[1].Properties())
}

func TestNoWarningAdvisesReleasingWhatAReuseHasDisplaced(t *testing.T) {
	version := func(name string, fails bool) object {
		all := object{"Topic": topic(object{"TopicName": name})}
		if fails {
			all["Bad"] = failingAfter("Topic")
		}
		return resources(all)
	}
	w := newWorld(t)
	w.succeeded(w.deploy(version("one", false)))
	w.failed(w.deploy(version("two", true), noRollback))

	w.failed(w.deploy(version("one", true), noRollback), awaits(1), silent("still exists"))
}

func TestASuccessfulDeployForgetsItsReuse(t *testing.T) {
	w, _ := orphanedReplacement(t)

	w.succeeded(w.deploy(storeAt("two")), orphans(), awaits(0), hasNoReuses)
}

func TestARollbackListsAReusedStoreForItsReleaseAgain(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("one")))
	w.cloud.script("update Service", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(storeAt("two"), noRollback))
	w.cloud.script("update Service", script{})
	replacement := w.storeOf("App")

	w.failed(w.deploy(failingStoreAt("one")), orphans(), awaits(1))

	same(w, "the store", replacement, w.storeOf("App"))
	same(w, "whether the original is retained", true, w.appSidecar().Cleanup[0].Retained)
}

func TestThePlanNamesRollbackIfASecretPreventsAReuse(t *testing.T) {
	version := func(name string) object {
		return hidden(object{"TopicName": name, "DisplayName": withPassword()}, object{})
	}
	w := secretWorld(t)
	w.succeeded(w.deployWith(version("one"), password("first")))
	failing := version("two")
	failing["Resources"].(object)["Bad"] = failingAfter("A")
	w.failed(w.deployWith(failing, password("first"), func(r *request.Request) { r.Options.NoRollback = true }))

	w.holds(w.deployWith(version("one"), password("first")), warns("A", "does not switch back"), advises("`slipway rollback "))
}
