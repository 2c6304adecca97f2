package run_test

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// crashing is a cloud in which a resource is not stable while its display name or launch configuration begins with "bad".
type crashing struct {
	*cloud
	// repaired makes every resource stable, and tripped makes the unstable ones fail.
	repaired, tripped bool
	// writes has the display names that updates have changed resources to.
	writes []string
	// onPoll is called before each poll of an unstable resource.
	onPoll func()
}

func newCrashingWorld(t *testing.T) (*world, *crashing) {
	w := newWorld(t)
	c := &crashing{cloud: w.cloud, onPoll: func() {}}
	w.engine.Providers = c
	return w, c
}

func (c *crashing) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return c, provider.RouteSDK, nil
}

func (c *crashing) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	p, err := c.cloud.Create(ctx, req)
	if err != nil || !p.Done {
		return p, err
	}
	return c.await(ctx, req, p.PhysicalID)
}

func (c *crashing) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if !reflect.DeepEqual(req.Previous, req.Properties) {
		c.writes = append(c.writes, fmt.Sprint(req.Properties["DisplayName"]))
		if p, err := c.cloud.Update(ctx, req); err != nil || !p.Done {
			return p, err
		}
	}
	return c.await(ctx, req, req.PhysicalID)
}

func (c *crashing) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	if h.Provider != "crashing" {
		return c.cloud.Poll(ctx, req, h)
	}

	c.onPoll()
	return c.await(ctx, req, strings.Trim(string(h.Data), `"`))
}

func (c *crashing) await(ctx context.Context, req provider.Request, id string) (provider.Progress, error) {
	req.PhysicalID = id
	live, err := c.Read(ctx, req)
	version := cmp.Or(live.Properties["DisplayName"], live.Properties["LaunchConfigurationName"])
	unstable := !c.repaired && strings.HasPrefix(fmt.Sprint(version), "bad")

	switch {
	case err != nil || !unstable || req.Wait == provider.WaitNone:
		return provider.Progress{Done: true, PhysicalID: id, Attributes: live.Attributes, Unstable: unstable}, err
	case c.tripped:
		return provider.Progress{}, &provider.Error{Kind: provider.KindFailed, Message: "its tasks crash", Unfinished: &provider.Unfinished{}}
	}

	handle := &provider.Handle{Version: 1, Provider: "crashing", Data: encoded(id), Passive: true}
	return provider.Progress{PhysicalID: id, Handle: handle, OnlyReads: true, RetryAfter: 5 * time.Second}, nil
}

// cancelled cancels a run at its first poll of an unstable resource, and expects it to end within a minute.
func (c *crashing) cancelled(w *world, m *machine) runlog.Header {
	w.Helper()
	var at time.Time
	c.onPoll = sync.OnceFunc(func() {
		at = w.clk.Now()
		w.cancel(m.runID)
	})

	h := w.cut(w.finish(m))
	w.withinAMinute(at)
	return h
}

func (w *world) withinAMinute(since time.Time) {
	w.Helper()
	if took := w.clk.Now().Sub(since); took > time.Minute {
		w.Errorf("getting out has taken %s", took)
	}
}

// webAt has a service, the image that it uses, and a resource that has to wait for it.
func webAt(version string) object {
	return resources(object{
		"Image" + version: showing("image"),
		"Service":         with(showing(version), object{"DependsOn": "Image" + version}),
		"Check":           with(showing("after "+version), object{"DependsOn": "Service"}),
	})
}

// cancelledWeb returns a world in which the update from the good version to the bad one was cancelled.
func cancelledWeb(t *testing.T) (*world, *crashing, runlog.Header) {
	w, c := newCrashingWorld(t)
	w.succeeded(w.deploy(webAt("good")))
	h := c.cancelled(w, w.submitDeploy(webAt("bad")))
	c.writes = nil
	return w, c, h
}

// marked checks which entries of App are unfinished.
func marked(ids ...string) so {
	return func(w *world, _ runlog.Header) string {
		found := slices.DeleteFunc(resourceIDs(w.record("App")), func(id string) bool { return unfinished.Of(w.record("App").Resources[id]) == nil })
		return unlike("the unfinished resources", strings.Join(ids, " "), strings.Join(found, " "))
	}
}

func (w *world) changeByHand(id, displayName string) {
	physicalID := w.record("App").Resources[id].PhysicalID
	r := w.cloud.live[physicalID]
	r.Properties = object{"DisplayName": displayName}
	w.cloud.live[physicalID] = r
}

func TestACancelledRunLeavesAnUnstableUpdateUnfinished(t *testing.T) {
	w, _, h := cancelledWeb(t)

	w.holds(h, marked("Service"), did(counts{Created: 1, Unfinished: 1, Skipped: 2}), journaled(state.ReasonInterrupted, 2))
	w.holds(h, recorded("Check", "Imagebad", "Imagegood", "Service"), advises("`slipway deploy ", "`slipway rollback "))
	same(w, "the result", []runlog.Unstable{{Stack: "App", LogicalID: "Service", Type: "AWS::SNS::Topic"}}, h.Unfinished)
	same(w, "the unsettled properties", []string{"DisplayName"}, w.record("App").Resources["Service"].UnsettledProperties)
}

func TestTheResultDoesNotAdviseReleasingWhatARollbackReturnsTo(t *testing.T) {
	w, c := newCrashingWorld(t)
	app := func(version string) object {
		return one("Service", topic(object{"TopicName": version, "DisplayName": version}))
	}
	w.succeeded(w.deploy(app("good")))

	w.holds(c.cancelled(w, w.submitDeploy(app("bad"))), awaits(1), silent("still exists"))

	w.succeeded(w.rollback(), marked(), lives(1))
	w.hasProperty("Service", "DisplayName", "good")
}

func TestARollbackRevertsAnUnfinishedUpdateThatAReadDoesNotShowYet(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	w.changeByHand("Service", "good")

	w.succeeded(w.rollback(), marked(), noJournal, recorded("Check", "Imagegood", "Service"))

	same(w, "the writes", []string{"good"}, c.writes)
}

func TestAFailedRevertIsSentAgainAlthoughAReadShowsTheOldValue(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	w.changeByHand("Service", "good")
	w.cloud.script("update Service", script{fails: failsFirst()})
	w.partial(w.rollback(), marked("Service"))

	w.succeeded(w.rollback(), marked())

	same(w, "the writes", []string{"good", "good"}, c.writes)
}

func TestTheSameDeployTakesOverTheWait(t *testing.T) {
	t.Run("it can be cancelled again", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		w.holds(c.cancelled(w, w.submitDeploy(webAt("bad"))), marked("Service"), lives(4))
		empty(t, c.writes, "it has written %v")
	})

	t.Run("a repair by hand counts", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		c.onPoll = func() { c.repaired = true }
		w.succeeded(w.deploy(webAt("bad")), marked(), lives(3), noJournal)
		same(w, "the writes", []string{"after bad"}, c.writes)
	})

	t.Run("it sends what AWS has reverted", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		w.changeByHand("Service", "good")
		c.repaired = true
		w.succeeded(w.deploy(webAt("bad")), marked())
		same(w, "the writes", []string{"bad", "after bad"}, c.writes)
	})

	t.Run("its failure deletes nothing, and a rollback still works", func(t *testing.T) {
		w, c, _ := cancelledWeb(t)
		c.tripped = true
		w.failed(w.deploy(webAt("bad")), marked("Service"), lives(4), advises("correct the app", "`slipway rollback "))
		w.succeeded(w.rollback(), marked(), noJournal)
		same(w, "the writes", []string{"good"}, c.writes)
	})
}

func TestNoWaitSkipsAnUnfinishedUpdateAndPostponesTheDeletes(t *testing.T) {
	w, c, _ := cancelledWeb(t)

	h := w.succeeded(w.deploy(webAt("bad"), func(o *request.Options) { o.Wait = provider.WaitNone }), marked("Service"), lives(4))

	same(w, "the writes", []string{"after bad"}, c.writes)
	equal(t, 1, len(h.Unstable), "%d resources count as unstable")

	c.repaired = true
	w.succeeded(w.deploy(webAt("bad")), marked(), lives(3))
}

func TestTheDeployThatRepeatsACutOffUpdateMakesThePostponedDeletes(t *testing.T) {
	w, c, _ := cancelledWeb(t)
	w.succeeded(w.deploy(webAt("bad"), func(o *request.Options) { o.Wait = provider.WaitNone }), lives(4))
	w.failed(w.forceOut("update Service", webAt("next")), marked("Service"))
	c.repaired = true

	w.succeeded(w.deploy(webAt("next")), marked(), lives(3))
}

func TestAnUpdateThatFailsAfterItsLastWriteIsUnfinished(t *testing.T) {
	w, c := newCrashingWorld(t)
	w.succeeded(w.deploy(webAt("good")))
	c.tripped = true

	w.failed(w.deploy(webAt("bad")), marked(), lives(3), journaled(state.ReasonRollbackClean, 0))
	w.failed(w.deploy(webAt("bad"), noRollback), marked("Service"))
	w.failed(w.deploy(webAt("bad"), noRollback), marked("Service"))
	w.succeeded(w.rollback(), marked(), lives(3))

	same(w, "the writes", []string{"bad", "good", "bad", "good"}, c.writes)
}

func TestAnUnfinishedCreateIsAnOrdinaryEntryWhoseAttributesAreUnknown(t *testing.T) {
	w, c := newCrashingWorld(t)
	app := resources(object{"Service": showing("bad"), "Reader": showing(att("Service", "TopicName"))})
	w.engine.Providers = unreadable{c}
	w.holds(c.cancelled(w, w.submitDeploy(app)), marked("Service"), awaits(0))
	w.engine.Providers = c

	c.tripped = true
	w.failed(w.deploy(app), marked("Service"), lives(1), advises("--recreate Service"))

	c.repaired = true
	w.succeeded(w.deploy(app), marked(), lives(2))
	w.hasProperty("Reader", "DisplayName", "Service-1")
}

// unreadable denies the engine's own reads.
type unreadable struct{ *crashing }

func (u unreadable) For(string, provider.Route, []string) (provider.Provider, provider.Route, error) {
	return u, provider.RouteSDK, nil
}

func (unreadable) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{}, &provider.Error{Kind: provider.KindAccessDenied}
}

func TestAFailureEndsTheWaitsOfItsStackAndOfTheNestedOnes(t *testing.T) {
	for _, nestedID := range []string{"Other", "Service", "Bad"} {
		t.Run("the nested stack has "+nestedID, func(t *testing.T) {
			w, _ := newCrashingWorld(t)
			app := func(outer object) appStack {
				inner := object{"Inner": showing("inner")}
				if r := outer[nestedID]; r != nil {
					inner[nestedID] = r
					delete(outer, nestedID)
				}
				kid, nested := w.nesting(resources(inner), nil, nil)
				outer["Kid"] = kid
				return appStack{name: "App", template: resources(outer), nested: nested}
			}
			w.succeeded(w.deployAll(app(object{"Service": showing("good")})))
			before := string(encoded(w.cloud.live))
			w.cloud.script("create Bad", script{takes: time.Minute, fails: fails(provider.KindInvalid)})

			h := w.failed(w.deployAll(app(object{"Service": showing("bad"), "Bad": showing("new")})), marked())

			same(w, "the resources", before, string(encoded(w.cloud.live)))
			if !strings.Contains(h.Failure.Detail, "refused by the test") {
				t.Errorf("the failure is %+v, and not its cause", h.Failure)
			}
		})
	}
}

func TestOnlyACommandEndsTheWaitsOfADeadRun(t *testing.T) {
	for name, command := range map[string]func(*world) runlog.Header{
		"rollback": func(w *world) runlog.Header { return w.rollback() },
		"deploy":   func(w *world) runlog.Header { return w.deploy(webAt("good")) },
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := newCrashingWorld(t)
			w.succeeded(w.deploy(webAt("good")))
			m := w.submitDeploy(webAt("bad"))
			m.until(m.atItem("Service"))
			m.step()
			m.stop()

			equal(t, false, must(w.settleOnce(w.engine, m.runID))(t).Settled, "the janitor has ended the run: %v")

			began := w.clk.Now()
			w.succeeded(command(w), marked(), lives(3))
			w.withinAMinute(began)
			w.hasProperty("Service", "DisplayName", "good")
			same(w, "the failure of the dead run", "interrupted", w.header(m.runID).Failure.Code)
		})
	}
}

func TestAWaitThatIsKeptNamesItsWayOut(t *testing.T) {
	w := newWorld(t)
	w.reports(func(p *provider.Progress, _ provider.Request, _ time.Duration) {
		p.Outstanding.Deadline = time.Date(2026, 11, 29, 22, 5, 0, 0, time.UTC)
	})
	m := w.submitDeploy(line())
	m.until(m.atItem("A"))
	w.cancel(m.runID)

	h := w.cut(w.finish(m), marked(), recorded("A"))

	want := "the run is stopping, but has to wait because the operation has writes left, until Nov 29 22:05 UTC at most; " +
		"`slipway force-unlock " + account + "/" + region + "/App` gives it up"
	same(w, "the progress", []string{want}, w.waitedFor(h))
}

func TestAWaitForADeleteByCloudControlOffersNoForcedUnlock(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{CloudControl: w.cloud, Provisionable: func(string) bool { return true }}
	w.succeeded(w.deploy(one("A", topic(object{}))))
	w.cloud.script("delete A", script{takes: 15 * time.Minute})
	m := w.submit(order{command: runlog.CommandDestroy})
	m.until(m.atItem("A"))
	w.cancel(m.runID)

	h := w.finish(m)

	want := "the run is stopping, but has to wait because Cloud Control has not finished the request, up to AWS's own time limit; " +
		"Slipway can't give up a delete that Cloud Control has accepted"
	same(w, "the progress", []string{want}, w.waitedFor(h))
}

func TestACancelledRunThatCouldNotStopAVersionKeepsItsJournal(t *testing.T) {
	w := newWorld(t)
	w.reports(func(p *provider.Progress, _ provider.Request, elapsed time.Duration) {
		if elapsed < time.Minute {
			p.Outstanding.Leaves = "a canary"
		}
	})
	m := w.submitDeploy(one("A", topic(object{})))
	m.until(m.atItem("A"))

	w.cancel(m.runID)

	w.cut(w.finish(m), journaled(state.ReasonInterrupted, 1))
}

// forceOut unlocks App by force while a deploy has a wait for Service that it would keep, and recovers that deploy.
func (w *world) forceOut(step string, app object) runlog.Header {
	w.Helper()
	w.cloud.script(step, script{takes: 24 * time.Hour})
	m := w.submitDeploy(app)
	m.until(m.atItem("Service"))
	m.step()
	m.stop()

	began := w.clk.Now()
	if err := w.engine.Revoke(w.Context(), m.runID); err != nil {
		w.Fatal(err)
	}
	w.unlock("App")
	w.settle(w.engine, m.runID)
	w.withinAMinute(began)

	w.cloud.script(step, script{})
	return w.header(m.runID)
}

func TestAForcedUnlockGivesUpACreateAndKeepsItsResource(t *testing.T) {
	w, _ := newCrashingWorld(t)

	w.failed(w.forceOut("create Service", webAt("good")), marked("Service"), awaits(0))

	w.succeeded(w.deploy(webAt("good")), marked(), lives(3))
}

func TestAPlainRollbackRevertsAnUpdateThatAForcedUnlockHasCutOff(t *testing.T) {
	w, c := newCrashingWorld(t)
	w.succeeded(w.deploy(webAt("good")))
	w.failed(w.forceOut("update Service", webAt("next")), marked("Service"), says("its outcome is unknown"))
	w.changeByHand("Service", "good")

	w.succeeded(w.rollback(), marked(), lives(3))

	same(w, "the writes", []string{"next", "good"}, c.writes)
}

func TestAForcedUnlockDoesNotAdoptACustomNameThatCloudControlReports(t *testing.T) {
	w := newWorld(t)
	w.engine.Providers = &provider.Registry{CloudControl: w.cloud, Provisionable: func(string) bool { return true }}
	w.strays = true

	h := w.forceOut("create Service", one("Service", topic(object{"TopicName": "shared"})))

	w.failed(h, recorded(), says("may still have Service-1"))
}

func TestAHandlerGetsTheRecordedPropertiesAfterAForcedUnlock(t *testing.T) {
	for _, next := range []string{"fixed", "bad", "good"} {
		t.Run("the next version is "+next, func(t *testing.T) {
			version := func(v string) object { return one("Service", handled(firstHandler, v)) }
			w := newWorld(t)
			w.succeeded(w.deploy(version("good")))
			w.failed(w.forceOut("update Service", version("bad")), marked("Service"))
			w.cloud.forget()

			w.succeeded(w.deploy(version(next)), marked())

			updates := w.cloud.steps("update Service")
			if len(updates) != 1 {
				t.Fatalf("the handler got %d updates, want one", len(updates))
			}
			same[any](w, "the old value", "good", updates[0].previous["V"])
			same[any](w, "the new value", next, updates[0].properties["V"])
		})
	}
}
