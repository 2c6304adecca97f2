package rollout

import (
	"strings"
	"testing"
)

func TestT36ATypeMustBeRegistered(t *testing.T) {
	newWorld(t, rolling).refused(flow(rolls, `{"type":"com.z"}`), "unsupported_step_type", "com.z", object{"position": []any{1}, "step_type": "com.z"})
}

func TestT37StagesDoNotNest(t *testing.T) {
	newWorld(t).refused(flow(stage("staging", stage("inner", wait))), "unsupported_step_type", stageType, staged([]any{0, 0}, stageType))
}

func TestT38EnvironmentsAreResolved(t *testing.T) {
	data := func(environment string) object {
		return object{"position": []any{0, 0}, "stage_name": "staging", "step_type": "com.x.roll", "environment": environment}
	}
	in := func(environments string) string {
		return `{"environments":` + environments + `,"steps":[` + stage("staging", rolls) + `]}`
	}
	newWorld(t, rolling).refused(flow(stage("staging", `{"type":"com.x.roll","environment":"dev"}`)), "environment_not_found", "dev is not among environments", data("dev"))
	for environments, c := range map[string][2]string{
		`{}`:                         {"service_environment_not_found", "stg is not among flow_definition.environments"},
		`{"stg":1}`:                  {"environments_invalid", "flow_definition.environments.stg is a int"},
		`{"stg":{}}`:                 {"environments_invalid", "flow_definition.environments.stg.services is a NoneType"},
		`{"stg":{"services":["a"]}}`: {"environments_invalid", "flow_definition.environments.stg.services is a list"},
	} {
		newWorld(t, rolling).refused(in(environments), c[0], c[1], data("stg"))
	}
}

func TestT39AnEnvironmentIsNamedByItsText(t *testing.T) {
	w := newWorld(t, rolling)
	w.arguments["environments"] = object{"7": object{}}
	w.ends(`{"environments":{"7":{"services":{}}},"steps":[{"type":"com.x.roll","environment":7}]}`, "step_started", "step_succeeded", "rollout_succeeded")
	if got := w.events[0].data["environment"]; got != "7" {
		t.Errorf("the environment is %v", got)
	}
}

func TestT40AnEnvironmentThatNoStepNamesIsNotLookedAt(t *testing.T) {
	newWorld(t, rolling).ends(`{"environments":{"stg":{"services":{}},"odd":1},"steps":[`+rolls+`]}`, "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT41ARejectedStepEmitsNoStageEvent(t *testing.T) {
	newWorld(t).refused(flow(stage("staging", rolls)), "unsupported_step_type", "com.x.roll", object{
		"position": []any{0, 0}, "stage_name": "staging", "step_type": "com.x.roll", "environment": "stg",
	})
}

// validating returns the source of a driver (a Starlark module that adds step types) with three step types. The arguments are the bodies of
// two validator functions. Two step types share the first function, and the third uses the second.
func validating(first, second string) string {
	return `
def _run(step, environment, services, version_set, report):
	return None

def _first(steps):
	` + first + `

def _second(steps):
	` + second + `

def deploy():
	register("com.x.a", run = _run, validate = _first)
	register("com.x.b", run = _run, validate = _first)
	register("com.x.c", run = _run, validate = _second)
`
}

const (
	a = `{"type":"com.x.a","n":1}`
	b = `{"type":"com.x.b","environment":"stg","n":2}`
	c = `{"type":"com.x.c","n":3}`
)

func TestT42AValidatorSeesAllItsSteps(t *testing.T) {
	w := newWorld(t, validating(`print("first", [(s["step"]["n"], s["environment"], s["services"], s["version_set"]) for s in steps])`, `print("second", len(steps))`))
	w.ends(flow(c, a, stage("staging", b, a)), "step_started", "step_succeeded", "step_started", "step_succeeded", "stage_started",
		"step_started", "step_succeeded", "step_started", "step_succeeded", "stage_succeeded", "rollout_succeeded")
	want := []string{"second 1", `first [(1, None, {}, {"services": []}), (2, {"account": "1"}, {"api": {}, "web": {}}, {"services": []}), (1, None, {}, {"services": []})]`}
	if len(w.log) < 2 || w.log[0] != want[0] || w.log[1] != want[1] {
		t.Errorf("they print %v, want %v", w.log, want)
	}
}

func TestT43AValidatorWithoutStepsIsNotCalled(t *testing.T) {
	newWorld(t, validating(`fail("called")`, `return None`)).ends(flow(c), "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT44AFailureIsReportedAtTheFirstOwnedStep(t *testing.T) {
	w := newWorld(t, validating(`return failure("com.x.reason.odd", "they are odd")`, `return None`))
	w.refused(flow(c, b, a), "com.x.reason.odd", "they are odd", object{"position": []any{1}, "step_type": "com.x.b", "environment": "stg"})
}

func TestT45NothingIsValidatedAfterAFailure(t *testing.T) {
	w := newWorld(t, validating(`return failure("com.x.reason.odd", "they are odd")`, `fail("called")`))
	w.refused(flow(a, c), "com.x.reason.odd", "", object{"position": []any{0}, "step_type": "com.x.a"})
}

func TestT46AStepCanNotBeChanged(t *testing.T) {
	w := newWorld(t, validating(`steps[0]["step"]["n"] = 5`, `return None`))
	if err := w.run(flow(a)); err == nil || !strings.Contains(err.Error(), "driver-0.star:6:") || !strings.Contains(err.Error(), "frozen") {
		t.Errorf("it ends with %v", err)
	}
}

// building returns the source of a driver (a Starlark module that adds step types) with two step types. One Starlark function, with the
// given body, builds the handlers of both.
func building(body string) string {
	return `
def _build(steps):
	` + strings.ReplaceAll(body, "\n", "\n\t") + `

def _other(steps):
	return {"com.x.c": _none}, None

def _none(step, environment, services, version_set, report):
	return None

def deploy():
	register("com.x.a", build = _build, validate = lambda steps: print("validated"))
	register("com.x.b", build = _build)
	register("com.x.c", build = _other)
`
}

func TestT47BuiltHandlersShareState(t *testing.T) {
	w := newWorld(t, building(`seen = []
def run(step, environment, services, version_set, report):
	seen.append(step["n"])
	print("seen", seen)
return {"com.x.a": run, "com.x.b": run}, None`))
	w.ends(flow(a, b), "step_started", "step_succeeded", "step_started", "step_succeeded", "rollout_succeeded")
	if !w.printed("seen [1, 2]") {
		t.Errorf("they say %v", w.log)
	}
}

// checkBuilderFailure checks that a rollout fails with the given reason and message. The rollout uses a Starlark function that is meant to
// build a step's handler, but that returns the given expression.
func checkBuilderFailure(t *testing.T, expression, reason, message string) {
	t.Helper()
	newWorld(t, building("return "+expression)).refused(flow(c, b), reason, message, object{"position": []any{1}, "step_type": "com.x.b", "environment": "stg"})
}

func TestT48ABuilderMayFail(t *testing.T) {
	checkBuilderFailure(t, `{}, failure("com.x.reason.odd", "it is odd")`, "com.x.reason.odd", "it is odd")
}

func TestT49HandlersAreAnObject(t *testing.T) {
	checkBuilderFailure(t, `_none, None`, "handler_builder_invalid", "are a function")
}

func TestT50ABuilderMakesHandlersOfItsOwnTypes(t *testing.T) {
	checkBuilderFailure(t, `{"com.x.c": _none, "com.x.b": _none}, None`, "handler_builder_invalid", "com.x.c")
}

func TestT51ABuilderMakesAHandlerOfEachType(t *testing.T) {
	checkBuilderFailure(t, `{"com.x.a": _none}, None`, "handler_builder_invalid", "no handler for com.x.b")
}

func TestT52ABuilderWithoutStepsIsNotCalled(t *testing.T) {
	newWorld(t, building(`fail("called")`)).ends(flow(c), "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT53HandlersAreBuiltAfterAllIsValidated(t *testing.T) {
	w := newWorld(t, building("print(\"built\")\nreturn {\"com.x.a\": _none}, None"))
	w.ends(flow(a), "step_started", "step_succeeded", "rollout_succeeded")
	if len(w.log) < 2 || w.log[0] != "validated" || w.log[1] != "built" {
		t.Errorf("they say %v", w.log)
	}
}

func TestT54WhatABuilderReturnsIsChecked(t *testing.T) {
	checkBuilderFailure(t, `None`, "handler_builder_invalid", "a pair of handlers")
	checkBuilderFailure(t, `{"com.x.a": _none, "com.x.b": _none}`, "handler_builder_invalid", "returned a dict")
	checkBuilderFailure(t, `{"com.x.b": None}, None`, "handler_builder_invalid", "com.x.b is a NoneType")
	checkBuilderFailure(t, `{}, "odd"`, "handler_builder_invalid", "failure is a string")
}
