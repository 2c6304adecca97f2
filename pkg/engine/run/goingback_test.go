package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// webApp returns an app with the service of webAt, in as many nested stacks as depth says. The outermost stack has the image, and a
// resource that fails afterwards if fails is true.
func (w *world) webApp(version string, depth int, fails bool) appStack {
	s := appStack{name: "App"}
	id := "Service"
	user := showing(version)
	for range depth {
		user, s.nested = w.nesting(one(id, user), nil, s.nested)
		id = "Kid"
	}

	all := object{"Image" + version: showing("image"), id: with(user, object{"DependsOn": "Image" + version})}
	if fails {
		all["Bad"] = failingAfter(id)
	}
	s.template = resources(all)
	return s
}

// failWithoutRollback deploys a version that fails. A service that does not stabilize stays unfinished.
func (c *crashing) failWithoutRollback(w *world, s appStack) {
	w.Helper()
	c.tripped = true
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})))
	c.writes = nil
}

// hasLive checks whether the cloud has a resource with a logical ID.
func hasLive(logicalID string, want bool) so {
	return func(w *world, _ runlog.Header) string {
		found := slices.ContainsFunc(w.cloud.exists(), func(id string) bool { return strings.HasPrefix(id, logicalID+"-") })
		return unlike("whether "+logicalID+" exists", want, found)
	}
}

func TestARollbackOfSeveralDeploysSendsOnlyItsTarget(t *testing.T) {
	for depth := range 3 {
		w, c := newCrashingWorld(t)
		w.succeeded(w.deployAll(w.webApp("good", depth, false)))
		before := string(encoded(w.cloud.live))
		for _, version := range []string{"bad", "bad2", "bad3"} {
			c.failWithoutRollback(w, w.webApp(version, depth, false))
		}

		w.succeeded(w.rollBackApp())

		same(w, "the writes", []string{"good"}, c.writes)
		same(w, "the resources", before, string(encoded(w.cloud.live)))
		w.noJournals()
	}
}

func TestARollbackDeletesANewServiceWithoutRevertingItsUpdates(t *testing.T) {
	for depth := range 3 {
		w, c := newCrashingWorld(t)
		c.failWithoutRollback(w, w.webApp("first", depth, true))
		c.failWithoutRollback(w, w.webApp("bad", depth, false))
		c.failWithoutRollback(w, w.webApp("bad2", depth, false))

		w.succeeded(w.rollBackApp(), lives(0), unrecorded)

		empty(t, c.writes, "it has written %v")
		w.noJournals()
	}
}

func TestANestedStackHasAStateAsLongAsItsParentListsIt(t *testing.T) {
	w, c := newCrashingWorld(t)
	c.failWithoutRollback(w, w.webApp("first", 1, true))
	c.failWithoutRollback(w, w.webApp("bad", 1, false))
	m := w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})
	w.faults.meanwhile("delete cdkd/App~Kid/eu-west-1/state.json", func() {
		if _, err := w.log.Op(t.Context(), w.children(m.runID)["App"].RunID, "Kid.2.undo"); err != nil {
			t.Errorf("the state is deleted before the delete in the parent has begun: %v", err)
		}
	})

	w.succeeded(w.finish(m), lives(0), unrecorded)
}

func TestSegmentsLeaveTheJournalNewestFirst(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	c.cancelled(w, w.submitDeploy(webAt("bad2")))
	w.cloud.script("delete Imagebad2", script{fails: failsFirst()})

	w.partial(w.rollback())
	equal(t, 2, len(w.journal().Segments), "%d segments are left")

	c.writes = nil
	w.succeeded(w.rollback(), noJournal, recorded("Check", "Imagegood", "Service"))
	empty(t, c.writes, "it has written %v")
}

func TestARollbackFindsANestedStackWhoseOwnRollbackHasFailed(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deployAll(w.levels("1", 0)))
	first := w.asLevelsAre()
	second := w.levels("2", 3)
	second.template["Resources"].(object)["Other"] = showing("other")
	w.cloud.script("create Other", script{takes: time.Minute, fails: fails(provider.KindInvalid)})
	w.cloud.script("delete Only2", script{fails: failsFirst()})
	w.failed(w.deployAll(second), hasLive("Only2", true))

	w.succeeded(w.rollBackApp(), first)

	w.noJournals()
}

// revertWaits records the wait modes of the updates of rollbacks.
type revertWaits struct {
	*crashing
	modes []provider.WaitMode
}

func (m *revertWaits) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return m, provider.RouteSDK, nil
}

func (m *revertWaits) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if req.Undoing {
		m.modes = append(m.modes, req.Wait)
	}
	return m.crashing.Update(ctx, req)
}

func TestARollbackTakesOverTheWaitForAnUnfinishedRevert(t *testing.T) {
	w, c := newCrashingWorld(t)
	c.repaired = true
	w.succeeded(w.deploy(one("Service", showing("bad only later"))))
	c.repaired = false
	c.cancelled(w, w.submitDeploy(one("Service", showing("bad"))))
	c.tripped = true
	w.partial(w.rollback(), marked("Service"))
	waits := &revertWaits{crashing: c}
	w.engine.Providers = waits
	c.repaired = true

	w.succeeded(w.rollback(), marked(), noJournal)

	same(w, "the waits", []provider.WaitMode{provider.WaitFull}, waits.modes)
}

func TestANestedStacksOwnRollbackWaitsForItsService(t *testing.T) {
	w, c := newCrashingWorld(t)
	version := func(count int, inner object) appStack {
		inner["Service"] = object{"Type": "AWS::ECS::Service", "Properties": object{"DesiredCount": count}}
		kid, nested := w.nesting(resources(inner), nil, nil)
		return appStack{name: "App", template: one("Kid", kid), nested: nested}
	}
	w.succeeded(w.deployAll(version(1, object{})))
	waits := &revertWaits{crashing: c}
	w.engine.Providers = waits

	w.failed(w.deployAll(version(2, object{"Bad": failingAfter("Service")})))

	same(w, "the waits", []provider.WaitMode{provider.WaitFull}, waits.modes)
}

func TestNoWaitKeepsPostponingTheDeletesOfAnUnfinishedUpdate(t *testing.T) {
	w, _, _ := cancelledWeb(t)

	for range 2 {
		w.succeeded(w.deploy(webAt("bad"), func(o *request.Options) { o.Wait = provider.WaitNone }), marked("Service"), hasLive("Imagegood", true))
	}
}
