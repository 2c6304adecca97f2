package planner

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// A stack's own run does not know the outputs of a nested stack that has any work, so it can't find such a replacement itself.
func TestAShownReplacementIsForecastBesideANestedStack(t *testing.T) {
	changes := []diff.Change{{LogicalID: "Topic", Type: "AWS::SNS::Topic", Action: diff.ActionReplace}}
	parent := &Stack{View: plan.StackView{Stack: "App", Changes: changes}, Children: []*Stack{{}}}
	pr := &prediction{all: replacements{}, replacements: replacements{}}

	pr.noteReplacements(parent, diff.Result{Changes: changes})

	if got := pr.replacements[familyID(parent.ref())][crossstack.Path("App", "Topic")]; got != schema.ReplaceAlways {
		t.Errorf("the forecast for the topic is %q, want a replacement", got)
	}
}
