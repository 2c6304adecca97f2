package planfile

import (
	"encoding/json"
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

func TestAPlanWhoseValueWasEditedIsStale(t *testing.T) {
	setting := func(value any) []plan.StackView {
		change := diff.Change{LogicalID: "Queue", Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "DelaySeconds", New: value}}}
		return []plan.StackView{{Stack: "A", Outline: &plan.Outline{}, Changes: []diff.Change{change}}}
	}
	f := File{Plan: setting(json.Number("5"))}

	if err := f.CheckFresh(setting(5)); err != nil {
		t.Errorf("the same value: %v", err)
	}
	if err := f.CheckFresh(setting(6)); err == nil || !strings.Contains(err.Error(), "another value of DelaySeconds") {
		t.Errorf("another value: got %v, want an error that names the property", err)
	}
}
