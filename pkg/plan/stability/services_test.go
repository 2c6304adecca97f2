package stability

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestWhichWritesOfAServiceADeployWaitsFor(t *testing.T) {
	for name, c := range map[string]struct {
		mode       provider.WaitMode
		phase      operation.Phase
		controller string
		iterates   bool
		want       bool
	}{
		"a deploy":                {phase: plan.PhaseForward, want: true},
		"--no-wait":               {phase: plan.PhaseForward, mode: provider.WaitNone},
		"watch or --hotswap":      {phase: plan.PhaseForward, iterates: true},
		"a service of CodeDeploy": {phase: plan.PhaseForward, controller: "CODE_DEPLOY"},
		"an external controller":  {phase: plan.PhaseForward, controller: "EXTERNAL"},
		"a rollback":              {phase: plan.PhaseRollback},
	} {
		stack := &Stack{
			Operations: []plan.Operation{{ID: "Web", LogicalID: "Web", Type: "AWS::ECS::Service", Action: plan.ActionUpdate, Phase: c.phase}},
			Desired:    map[string]map[string]any{"Web": {"DeploymentController": map[string]any{"Type": c.controller}}},
			Iterates:   c.iterates,
		}
		if got := Alone(c.mode, stack).Decide().Await[Node{Name: "Web"}]; got != c.want {
			t.Errorf("%s waits: %t, want %t", name, got, c.want)
		}
	}
}
