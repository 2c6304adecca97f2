package planner

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// plainParameters is an account whose parameters all have one value.
type plainParameters struct{ resolver.Account }

func (plainParameters) SSMParameter(context.Context, string, string, string) (string, error) {
	return "jobs", nil
}

func TestAReferenceThatCdkdHasResolvedIsNoChangeWhileItsValueStays(t *testing.T) {
	wanted, err := template.Parse([]byte(`{"Resources": {"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "{{resolve:ssm:/name}}-1"}}},
		"Outputs": {"Name": {"Value": "{{resolve:ssm:/name}}-1", "Export": {"Name": "name"}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	planner := Planner{Facts: resolver.Gatherer{Account: plainParameters{}}}
	for name, changes := range map[string]int{"jobs-1": 0, "{{resolve:ssm:/name}}-1": 0, "work-1": 1, "jobs-2": 1} {
		rec := &state.Record{Resources: map[string]*state.Resource{"Q": {PhysicalID: "q", ResourceType: "AWS::SQS::Queue", Properties: map[string]any{"QueueName": name}}}}
		result, _ := planner.Compute(t.Context(), addrs.StackRef{}, diff.Input{Record: rec, Template: wanted})
		if len(result.Changes) != changes || rec.Resources["Q"].Properties["QueueName"] != name {
			t.Errorf("recorded as %s: %+v", name, result.Changes)
		}
		rec.Outputs = map[string]any{"Name": name, "name": name}
		set := planner.evaluateOutputs(t.Context(), addrs.StackRef{}, diff.Input{Record: rec, Template: wanted})
		if len(set.Changes) != 2*changes || rec.Outputs["Name"] != name {
			t.Errorf("outputs recorded as %s: %+v", name, set.Changes)
		}
	}
}
