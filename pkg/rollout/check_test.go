package rollout

import "testing"

// document checks that a rollout refuses the flow (the JSON document that lists its steps) as invalid, with the given message and data.
func document(t *testing.T, flow, message string, data object) {
	t.Helper()
	newWorld(t, rolling).refused(flow, "flow_definition_invalid", message, data)
}

var nowhere = object{"position": []any{}}

func TestT11AFlowIsAnObject(t *testing.T) {
	document(t, `["steps"]`, "flow_definition is a list", nowhere)
	document(t, `null`, "flow_definition is a NoneType", nowhere)
}

func TestT12EnvironmentsAreAnObject(t *testing.T) {
	w := newWorld(t)
	w.arguments["environments"] = []any{"stg"}
	w.refused(waits, "environments_invalid", "environments is a list", nowhere)
}

func TestT13TheFlowsEnvironmentsAreAnObject(t *testing.T) {
	newWorld(t).refused(`{"environments":[],"steps":[`+wait+`]}`, "environments_invalid", "flow_definition.environments is a list", nowhere)
}

func TestT14AFlowHasSteps(t *testing.T) { document(t, `{}`, "has no steps", nowhere) }

func TestT15StepsAreAList(t *testing.T) {
	document(t, `{"steps":{}}`, "flow_definition.steps is a dict", nowhere)
}

func TestT16AFlowHasWork(t *testing.T) { document(t, `{"steps":[]}`, "there is no work", nowhere) }

func at(position ...any) object { return object{"position": position} }

func typed(name string, position ...any) object {
	return object{"position": position, "step_type": "com.gitlab.cd.steps." + name}
}

func TestT17AStepIsAnObject(t *testing.T) {
	document(t, `{"steps":[`+wait+`,"wait"]}`, "steps[1] is a string", at(1))
}

func TestT18AStepHasAType(t *testing.T) { document(t, `{"steps":[{}]}`, "steps[0] has no type", at(0)) }

func TestT19ATypeIsAString(t *testing.T) {
	document(t, `{"steps":[{"type":1}]}`, "the type of steps[0] is a int", at(0))
}

func TestT20AWaitHasSeconds(t *testing.T) {
	document(t, `{"steps":[{"type":"com.gitlab.cd.steps.wait"}]}`, "steps[0] waits and has no seconds", typed("wait", 0))
}

func TestT21SecondsAreAWholeNumber(t *testing.T) {
	document(t, `{"steps":[{"type":"com.gitlab.cd.steps.wait","seconds":"5"}]}`, "the seconds of steps[0] are a string", typed("wait", 0))
}

func TestT22TheReasonOfAnApprovalIsAString(t *testing.T) {
	document(t, `{"steps":[{"type":"com.gitlab.cd.steps.approval","reason":1}]}`, "the reason of steps[0] is a int", typed("approval", 0))
}

func TestT23AStageHasAName(t *testing.T) {
	for _, name := range []string{``, `"name":"",`, `"name":1,`} {
		document(t, `{"steps":[{"type":"com.gitlab.cd.steps.stage",`+name+`"steps":[`+wait+`]}]}`, "the stage steps[0] has no name", typed("stage", 0))
	}
}

func staged(position []any, stepType string) object {
	out := object{"position": position, "stage_name": "staging"}
	if stepType != "" {
		out["step_type"] = stepType
	}
	return out
}

const stageType = "com.gitlab.cd.steps.stage"

func TestT24AStageHasSteps(t *testing.T) {
	document(t, `{"steps":[{"type":"com.gitlab.cd.steps.stage","name":"staging"}]}`, "steps[0] has no steps", staged([]any{0}, stageType))
}

func TestT25TheStepsOfAStageAreAList(t *testing.T) {
	document(t, `{"steps":[{"type":"com.gitlab.cd.steps.stage","name":"staging","steps":"all"}]}`, "the steps of steps[0] are a string", staged([]any{0}, stageType))
}

func TestT26AStageHasWork(t *testing.T) {
	document(t, flow(stage("staging")), "the stage steps[0] has an empty list", staged([]any{0}, stageType))
}

func TestT27TheStepsOfAStageAreChecked(t *testing.T) {
	document(t, flow(wait, stage("staging", wait, `[]`)), "steps[1].steps[1] is a list", staged([]any{1, 1}, ""))
	document(t, flow(stage("staging", `{"type":null}`)), "the type of steps[0].steps[0] is a NoneType", staged([]any{0, 0}, ""))
	document(t, flow(stage("staging", `{"type":"com.gitlab.cd.steps.wait"}`)), "steps[0].steps[0] waits", staged([]any{0, 0}, "com.gitlab.cd.steps.wait"))
}

func TestT28TheFirstProblemIsReported(t *testing.T) {
	document(t, flow(stage("staging", wait, `1`), `2`), "steps[0].steps[1] is a int", staged([]any{0, 1}, ""))
}

func TestT29OnlyWholeNumbersAreSeconds(t *testing.T) {
	for seconds, kind := range map[string]string{"true": "bool", "1.5": "float", "null": "NoneType"} {
		document(t, `{"steps":[{"type":"com.gitlab.cd.steps.wait","seconds":`+seconds+`}]}`, "a "+kind+": a whole number", typed("wait", 0))
	}
	newWorld(t).ends(`{"steps":[{"type":"com.gitlab.cd.steps.wait","seconds":-1}]}`, "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT30AFlowMayOnlyWait(t *testing.T) {
	w := newWorld(t)
	w.arguments["environments"] = object{}
	w.ends(waits, "step_started", "step_succeeded", "rollout_succeeded")
}

func TestT31EnvironmentsAreNotNull(t *testing.T) {
	newWorld(t).refused(`{"environments":null,"steps":[`+wait+`]}`, "environments_invalid", "flow_definition.environments is a NoneType", nowhere)
}

func TestT32IdsAreDigits(t *testing.T) {
	for _, id := range []any{"7/steps/0", "", " 7", -7, 7.5, true, []any{}} {
		for _, name := range []string{"organization_id", "rollout_id"} {
			w := newWorld(t)
			w.arguments[name] = id
			w.refused(waits, "rollout_identity_invalid", name+" is not made of digits", nowhere)
		}
	}
	for _, id := range []any{"007", 7} {
		w := newWorld(t)
		w.arguments["rollout_id"] = id
		w.ends(waits, "step_started", "step_succeeded", "rollout_succeeded")
	}
}

func TestT33WithOneIDThereAreReportsAndNoNames(t *testing.T) {
	w := newWorld(t)
	w.arguments["organization_id"] = absent{}
	w.ends(waits, "step_started", "step_succeeded", "rollout_succeeded")
	if !w.printed("the steps have no names") || w.printed("organizations/") {
		t.Errorf("it says %v", w.log)
	}
}

func TestT34OnlyASCIIDigitsAreValid(t *testing.T) {
	for _, id := range []string{"٧", "７"} {
		w := newWorld(t)
		w.arguments["rollout_id"] = id
		w.refused(waits, "rollout_identity_invalid", "rollout_id", nowhere)
	}
}

func TestT35FlagsComeBeforeIds(t *testing.T) {
	w := newWorld(t)
	w.arguments["rollout_id"] = "x"
	w.arguments["feature_flags"] = object{"governance": "yes", "hitl": 1, "other": 2}
	w.refused(waits, "feature_flags_invalid", "feature_flags.hitl is a int", nowhere)
	w = newWorld(t)
	w.arguments["feature_flags"] = []any{}
	w.refused(waits, "feature_flags_invalid", "feature_flags is a list", nowhere)
	for _, flags := range []any{nil, object{"other": 2}} {
		w = newWorld(t)
		w.arguments["feature_flags"] = flags
		w.ends(waits, "step_started", "step_succeeded", "rollout_succeeded")
	}
}
