package plancheck

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestAValueAllowsOnlyWhatThePlanShowsOfIt(t *testing.T) {
	stack := func(changes ...diff.Change) []plan.StackView {
		return []plan.StackView{{Stack: "Shop", Command: "deploy", Changes: changes}}
	}
	notCompared := append(stack(diff.Change{LogicalID: "Inner", Type: "AWS::CloudFormation::Stack", Action: diff.ActionUpdate}),
		plan.StackView{Stack: "Shop~Inner", Nested: &plan.NestedView{Parent: "Shop", LogicalID: "Inner", Undecided: "it has a macro"}})
	custom := stack(diff.Change{
		LogicalID: "Seed", Type: "Custom::Seed", Action: diff.ActionUpdate, MayReplace: true, Changes: []diff.PropertyChange{{Path: "A"}, {Path: "B"}},
	})
	shortened := stack(diff.Change{
		LogicalID: "Logs", Type: "AWS::Logs::LogGroup", Action: diff.ActionUpdate,
		Changes: []diff.PropertyChange{{Path: "RetentionInDays", Old: 30, New: 7}, {Path: "Tags"}},
	})
	needsForce := stack(diff.Change{
		LogicalID: "Jobs", Type: "AWS::SQS::Queue", Action: diff.ActionReplace, Stateful: true,
		Changes: []diff.PropertyChange{{Path: "QueueName", Replacement: schema.ReplaceAlways}},
	})
	needsForce[0].Losses = []plan.Loss{{Kind: plan.LossReplaced, LogicalID: "Jobs"}}
	copied := []plan.StackView{{Stack: "Shop", Duplicate: true}}

	for name, c := range map[string]struct {
		plans        []plan.StackView
		level, value string
		reaches      bool
	}{
		"a nested stack's type does not cover its unknown changes": {notCompared, Destructive, "AWS::CloudFormation::Stack", true},
		"a value for everything covers them":                       {notCompared, Stateful, "stateful=**", false},
		"no value covers unknown outputs":                          {notCompared, AnyChange, "**", true},
		"any property may replace a custom resource":               {custom, Destructive, "Shop/Seed#A", true},
		"all properties of a custom resource":                      {custom, Destructive, "Shop/Seed#*", false},
		"the property that lets data expire":                       {shortened, Stateful, "stateful=Shop/Logs#RetentionInDays", false},
		"another property":                                         {shortened, Stateful, "stateful=Shop/Logs#Tags", true},
		"a replacement that needs the force flag":                  {needsForce, Stateful, "stateful=**", true},
		"the name of a copied stack":                               {copied, Stateful, "stateful=Shop", false},
		"the name of another stack":                                {copied, Stateful, "stateful=Data", true},
	} {
		t.Run(name, func(t *testing.T) {
			rest := Unallowed(c.level, c.plans, []string{c.value})

			if got := Reaches(c.level, rest); got != c.reaches {
				t.Errorf("the plans reach %s: %t, want %t", c.level, got, c.reaches)
			}
			if !Reaches(c.level, c.plans) {
				t.Error("the whole plans no longer reach the level")
			}
		})
	}
}
