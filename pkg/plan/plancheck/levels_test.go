package plancheck

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestEachReasonForTheLevelStatefulIsNamed(t *testing.T) {
	table := func(action diff.Action, retain bool) []diff.Change {
		return []diff.Change{{LogicalID: "Orders", Type: "AWS::DynamoDB::Table", Action: action, Stateful: true, Retain: retain}}
	}
	for want, view := range map[string]plan.StackView{
		"":                                    {Changes: []diff.Change{{LogicalID: "Topic", Type: "AWS::SNS::Topic", Action: diff.ActionDelete}}},
		"Data/Orders is deleted":              {Changes: table(diff.ActionDelete, false)},
		"Data/Orders leaves its stack":        {Changes: table(diff.ActionDelete, true)},
		"Data/Orders is replaced":             {Changes: table(diff.ActionReplace, false)},
		"stack Data is created a second time": {Duplicate: true},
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
		got, _ := DataAtRiskInRevert(list)
		if ofDeploy := DataAtRisk(list); len(ofDeploy) == 0 || slices.Equal(got, ofDeploy) != c.counts || (len(got) > 0) != c.counts {
			t.Errorf("%s: a revert names %q, and a deploy %q", name, got, ofDeploy)
		}
	}
}

func TestTheRevertOfAFailedStageOnlyWarnsOfMinorRisks(t *testing.T) {
	update := func(typeName, path string, old, is any, live ...diff.Loss) diff.Change {
		return diff.Change{Type: typeName, Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: path, Old: old, New: is}}, LiveLosses: live}
	}
	const logs = "AWS::Logs::LogGroup"
	for name, c := range map[string]struct {
		change       diff.Change
		grave, minor int
	}{
		"an instance":             {diff.Change{Type: "AWS::EC2::Instance", Action: diff.ActionReplace}, 0, 1},
		"a retention":             {update(logs, "RetentionInDays", 30, 7), 0, 1},
		"a literal secret":        {update("AWS::SecretsManager::Secret", "SecretString", "a", "b"), 0, 1},
		"a protection":            {update(logs, "DeletionProtectionEnabled", true, false), 1, 0},
		"a retention set by hand": {update(logs, "RetentionInDays", 30, 7, diff.Loss{Summary: "lowers it"}), 1, 0},
	} {
		grave, minor := DataAtRiskInRevert([]plan.StackView{{Stack: "Data", Command: "deploy", Changes: []diff.Change{c.change}}})
		if got, want := [2]int{len(grave), len(minor)}, [2]int{c.grave, c.minor}; got != want {
			t.Errorf("%s: the grave and the minor risks are %v, want %v", name, got, want)
		}
	}
}
