package run_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const planHasNoRollback = "if this deploy fails, it is not rolled back"

// serviceApp returns an app with a service and its neighbors, in as many nested stacks as depth says. If fails is true, a resource of the
// outermost stack fails afterwards.
func (w *world) serviceApp(version string, depth int, fails bool, neighbors ...string) appStack {
	all := object{"Service": showing(version)}
	for _, id := range neighbors {
		all[id] = showing("new")
	}

	s := appStack{name: "App"}
	id := "Service"
	for range depth {
		var kid object
		kid, s.nested = w.nesting(resources(all), nil, s.nested)
		all = object{"Kid": kid}
		id = "Kid"
	}

	if fails {
		all["Bad"] = failingAfter(id)
	}
	s.template = resources(all)
	return s
}

func (w *world) deployWithoutWait(s appStack) runlog.Header {
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{Wait: provider.WaitNone}}))
}

// skippedService returns a world in which a deploy with --no-wait has succeeded, and has left the service unfinished.
func skippedService(t *testing.T, depth int) (*world, *crashing) {
	w, c := newCrashingWorld(t)
	w.succeeded(w.deployAll(w.serviceApp("good", depth, false)))
	c.failWithoutRollback(w, w.serviceApp("bad", depth, false))
	w.succeeded(w.deployWithoutWait(w.serviceApp("bad", depth, false)))
	c.writes = nil
	return w, c
}

func TestADeployThatChangesAnUnfinishedResourceIsNotRolledBack(t *testing.T) {
	for depth := range 3 {
		w, c := newCrashingWorld(t)
		w.succeeded(w.deployAll(w.webApp("good", depth, false)))
		before := string(encoded(w.cloud.live))
		c.failWithoutRollback(w, w.webApp("bad", depth, false))

		h := w.failed(w.deployAll(w.webApp("fixed", depth, true)), hasLive("Imagefixed", true), says(planHasNoRollback))

		w.holds(w.children(h.RunID)["App"], says("was not rolled back"), advises("`slipway deploy ", "`slipway rollback "))
		same(w, "the writes of the deploy", []string{"fixed"}, c.writes)

		c.writes = nil
		w.succeeded(w.rollBackApp())
		same(w, "the writes of the rollback", []string{"good"}, c.writes)
		same(w, "the resources", before, string(encoded(w.cloud.live)))
	}
}

func TestADeployFindsTheUnfinishedResourceThatNoWaitHasSkipped(t *testing.T) {
	for depth := range 3 {
		w, c := skippedService(t, depth)

		w.failed(w.deployAll(w.serviceApp("fixed", depth, true)), says(planHasNoRollback))

		same(w, "the writes", []string{"fixed"}, c.writes)
	}
}

func TestNoWaitKeepsItsRollbackBesideAnUnfinishedResource(t *testing.T) {
	for depth := range 3 {
		w, c := skippedService(t, depth)

		h := w.failed(w.deployWithoutWait(w.serviceApp("bad", depth, true, "Neighbor")), hasLive("Neighbor", false), silent(planHasNoRollback))

		same(w, "the rollback", runlog.RollbackComplete, w.children(h.RunID)["App"].Rollback)
		empty(t, c.writes, "it has written %v")
	}
}

func TestADeployThatOnlyTakesOverAWaitIsRolledBack(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	c.tripped = true
	next := webAt("bad")
	next["Resources"].(object)["Neighbor"] = showing("new")

	h := w.failed(w.deploy(next), marked("Service"), hasLive("Neighbor", false), hasLive("Imagegood", true))

	same(w, "the rollback", runlog.RollbackComplete, h.Rollback)
	empty(t, c.writes, "it has written %v")
}

func TestADeployThatRemovesAnUnfinishedResourceIsRolledBack(t *testing.T) {
	w, _, _ := cancelledWeb(t)

	h := w.failed(w.deploy(resources(object{"Neighbor": showing("new"), "Bad": failingAfter("Neighbor")})), hasLive("Neighbor", false))

	same(w, "the rollback", runlog.RollbackComplete, h.Rollback)
}

func TestNoRollbackOverwritesARepairWithTheCrashingVersion(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	w.changeByHand("Service", "good")

	h := w.failed(w.deployAll(w.webApp("fixed", 0, true)))

	w.holds(h, warns("Service", "may overwrite a repair by hand", "DisplayName"))
	if slices.Contains(c.writes, "bad") {
		t.Errorf("it has written %v", c.writes)
	}
}

func TestAPlanSuspectsNoRepairThatTheDeployWouldKeep(t *testing.T) {
	for _, live := range []string{"bad", "fixed"} {
		w, _, _ := cancelledWeb(t)
		w.changeByHand("Service", live)

		w.succeeded(w.deployAll(w.webApp("fixed", 0, false)), silent("repair by hand"))
	}
}

func TestARollbackRefusesAnUnfinishedTarget(t *testing.T) {
	for depth := range 3 {
		w, c := skippedService(t, depth)
		c.failWithoutRollback(w, w.serviceApp("bad2", depth, false))
		before := string(encoded(w.cloud.live))

		w.failed(w.rollBackApp(), warns("Service", "has never been stable"), advises("`slipway deploy "))

		same(w, "the resources", before, string(encoded(w.cloud.live)))
		w.succeeded(w.deployAll(w.serviceApp("fixed", depth, false)))
	}
}

func TestARollbackKeepsTheServiceThatReplacesAnUnfinishedOne(t *testing.T) {
	w, c := newCrashingWorld(t)
	version := func(name, image string) object {
		return object{"Service": topic(object{"TopicName": name, "DisplayName": image})}
	}
	w.succeeded(w.deploy(resources(version("one", "good"))))
	c.cancelled(w, w.submitDeploy(resources(version("one", "bad"))))
	w.succeeded(w.deploy(resources(version("one", "bad")), noWait), marked("Service"))
	fixed := version("two", "fixed")
	fixed["Bad"] = failingAfter("Service")
	w.failed(w.deploy(resources(fixed)))
	healthyID := w.record("App").Resources["Service"].PhysicalID

	w.failed(w.rollback(), marked(), says("has never been stable"))

	same(w, "the service", healthyID, w.record("App").Resources["Service"].PhysicalID)
}

func TestARollbackKeepsWhatAResourceUsesWhoseRevertHasFailed(t *testing.T) {
	w, c := newCrashingWorld(t)
	c.repaired = true
	w.succeeded(w.deploy(webAt("badOnlyLater")))
	c.repaired = false
	c.failWithoutRollback(w, appStack{name: "App", template: webAt("bad")})

	w.partial(w.rollback(), marked("Service"), hasLive("Imagebad", true))
}

func TestAFailedNestedStackKeepsTheDependenciesOfBothVersions(t *testing.T) {
	w, c := newCrashingWorld(t)
	w.succeeded(w.deployAll(w.webApp("good", 1, false)))

	c.failWithoutRollback(w, w.webApp("bad", 1, false))

	same(w, "the dependencies", []string{"Imagebad", "Imagegood"}, w.record("App").Resources["Kid"].Dependencies)
}

func TestARolledBackNestedStackWithoutOutputsHasNoChanges(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.webApp("one", 1, false)))

	w.failed(w.deployAll(w.webApp("two", 1, true)))

	empty(t, w.record("App").Resources["Kid"].UnsettledProperties, "%v are unsettled")
}
