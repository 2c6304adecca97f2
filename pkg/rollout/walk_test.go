package rollout

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestT55EventsComeInOrder(t *testing.T) {
	w := newWorld(t, handler(`return report(["web"], lambda service: None)`))
	if err := w.run(flow(stage("staging", wait, rolls), wait)); err != nil {
		t.Fatal(err)
	}
	roll := `"environment":"stg","position":[0,1],"stage_name":"staging"`
	want := []string{
		`stage_started {"position":[0],"stage_name":"staging"}`,
		`step_started {"position":[0,0],"stage_name":"staging","step_type":"com.gitlab.cd.steps.wait"}`,
		`step_succeeded {"position":[0,0],"stage_name":"staging","step_type":"com.gitlab.cd.steps.wait"}`,
		`step_started {` + roll + `,"step_type":"com.x.roll"}`,
		`service_started {` + strings.Replace(roll, `"stage`, `"service":"web","stage`, 1) + `,"step_type":"com.x.roll"}`,
		`service_succeeded {` + strings.Replace(roll, `"stage`, `"service":"web","stage`, 1) + `,"step_type":"com.x.roll"}`,
		`step_succeeded {` + roll + `,"step_type":"com.x.roll"}`,
		`stage_succeeded {"position":[0],"stage_name":"staging"}`,
		`step_started {"position":[1],"step_type":"com.gitlab.cd.steps.wait"}`,
		`step_succeeded {"position":[1],"step_type":"com.gitlab.cd.steps.wait"}`,
		`rollout_succeeded {}`,
	}
	var got []string
	for _, e := range w.events {
		got = append(got, e.name+" "+plain(e.data))
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("events (-want +got):\n%s", d)
	}
}

const odd = `return failure("com.x.reason.odd", "it is odd")`

func TestT56AStageFailsWithItsStep(t *testing.T) {
	w := newWorld(t, handler(odd))
	w.ends(flow(stage("staging", rolls, wait), wait), "stage_started", "step_started", "step_failed", "stage_failed")
	w.failed("com.x.reason.odd", "it is odd", object{"position": []any{0, 0}, "stage_name": "staging", "step_type": "com.x.roll", "environment": "stg"})
	if !w.printed(`stage staging is unhealthy: [{"environment":"staging","outcome":"unhealthy"}]`) {
		t.Errorf("it says %v", w.log)
	}
}

func TestT57AFailureOutsideOfStagesFailsOnlyItsStep(t *testing.T) {
	newWorld(t, handler(odd)).ends(flow(rolls, wait), "step_started", "step_failed")
}

func TestT58TheLedgerHasTheStagesThatAreClosed(t *testing.T) {
	w := newWorld(t)
	if err := w.run(flow(stage("staging", wait), stage("production", wait))); err != nil {
		t.Fatal(err)
	}
	if !w.printed(`stage production organizations/3/rollouts/7/steps/1: [{"environment":"staging","outcome":"healthy"}]`) {
		t.Errorf("it says %v", w.log)
	}
}

func TestT59AReportWalksAllServices(t *testing.T) {
	w := newWorld(t, handler(`return report(sorted(services), lambda service: print("deploys", service))`))
	w.ends(flow(rolls), "step_started", "service_started", "service_succeeded", "service_started", "service_succeeded", "step_succeeded", "rollout_succeeded")
	if !w.printed("deploys api") || !w.printed("deploys web") {
		t.Errorf("it says %v", w.log)
	}
}

func TestT60AFailedServiceIsTheLast(t *testing.T) {
	newWorld(t, handler(`return report(["web", "api"], lambda service: failure("com.x.reason.odd", service))`)).ends(flow(rolls),
		"step_started", "service_started", "service_failed", "step_failed")
}

func TestT61AServicesFailureIsNotLost(t *testing.T) {
	w := newWorld(t, handler(`report(["web"], lambda service: failure("com.x.reason.odd", service))`))
	w.ends(flow(rolls), "step_started", "service_started", "service_failed", "step_failed")
	w.events = w.events[3:]
	w.failed("com.x.reason.odd", "web", object{"position": []any{0}, "step_type": "com.x.roll", "environment": "stg"})
}

func TestT62AWaitSleeps(t *testing.T) {
	w := newWorld(t)
	if err := w.run(`{"steps":[{"type":"com.gitlab.cd.steps.wait","seconds":90}]}`); err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(w.calls, func(c Call) bool { return c.Kind == KindSleep })
	if i < 0 || w.calls[i].Input["seconds"] != float64(90) {
		t.Errorf("it calls %v", w.calls)
	}
}

func TestT63AStepMayNameNoEnvironment(t *testing.T) {
	w := newWorld(t, handler(`print("in", environment, services, step["n"], version_set)`))
	w.ends(flow(`{"type":"com.x.roll","n":1}`), "step_started", "step_succeeded", "rollout_succeeded")
	if !w.printed(`in None {} 1 {"services": []}`) {
		t.Errorf("it says %v", w.log)
	}
}

func TestT64WithoutTokenOrIdNothingIsReported(t *testing.T) {
	for _, name := range []string{"callback_token", "rollout_id"} {
		w := newWorld(t)
		w.arguments[name] = absent{}
		w.ends(waits)
		if !w.printed("nothing is reported") {
			t.Errorf("without %s it says %v", name, w.log)
		}
	}
}

func errorResponse(status int) []any { return []any{status, object{}, "no", nil} }

func TestT65AReportThatIsLostEndsTheRollout(t *testing.T) {
	w := newWorld(t)
	w.responses["step_started"] = errorResponse(500)
	if err := w.run(waits); err == nil || !strings.Contains(err.Error(), "step_started was not reported: status 500: no") {
		t.Errorf("it ends with %v", err)
	}
}

func TestT66AReportOfAFailureMayBeLost(t *testing.T) {
	w := newWorld(t, handler(odd))
	w.responses["step_failed"] = errorResponse(500)
	w.ends(flow(stage("staging", rolls)), "stage_started", "step_started", "step_failed", "stage_failed")
	if !w.printed("step_failed was not reported: status 500: no") {
		t.Errorf("it says %v", w.log)
	}
}

func TestT67AReceiverMayBeUnavailable(t *testing.T) {
	w := newWorld(t)
	w.responses["rollout_succeeded"] = []any{json.Number("0"), object{}, "", "connection refused"}
	if err := w.run(waits); err == nil || !strings.Contains(err.Error(), "rollout_succeeded was not reported: connection refused") {
		t.Errorf("it ends with %v", err)
	}
}

func TestT68TheEndIsReportedOnceAndLast(t *testing.T) {
	w := newWorld(t)
	if err := w.run(flow(stage("staging", wait), stage("production", wait))); err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(w.events, func(e event) bool { return e.name == "rollout_succeeded" }); i != len(w.events)-1 {
		t.Errorf("event %d of %d tells the end", i, len(w.events))
	}
}

func TestT70StepsAreNamedByTheirPlace(t *testing.T) {
	w := newWorld(t)
	if err := w.run(flow(wait, stage("staging", wait))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"organizations/3/rollouts/7/steps/0", "organizations/3/rollouts/7/steps/1/steps/0"} {
		if !w.printed("step com.gitlab.cd.steps.wait " + name) {
			t.Errorf("%s is not among %v", name, w.log)
		}
	}
}

func TestT71WithoutIdsThereAreNoNames(t *testing.T) {
	w := newWorld(t)
	w.arguments["organization_id"], w.arguments["rollout_id"] = nil, nil
	w.ends(waits)
	if !w.printed("step com.gitlab.cd.steps.wait None") {
		t.Errorf("it says %v", w.log)
	}
}

func TestWhatAHandlerReturnsIsChecked(t *testing.T) {
	for body, message := range map[string]string{
		`return "odd"`: "the handler of com.x.roll returned a string",
		`return report(["web"], lambda service: 1)`: "deploying web returned a int",
	} {
		if err := newWorld(t, handler(body)).run(flow(rolls)); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s ends with %v", body, err)
		}
	}
}

func TestAMissingArgumentIsNamed(t *testing.T) {
	for _, name := range []string{"flow_definition", "environments", "version_set"} {
		w := newWorld(t)
		w.arguments[name] = absent{}
		if err := w.run(waits); err == nil || !strings.Contains(err.Error(), name+" is missing") || len(w.calls) > 0 {
			t.Errorf("without %s it ends with %v", name, err)
		}
	}
}

func TestADriverCallsFunctions(t *testing.T) {
	w := newWorld(t, handler("out = gl_run(\"builtin://x.y\", {\"n\": 1})\nreturn failure(\"com.x.reason.odd\", out[\"text\"])"))
	w.function = func(name string, inputs object) (any, error) { return object{"text": name + plain(inputs)}, nil }
	w.ends(flow(rolls), "step_started", "step_failed")
	w.failed("com.x.reason.odd", `builtin://x.y{"n":1}`, object{"position": []any{0}, "step_type": "com.x.roll", "environment": "stg"})
	away := errors.New("it is away")
	w = newWorld(t, handler(`gl_run("f", {})`))
	w.function = func(string, object) (any, error) { return nil, away }
	if err := w.run(flow(rolls)); !errors.Is(err, away) {
		t.Errorf("it ends with %v", err)
	}
}
