package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// servedStore has a retained store, and an ECS service that refers to it.
func servedStore(version string) object {
	return resources(object{"Store": retainedStore(version), "Service": typed("ECS::Service", object{"TaskDefinition": ref("Store")})})
}

func TestADeployWaitsForTheServiceBeforeItReleasesAStore(t *testing.T) {
	for name, next := range map[string]object{
		"a replaced store": servedStore("two"),
		"a removed store":  one("Service", typed("ECS::Service", object{"TaskDefinition": "other"})),
	} {
		w := newWorld(t, name)
		w.strays = true
		w.succeeded(w.deploy(servedStore("one")))
		waits := recordFullWaits(w)

		w.succeeded(w.deploy(next), awaits(0), warns("Store", released))

		same(w, "the full waits", "update Service", waits.take())
	}
}

func TestNoWaitPostponesARelease(t *testing.T) {
	postponed := func(t *testing.T) (*world, string) {
		w := newWorld(t)
		w.strays = true
		w.succeeded(w.deploy(servedStore("one")))
		original := w.storeOf("App")
		w.succeeded(w.deploy(servedStore("two"), noWait), awaits(1), silent(released), says("does not delete or release Store yet"))
		return w, original
	}

	t.Run("the previous commit gets the store back", func(t *testing.T) {
		w, original := postponed(t)
		w.succeeded(w.deploy(servedStore("one")), lives(3))
		same(w, "the store", original, w.storeOf("App"))
	})

	t.Run("a later deploy releases it", func(t *testing.T) {
		w, original := postponed(t)
		w.succeeded(w.deploy(servedStore("two")), awaits(0), warns("Store", original, released))
	})
}

func TestARunWaitsForAServiceThatDropsAnImport(t *testing.T) {
	importing := one("Service", typed("ECS::Service", object{"TaskDefinition": importOf("the-id")}))
	plain := one("Service", typed("ECS::Service", object{"TaskDefinition": "own"}))
	deployed := func(t *testing.T, consumer object) (*world, *fullWaits) {
		w := newHotswapWorld(t)
		w.succeeded(w.deployStack("Producer", producer(true)))
		w.succeeded(w.deployStack("App", consumer))
		return w, recordFullWaits(w)
	}
	deploy := func(w *world, template object, options request.Options) runlog.Header {
		return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: template}}, options: options}))
	}
	failing := resources(object{"Service": importing["Resources"].(object)["Service"], "Bad": failingAfter("Service")})

	t.Run("a deploy", func(t *testing.T) {
		w, waits := deployed(t, importing)
		w.succeeded(deploy(w, plain, request.Options{}))
		same(w, "the full waits", "update Service", waits.take())
	})

	t.Run("a deploy with --no-wait keeps the import instead", func(t *testing.T) {
		w, waits := deployed(t, importing)
		w.succeeded(deploy(w, plain, request.Options{Wait: provider.WaitNone}))
		same(w, "the full waits", "", waits.take())
		same(w, "the imports", 1, len(w.record("App").Imports))

		w.succeeded(deploy(w, plain, request.Options{}))
		same(w, "the imports after the next deploy", 0, len(w.record("App").Imports))
	})

	t.Run("an automatic rollback", func(t *testing.T) {
		w, waits := deployed(t, plain)
		w.failed(deploy(w, failing, request.Options{}))
		same(w, "the full waits", "update Service", waits.take())
	})

	t.Run("the rollback command", func(t *testing.T) {
		w, waits := deployed(t, plain)
		w.failed(deploy(w, failing, request.Options{NoRollback: true}))
		same(w, "the full waits of the deploy", "", waits.take())

		w.succeeded(w.rollBackApp())
		same(w, "the full waits", "update Service", waits.take())
	})
}
