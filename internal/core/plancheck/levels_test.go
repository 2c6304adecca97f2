package plancheck

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestEachReasonForTheLevelStatefulIsNamed(t *testing.T) {
	table := func(action diff.Action, retain bool) []diff.Change {
		return []diff.Change{{LogicalID: "Orders", Type: "AWS::DynamoDB::Table", Action: action, Stateful: true, Retain: retain}}
	}
	for want, view := range map[string]plan.StackView{
		"":                                        {Changes: []diff.Change{{LogicalID: "Topic", Type: "AWS::SNS::Topic", Action: diff.ActionDelete}}},
		"Data/Orders is deleted":                  {Changes: table(diff.ActionDelete, false)},
		"Data/Orders leaves its stack":            {Changes: table(diff.ActionDelete, true)},
		"Data/Orders is replaced":                 {Changes: table(diff.ActionReplace, false)},
		"stack Data is created a second time":     {Duplicate: true},
		"stack Data starts empty in place of Old": {Predecessor: "Old"},
		"stack Data can't be compared":            {Undecided: "it has a macro"},
	} {
		view.Stack = "Data"
		list := []plan.StackView{view}
		got := DataAtRisk(list)
		if atRisk := want != ""; Reaches(Stateful, list) != atRisk || (len(got) > 0) != atRisk || (atRisk && !slices.Equal(got, []string{want})) {
			t.Errorf("the plan reaches the level: %t, with the reasons %q, want %q", Reaches(Stateful, list), got, want)
		}
	}
}
