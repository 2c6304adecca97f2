package run_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// data is a resource that is retained.
func data(properties object) object {
	return with(topic(properties), object{"DeletionPolicy": "Retain"})
}

// orphaned is a world in which a rollback has left the retained resource Data of a first deploy in AWS.
func orphaned(t *testing.T, title ...any) *world {
	t.Helper()
	w := newWorld(t, title...)
	h := w.deploy(resources(object{"Data": data(object{"DisplayName": "one"}), "Bad": with(topic(object{}), object{"DependsOn": "Data"})}))
	w.failed(h, orphans("Data"), lives(1))
	w.cloud.forget()
	return w
}

// planOf is what a plan run shows of the stack.
func planOf(w *world, template object) plan.StackView {
	w.Helper()
	m := w.submit(order{command: runlog.CommandPlan, template: template, change: func(r *request.Request) { r.Of = runlog.CommandDeploy }})
	h := w.header(m.runID)
	h.Kind = runlog.KindDeployment
	must(w.log.UpdateHeader(w.Context(), h))(w)
	w.finish(m)
	views, err := w.engine.PlanViews(w.Context(), m.runID)
	if err != nil || len(views) != 1 {
		w.Fatalf("%d plans, %v: %s", len(views), err, w.story(m.runID))
	}
	return views[0]
}

func TestTheNextDeployAdoptsAnOrphan(t *testing.T) {
	for _, c := range []struct {
		name  string
		now   object
		shown diff.Action
		steps []string
	}{
		{"as it is", object{"DisplayName": "one"}, diff.ActionNone, []string{"create Reader"}},
		{"with a change", object{"DisplayName": "two"}, diff.ActionUpdate, []string{"update Data", "create Reader"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := orphaned(t)
			id := w.record("App").Orphans[0].Resource.PhysicalID
			template := resources(object{"Data": data(c.now), "Reader": queue(object{"KmsMasterKeyId": ref("Data")})})
			changes := planOf(w, template).Changes
			i := slices.IndexFunc(changes, func(ch diff.Change) bool { return ch.LogicalID == "Data" })
			if len(changes) != 2 || i < 0 || changes[i].Action != c.shown || !changes[i].Adopted {
				t.Fatalf("the plan shows %+v", changes)
			}
			w.succeeded(w.deploy(template), orphans(), calls(c.steps...))
			rec := w.record("App")
			equal(t, id, rec.Resources["Data"].PhysicalID, "Data is %s")
			equal(t, id, rec.Resources["Reader"].Properties["KmsMasterKeyId"], "Reader reads %v")
			w.succeeded(w.deploy(template), did(counts{Unchanged: 2}))
		})
	}
}

func TestAnOrphanThatIsGoneIsRecreated(t *testing.T) {
	w := orphaned(t)
	delete(w.cloud.live, w.record("App").Orphans[0].Resource.PhysicalID)
	w.succeeded(w.deploy(one("Data", data(object{"DisplayName": "one"}))), warns("Data"), orphans(), recorded("Data"))
}

func TestAnOrphanOfAnotherKindStaysOne(t *testing.T) {
	for name, now := range map[string]object{
		"another type":             queue(object{}),
		"a replacement of it":      data(object{"DisplayName": "one", "FifoTopic": true}),
		"nothing in its place":     nil,
		"what is conditioned away": with(data(object{}), object{"Condition": "Never"}),
	} {
		t.Run(name, func(t *testing.T) {
			w := orphaned(t)
			was := w.record("App").Orphans
			r := object{"Other": topic(object{})}
			if now != nil {
				r["Data"] = now
			}
			template := resources(r)
			template["Conditions"] = object{"Never": object{"Fn::Equals": []any{"a", "b"}}}
			w.succeeded(w.deploy(template), warns("Data"))
			same(w, "orphans", was, w.record("App").Orphans)
		})
	}
}

func TestAnAdoptionThatFailsLosesNothing(t *testing.T) {
	w := orphaned(t)
	id := w.record("App").Orphans[0].Resource.PhysicalID
	next := resources(object{"Data": data(object{"DisplayName": "two"}), "Bad": with(topic(object{}), object{"DependsOn": "Data"})})
	w.failed(w.deploy(next), recorded(), orphans("Data"))
	is := w.record("App").Orphans[0].Resource
	equal(t, id, is.PhysicalID, "Data is %s")
	equal(t, "one", is.Properties["DisplayName"], "Data has %v")
}

func TestADestroyKeepsOrphansAndNamesThem(t *testing.T) {
	w := orphaned(t)
	w.cloud.script("create Bad", script{})
	w.deploy(one("Other", topic(object{})))
	w.succeeded(w.destroy(), warns("Data"), orphans("Data"), recorded())
	w.succeeded(w.finish(w.submit(order{command: runlog.CommandDestroy, options: request.Options{DeleteRetained: true}})), unrecorded, lives(0))
}

// TestAnInterruptedAdoptionIsResumed at every point.
func TestAnInterruptedAdoptionIsResumed(t *testing.T) {
	template := resources(object{"Data": data(object{"DisplayName": "two"}), "Reader": queue(object{"KmsMasterKeyId": ref("Data")})})
	for at := 0; ; at++ {
		w := orphaned(t, "point ", at)
		m := w.submitDeploy(template)
		if !m.proceed(at) {
			return
		}
		m.buried()
		w.succeeded(w.deploy(template), orphans(), recorded("Data", "Reader"))
		empty(w, w.cloud.steps("create Data"), "Data was made anew: %+v")
	}
}

func TestARollbackMakesAnAdoptedOrphanAnOrphanAgain(t *testing.T) {
	failing := object{"Kept": with(topic(object{}), object{"DeletionPolicy": "Retain"})}
	bad := with(topic(object{}), object{"DependsOn": "Kept"})
	w := newWorld(t)
	for range 2 {
		w.failed(w.deploy(resources(with(object{"Bad": bad}, failing))), recorded(), orphans("Kept"), lives(1))
	}

	w = newWorld(t, "in a nested stack")
	kid, inner := w.nesting(resources(failing), nil, nil)
	for range 2 {
		w.failed(w.deployAll(appStack{name: "App", template: resources(object{"Kept": kid, "Bad": bad}), nested: map[string]request.Nested{"Kept": inner["Kid"]}}), lives(1))
		rec := w.record("App~Kept")
		same(w, "its resources and orphans", [2]int{0, 1}, [2]int{len(rec.Resources), len(rec.Orphans)})
	}
}
