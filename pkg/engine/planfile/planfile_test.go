package planfile

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestAPlanIsValidOnlyForTheChangesThatItShows(t *testing.T) {
	stack := func(name string, action diff.Action) plan.StackView {
		return plan.StackView{Stack: name, Outline: &plan.Outline{}, Changes: []diff.Change{{LogicalID: "Db", Action: action}}}
	}
	a, b := stack("A", diff.ActionUpdate), stack("B", diff.ActionUpdate)
	f := File{Plan: []plan.StackView{a, b}}
	if err := f.CheckFresh(f.Plan); err != nil {
		t.Error(err)
	}
	for want, now := range map[string][]plan.StackView{
		"its action is replace, and the plan says update": {a, stack("B", diff.ActionReplace)},
		"would not be deployed":                           {a},
		"does not have this stack":                        {a, b, stack("C", diff.ActionUpdate)},
	} {
		if err := f.CheckFresh(now); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
