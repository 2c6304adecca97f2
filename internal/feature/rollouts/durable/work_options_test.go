package durable

import "testing"

func TestAdviceNamesOptionsInPlaceOfFlags(t *testing.T) {
	for next, want := range map[string]string{
		"Pass --force-stateful-recreation if that is meant.":    "Set the step's option forceStatefulRecreation if that is meant.",
		"Rename it, or pass --replace.":                         "Rename it, or set the step's option replace.",
		"Use --cloudformation for the type.":                    "Use the step's option cloudFormation for the type.",
		"Run `slipway destroy --remove-protection` for it.":     "",
		"Run `slipway onboard`, and pass --yes to that command": "",
	} {
		advice, changesFlow := stepAdvice(next)
		if want == "" && (advice != next || changesFlow) || want != "" && (advice != want || !changesFlow) {
			t.Errorf("the advice for %q is %q, and %t that it changes the flow", next, advice, changesFlow)
		}
	}
}
