package planner

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestASecretIsNotPredictedThroughANestedStack(t *testing.T) {
	echo, err := template.Parse([]byte(`{
		"Parameters": {"Password": {"Type": "String"}, "Name": {"Type": "String"}},
		"Resources": {"Queue": {"Type": "AWS::SQS::Queue"}},
		"Outputs": {"Password": {"Value": {"Ref": "Password"}}, "Name": {"Value": {"Ref": "Name"}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	parent := &Stack{}
	parent.file.Attributes = map[string][]string{"Kid": {"Outputs.Password", "Outputs.Name"}}
	parent.Children = []*Stack{{
		parent: parent,
		View:   plan.StackView{Stack: "App~Kid", Nested: &plan.NestedView{LogicalID: "Kid"}},
		input:  diff.Input{Template: echo, Scope: &intrinsic.Scope{}},
	}}
	soFar := diff.Result{
		Desired: map[string]map[string]any{"Kid": {"Parameters": map[string]any{"Password": "correct-horse", "Name": "orders"}}},
		Secrets: map[string][]intrinsic.Mark{"Kid": {{Path: []string{"Parameters", "Password"}}}},
	}

	got := predict(nil).compareNested(parent, "Kid", soFar, map[string]schema.Replacement{})
	if _, unknown := got["Outputs.Password"].(intrinsic.Unknown); !unknown {
		t.Errorf("the secret output is predicted as %v, want an unknown value", got["Outputs.Password"])
	}
	if got["Outputs.Name"] != "orders" {
		t.Errorf("the plain output is predicted as %v, want orders", got["Outputs.Name"])
	}
}
