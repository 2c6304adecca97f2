package rollout

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAFlowIsValidatedWithoutDoingAnything(t *testing.T) {
	w := newWorld(t, validating(`return failure("com.x.reason.odd", "odd") if len(steps) == 3 else None`, `gl_run("f", {})`))
	run := func(host Host, arguments object) error { return program(t, w).Run(t.Context(), host, arguments, nil) }
	for flow, want := range map[string][]Data{
		flow(stage("staging", a, b), a): {{Reason: "com.x.reason.odd", Error: "odd", Position: []int{0, 0}, StepType: "com.x.a", Stage: "staging"}},
		flow(a, b):                      nil,
		flow(wait, wait):                nil,
		`{}`:                            {{Reason: "com.gitlab.cd.reason.flow_definition_invalid", Error: "flow_definition has no steps", Position: []int{}}},
	} {
		arguments := w.with(flow)
		arguments["feature_flags"] = object{"governance": true}
		got, err := Validation{}.Problems(arguments, run)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", flow, d)
		}
	}
	all, err := Validation{All: true}.Problems(w.with(flow(`{"type":"com.x.unknown"}`, stage("staging", a, `7`, b), `{}`, a)), run)
	var places []string
	for _, problem := range all {
		places = append(places, problem.Path())
	}
	if d := cmp.Diff([]string{"steps[1].steps[1]", "steps[2]", "steps[0]", "steps[1].steps[0]"}, places); d != "" || err != nil {
		t.Errorf("all problems (-want +got): %v\n%s", err, d)
	}
	if _, err := (Validation{}).Problems(w.with(flow(c)), run); !errors.Is(err, ErrCalls) {
		t.Errorf("a check that calls a function ends with %v", err)
	}
}
