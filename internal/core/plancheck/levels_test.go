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

func TestARevertHasTheRisksOfADeployWithoutRetainedResourcesAndSwitches(t *testing.T) {
	changed := func(c diff.Change) plan.StackView {
		c.LogicalID = "It"
		return plan.StackView{Changes: []diff.Change{c}}
	}
	const table = "AWS::DynamoDB::Table"
	switches := []diff.Switch{{FromID: "a", ToID: "b"}}
	for name, c := range map[string]struct {
		view   plan.StackView
		counts bool
	}{
		"a deleted table":                {changed(diff.Change{Type: table, Action: diff.ActionDelete, Stateful: true}), true},
		"a hosted zone":                  {changed(diff.Change{Type: "AWS::Route53::HostedZone", Action: diff.ActionDelete}), true},
		"a custom resource":              {changed(diff.Change{Type: "Custom::AWS", Action: diff.ActionDelete}), true},
		"a stack that can't be compared": {plan.StackView{Undecided: "it has a macro"}, true},
		"a copy of a stack":              {plan.StackView{Duplicate: true}, true},
		"a retained table":               {changed(diff.Change{Type: table, Action: diff.ActionDelete, Stateful: true, Retain: true}), false},
		"a retained, replaced table":     {changed(diff.Change{Type: table, Action: diff.ActionReplace, Stateful: true, Retain: true}), false},
		"a switch":                       {changed(diff.Change{Type: "AWS::Lambda::Function", Action: diff.ActionUpdate, Switches: switches}), false},
		"a switch with a loss": {
			changed(diff.Change{Type: table, Action: diff.ActionUpdate, Switches: switches, RebuiltIndexes: []string{"i"}}), true,
		},
		"a retained table with a loss": {
			changed(diff.Change{Type: table, Action: diff.ActionUpdate, MayReplace: true, UpdateReplacePolicy: "Retain", RebuiltIndexes: []string{"i"}}), true,
		},
	} {
		c.view.Stack = "Data"
		c.view.Command = "deploy"
		list := []plan.StackView{c.view}
		got := DataAtRiskInRevert(list)
		if ofDeploy := DataAtRisk(list); len(ofDeploy) == 0 || slices.Equal(got, ofDeploy) != c.counts || (len(got) > 0) != c.counts {
			t.Errorf("%s: a revert names %q, and a deploy %q", name, got, ofDeploy)
		}
	}
}
