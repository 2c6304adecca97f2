package stability

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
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
	if v := Alone(provider.WaitDefault, fixOfUnfinishedService()).Decide()[Node{Name: "Service"}]; !v.Await {
		t.Errorf("the deploy does not wait, and postpones %v", v.Postponed)
	}
}

func TestAWatchPostponesWhatAnOlderVersionUses(t *testing.T) {
	s := fixOfUnfinishedService()
	s.Watch = true

	v := Alone(provider.WaitDefault, s).Decide()[Node{Name: "Service"}]

	got := collections.Map(v.Postponed, func(op plan.Operation) string { return op.ID })
	if want := []string{"OldTask", "Queue"}; !slices.Equal(got, want) {
		t.Errorf("it postpones %v, want %v", got, want)
	}
}
