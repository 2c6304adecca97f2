package run_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func madeAt(path string, resource object) object {
	return with(resource, object{"Metadata": object{"aws:cdk:path": path}})
}

func TestEveryEventOfAResourceSaysWhereItComesFrom(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Slow", script{takes: time.Minute})
	want := map[string]construct.Origin{
		"Slow": {ConstructPath: "App/Slow", Source: "/app/a.ts:3"}, "Bad": {ConstructPath: "App/Bad"}, "Late": {ConstructPath: "App/Late"},
	}
	h := w.finish(w.submit(order{
		template: resources(object{
			"Slow": topic(object{}), "Bad": madeAt("App/Bad", topic(object{"DisplayName": ref("Slow")})),
			"Late": madeAt("App/Late", topic(object{"DisplayName": ref("Bad")})),
		}),
		change: func(r *request.Request) {
			r.Stacks[0].Constructs = &construct.Tree{Resources: map[string]construct.Origin{"Slow": want["Slow"]}}
		},
	}))
	var outlined []string
	for _, e := range must(w.log.Events(t.Context(), h.RunID, ""))(w) {
		if e.Origin != want[e.LogicalID] {
			t.Errorf("%s comes from %v", e.ID, e.Origin)
		}
		if waited := e.Subject() == "Slow" && e.Type == runlog.OpDone; waited != (e.SettlingMs >= 60_000) {
			t.Errorf("%s has settled for %d ms", e.ID, e.SettlingMs)
		}
		if e.Outline != nil {
			for _, op := range e.Outline.Operations {
				outlined = append(outlined, op.ID+" "+op.ConstructPath+" "+strings.Join(op.After, ","))
			}
		}
	}
	slices.Sort(outlined)
	if !slices.Equal(outlined, []string{"Bad App/Bad Slow", "Late App/Late Bad", "Slow App/Slow ", "Slow.undo App/Slow "}) {
		t.Errorf("the outlines have %q", outlined)
	}
}

func TestTheLogNamesUpdatesAndDeletesAndOnlyThePlanHasValues(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"Stays": topic(object{"DisplayName": "before"}), "Goes": madeAt("App/Goes", topic(object{}))}))
	h := w.deploy(resources(object{"Stays": topic(object{"DisplayName": "afterwards"})}))
	log := string(encoded(must(w.log.Events(t.Context(), h.RunID, ""))(w)))
	if !strings.Contains(log, `"App/Goes"`) || !strings.Contains(log, `"DisplayName"`) || strings.Contains(log, "afterwards") {
		t.Errorf("the events are %s", log)
	}
	if c := must(w.engine.PlanViews(t.Context(), h.RunID))(w)[0].Changes; len(c) != 1 || c[0].Changes[0].New != "afterwards" {
		t.Errorf("the plan has %v", c)
	}
}
