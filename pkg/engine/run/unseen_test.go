package run_test

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// failingTasks is a cloud whose reads report that a service's tasks fail, for as long as the cloud is unstable.
type failingTasks struct{ *cloud }

func (c failingTasks) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return c, provider.RouteSDK, nil
}

func (c failingTasks) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := c.cloud.Read(ctx, req)
	found.Failing = found.Unstable
	return found, err
}

func (w *world) deployWaiting(mode provider.WaitMode, stacks ...appStack) runlog.Header {
	w.Helper()
	w.cloud.forget()
	return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks, options: request.Options{Wait: mode}}))
}

// placed returns the stack App with the resources outer. The resources inner are in it too, or else in a nested stack.
func (w *world) placed(nested bool, outer, inner object) appStack {
	if !nested {
		return appStack{name: "App", template: resources(with(with(object{}, outer), inner))}
	}
	return withKid(w, resources(with(object{"Stays": topic(object{})}, outer)), resources(inner), nil)[0]
}

// runningImage is a service that has no dependency.
func runningImage(image string) object {
	return object{"Service": typed("ECS::Service", object{"TaskDefinition": image})}
}

func unrelated() object { return object{"Unrelated": topic(object{})} }

// layouts has each way to place a service and another resource on the two sides of a nested stack's edge.
var layouts = map[string]func(w *world, service, other object) appStack{
	"in one stack":          func(w *world, service, other object) appStack { return w.placed(false, other, service) },
	"the service is nested": func(w *world, service, other object) appStack { return w.placed(true, other, service) },
	"the other resource is nested": func(w *world, service, other object) appStack {
		return w.placed(true, service, with(object{"Inner": topic(object{})}, other))
	},
}

func TestADeployWaitsForAServiceBeforeAnyDelete(t *testing.T) {
	for name, layout := range layouts {
		w := newHotswapWorld(t, name)
		w.succeeded(w.deployAll(layout(w, runningImage("1"), unrelated())))
		waits := recordFullWaits(w)

		w.succeeded(w.deployAll(layout(w, runningImage("2"), nil)), hasLive("Unrelated", false))

		same(w, "the service is awaited", true, strings.Contains(waits.take(), "update Service"))
	}
}

func TestEveryDeleteIsPostponedUntilARememberedServiceIsStable(t *testing.T) {
	for name, layout := range layouts {
		w := newHotswapWorld(t, name)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(layout(w, runningImage("1"), unrelated())))
		w.succeeded(w.deployAll(layout(w, runningImage("2"), unrelated())))

		w.cloud.unstable = true
		for range 2 {
			w.succeeded(w.deployAll(layout(w, runningImage("2"), nil)), hasLive("Unrelated", true), says("does not delete Unrelated yet"))
		}

		w.cloud.unstable = false
		w.succeeded(w.deployAll(layout(w, runningImage("2"), nil)), hasLive("Unrelated", false))
		same(w, "the full waits", "", waits.take())
	}
}

func TestNoWaitPostponesEveryDelete(t *testing.T) {
	for name, layout := range layouts {
		w := newHotswapWorld(t, name)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(layout(w, runningImage("1"), unrelated())))

		w.succeeded(w.deployWaiting(provider.WaitNone, layout(w, runningImage("2"), nil)), hasLive("Unrelated", true))

		// A new change does not postpone the delete again, and the delete causes no wait.
		w.succeeded(w.deployAll(layout(w, runningImage("3"), nil)), hasLive("Unrelated", false))
		same(w, "the full waits", "", waits.take())
	}
}

func TestOnlyTheCleanupsThatFollowAServiceWaitForIt(t *testing.T) {
	for first, want := range map[string]string{"App": "update Service", "Other": "update Service", "neither": ""} {
		version := func(image string, more object) []appStack {
			web := appStack{name: "App", template: resources(runningImage(image))}
			other := appStack{name: "Other", template: resources(with(object{"Stays": topic(object{})}, more))}
			if first == "App" {
				other.dependsOn = []string{"App"}
				return []appStack{web, other}
			}
			if first == "Other" {
				web.dependsOn = []string{"Other"}
			}
			return []appStack{other, web}
		}
		w := newHotswapWorld(t, first+" is deployed first")
		w.succeeded(w.deployAll(version("1", unrelated())...))
		waits := recordFullWaits(w)

		w.succeeded(w.deployAll(version("2", nil)...), hasLive("Unrelated", false))

		same(w, "the full waits", want, waits.take())
	}
}

func TestTheSidecarRemembersAServiceUntilADeployHasSeenItStable(t *testing.T) {
	w := newHotswapWorld(t)
	recordFullWaits(w)
	remembered := func() int { return len(w.sidecar().Extensions.Unstable.Get()) }
	version := func(image string, more object) object { return resources(with(runningImage(image), more)) }

	w.succeeded(w.deploy(version("1", nil)))
	same(w, "what a create leaves", 1, remembered())

	w.cloud.unstable = true
	w.succeeded(w.deploy(version("1", unrelated())), warns("Service", "has not been seen stable"), advises("/App --full-wait`"))
	same(w, "what is left while the service is not stable", 1, remembered())

	w.cloud.unstable = false
	w.succeeded(w.deploy(version("1", nil)), silent("Service"))
	same(w, "what is left once it is stable", 0, remembered())

	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(version("2", object{"Bad": failingAfter("Service")})))
	same(w, "what a rollback leaves", 1, remembered())
}

func TestADamagedListOfUnstableResourcesHasEveryService(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(resources(with(runningImage("1"), unrelated()))))
	sidecar, etag, err := w.states.LoadSidecar(t.Context(), "App", region)
	if err != nil {
		t.Fatal(err)
	}
	sidecar.Extensions.Unstable = state.Field[[]string](`{"not":"a list"}`)
	must(w.states.SaveSidecar(t.Context(), sidecar, etag))(w)
	w.cloud.unstable = true

	w.succeeded(w.deploy(resources(runningImage("1"))), hasLive("Unrelated", true))
}

func TestADeployBesideFailingTasksIsPartial(t *testing.T) {
	for _, nested := range []bool{false, true} {
		w := newHotswapWorld(t, "nested: ", nested)
		w.engine.Providers = failingTasks{w.cloud}
		recordFullWaits(w)
		w.succeeded(w.deployAll(w.placed(nested, nil, runningImage("bad"))))
		w.cloud.unstable = true

		h := w.partial(w.deployAll(w.placed(nested, nil, runningImage("bad"))), calls(), says("Service has been failing since an earlier deploy"))
		same(w, "the failure is not_in_force", true, h.Failure.HasCode(codes.NotInForce))
		w.partial(w.deployAll(w.placed(nested, unrelated(), runningImage("bad"))), hasLive("Unrelated", true))

		w.succeeded(w.deployAll(w.placed(nested, unrelated(), runningImage("fixed"))))
	}
}

func TestFullWaitTakesOverTheWaitForARememberedService(t *testing.T) {
	for _, nested := range []bool{false, true} {
		w := newHotswapWorld(t, "nested: ", nested)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(w.placed(nested, unrelated(), runningImage("1"))))
		w.cloud.unstable = true

		w.succeeded(w.deployWaiting(provider.WaitFull, w.placed(nested, nil, runningImage("1"))), hasLive("Unrelated", false))
		same(w, "the service is awaited", true, strings.Contains(waits.take(), "update Service"))

		w.succeeded(w.deployWaiting(provider.WaitFull, w.placed(nested, nil, runningImage("1"))), calls())
	}
}

func TestADeleteThatWaitsForAServiceNeedsConsentOnce(t *testing.T) {
	jobs := object{"Jobs": queue(object{})}
	w := newHotswapWorld(t)
	recordFullWaits(w)
	w.succeeded(w.deployAll(w.placed(false, jobs, runningImage("1"))))
	w.cloud.unstable = true

	w.succeeded(w.deployApp(allowingLossOf("App/Jobs"), w.placed(false, nil, runningImage("1"))), hasLive("Jobs", true))
	w.succeeded(w.deployAll(w.placed(false, nil, runningImage("1"))), hasLive("Jobs", true))

	w.cloud.unstable = false
	w.succeeded(w.deployAll(w.placed(false, nil, runningImage("1"))), calls("delete Jobs"))
}

func TestANewImageLeavesTheOldDeploymentOfAnAPIToTheNextDeploy(t *testing.T) {
	version := func(v string) appStack {
		return appStack{name: "App", template: restAPI("Snapshot"+v, with(runningImage(v), object{"Get": restMethod(ref("Api"), v)}))}
	}
	w := newHotswapWorld(t)
	waits := recordFullWaits(w)
	w.succeeded(w.deployAll(version("1")))

	w.succeeded(w.deployAll(version("2")), hasLive("Snapshot1", true))
	same(w, "the full waits", "", waits.take())

	// The old deployment must not make a rollback look as if it had left the routes unserved.
	failing := version("3")
	failing.template["Resources"].(object)["Bad"] = failingAfter("Snapshot3")
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deployAll(failing))

	w.succeeded(w.deployAll(version("2")), calls("delete Snapshot1"))
}

func TestARollbackWaitsForAServiceBeforeAnyDelete(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(resources(runningImage("1"))))
	waits := recordFullWaits(w)
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})

	next := with(with(runningImage("2"), unrelated()), object{"Bad": dependingOn(topic(object{}), "Service", "Unrelated")})
	w.failed(w.deploy(resources(next)), hasLive("Unrelated", false))

	same(w, "the full waits", "update Service", waits.take())
}

// failWithoutRecord changes a service in a deploy that fails, and leaves the sidecars as 0.11.0 did.
func (w *world) failWithoutRecord(layout func(w *world, service, other object) appStack) {
	w.Helper()
	w.succeeded(w.deployWaiting(provider.WaitFull, layout(w, runningImage("1"), unrelated())))

	failing := layout(w, runningImage("2"), unrelated())
	last := "Kid"
	if failing.template["Resources"].(object)["Service"] != nil {
		last = "Service"
	}
	w.failed(w.deployApp(request.Options{NoRollback: true}, failingLast(failing, last)))

	for _, stack := range []string{"App", "App~Kid"} {
		sidecar, etag, err := w.states.LoadSidecar(w.Context(), stack, region)
		if state.IsNotFound(err) {
			continue
		}
		must(sidecar, err)(w).Extensions.Unstable.SetOrClear(nil, false)
		must(w.states.SaveSidecar(w.Context(), sidecar, etag))(w)
	}
	w.cloud.unstable = true
}

func TestAServiceThatOnlyTheJournalListsHasNotBeenSeenStable(t *testing.T) {
	for name, layout := range layouts {
		for _, deployBetween := range []bool{false, true} {
			w := newWorld(t, name, ", with a deploy between: ", deployBetween)
			recordFullWaits(w)
			w.failWithoutRecord(layout)
			if deployBetween { // It deletes the journal.
				w.succeeded(w.deployAll(layout(w, runningImage("2"), unrelated())))
			}

			w.succeeded(w.deployAll(layout(w, runningImage("2"), nil)), hasLive("Unrelated", true))

			w.cloud.unstable = false
			w.succeeded(w.deployAll(layout(w, runningImage("2"), nil)), hasLive("Unrelated", false))
		}
	}
}

func TestFullWaitTakesOverTheWaitForAServiceThatOnlyTheJournalLists(t *testing.T) {
	for name, layout := range layouts {
		w := newWorld(t, name)
		waits := recordFullWaits(w)
		w.failWithoutRecord(layout)
		waits.take()

		w.succeeded(w.deployWaiting(provider.WaitFull, layout(w, runningImage("2"), nil)), hasLive("Unrelated", false))

		same(w, "the service is awaited", true, strings.Contains(waits.take(), "update Service"))
	}
}
