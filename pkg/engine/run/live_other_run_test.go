package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAPlanDoesNotTakeTheUpdateOfARunningDeployForDrift(t *testing.T) {
	version := func(name string) object {
		return resources(object{"A": showing(name), "B": with(showing(name), object{"DependsOn": "A"})})
	}
	planThird := func(w *world) runlog.Header {
		plan := app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: version("three")}}}
		return w.finishOnly(w.submitApp(plan))
	}
	w := newWorld(t)
	w.succeeded(w.deploy(version("one")))
	w.cloud.live[w.record("App").Resources["B"].PhysicalID].Properties["DisplayName"] = "by hand"
	running := w.submitDeploy(version("two"))
	running.until(running.atItem("A"))
	running.step()
	same[any](w, "the live value", "two", w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties["DisplayName"])
	same[any](w, "the value in the state", "one", w.record("App").Resources["A"].Properties["DisplayName"])

	w.holds(planThird(w), silent("the update of A may overwrite"), says("the update of B may overwrite"))

	w.succeeded(w.finish(running))
}
