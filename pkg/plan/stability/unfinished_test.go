package stability

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// fixOfUnfinishedService returns a stack whose unfinished service gets a fix. Only its old task definition has used the removed queue.
func fixOfUnfinishedService() *Stack {
	service := &state.Resource{ResourceType: "AWS::ECS::Service", Dependencies: []string{"Task"}}
	unfinished.Mark(service, provider.Unfinished{})

	return &Stack{
		Deployed: &state.Record{Resources: map[string]*state.Resource{
			"Service": service, "Task": {ResourceType: "AWS::ECS::TaskDefinition"}, "Queue": {ResourceType: "AWS::SQS::Queue"},
		}},
		Operations: []plan.Operation{
			{ID: "Service", LogicalID: "Service", Type: "AWS::ECS::Service", Action: plan.ActionUpdate, Phase: plan.PhaseForward},
			{ID: "OldTask", LogicalID: "Task", Type: "AWS::ECS::TaskDefinition", Action: plan.ActionDelete, Phase: plan.PhaseCleanup},
			{ID: "Queue", LogicalID: "Queue", Type: "AWS::SQS::Queue", Action: plan.ActionDelete, Phase: plan.PhaseCleanup, DependsOn: []string{"OldTask"}},
		},
	}
}

func TestAFixWaitsBeforeItDeletesWhatAnOlderVersionUses(t *testing.T) {
	if d := Alone(provider.WaitDefault, fixOfUnfinishedService()).Decide(); !d.Await[Node{Name: "Service"}] {
		t.Errorf("the deploy does not wait: %+v", d)
	}
}

func TestAWatchPostponesWhatAnOlderVersionUses(t *testing.T) {
	s := fixOfUnfinishedService()
	s.Watch = true

	d := Alone(provider.WaitDefault, s).Decide()

	if want := []Node{{Name: "Service"}}; len(d.Await) > 0 || !slices.Equal(d.Changing, want) {
		t.Errorf("the decision is %+v, want it to postpone for %v", d, want)
	}
}
