package stability

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestWhichCleanupsMakeADeployWait(t *testing.T) {
	const service = "AWS::ECS::Service"
	cleanup := func(action plan.Action, typeName string) plan.Operation {
		return plan.Operation{ID: "Gone", LogicalID: "Gone", Type: typeName, Action: action, Phase: plan.PhaseCleanup}
	}
	deleteOf := func(typeName string) plan.Operation { return cleanup(plan.ActionDelete, typeName) }
	possible := deleteOf("Custom::Seed")
	possible.Speculative = true

	for name, c := range map[string]struct {
		write     plan.Action
		cleanup   plan.Operation
		postponed bool
		unseen    []string
		waits     bool
	}{
		"any delete":                             {write: plan.ActionUpdate, cleanup: deleteOf("AWS::SNS::Topic"), waits: true},
		"the release of a table":                 {write: plan.ActionUpdate, cleanup: cleanup(plan.ActionForget, "AWS::DynamoDB::Table"), waits: true},
		"the release of a topic":                 {write: plan.ActionUpdate, cleanup: cleanup(plan.ActionForget, "AWS::SNS::Topic")},
		"a type that is free to keep":            {write: plan.ActionUpdate, cleanup: deleteOf("AWS::Lambda::Version")},
		"what a custom resource may leave":       {write: plan.ActionUpdate, cleanup: possible},
		"a removed custom resource":              {write: plan.ActionUpdate, cleanup: deleteOf("Custom::Seed"), waits: true},
		"a new service beside a delete":          {write: plan.ActionCreate, cleanup: deleteOf("AWS::SNS::Topic")},
		"a new service in place of another":      {write: plan.ActionCreate, cleanup: deleteOf(service), waits: true},
		"a postponed delete that is due":         {write: plan.ActionUpdate, cleanup: deleteOf("AWS::SNS::Topic"), postponed: true},
		"a postponed delete that is not due yet": {write: plan.ActionUpdate, cleanup: deleteOf("AWS::SNS::Topic"), postponed: true, unseen: []string{"Web"}, waits: true},
	} {
		write := plan.Operation{ID: "Web", LogicalID: "Web", Type: service, Action: c.write, Phase: plan.PhaseForward}
		s := &Stack{Operations: []plan.Operation{write, c.cleanup}, Postponed: map[string]bool{"Gone": c.postponed}, Unseen: c.unseen}
		s.Iterates = true // Any other deploy waits for every service.

		if got := Alone(provider.WaitDefault, s).Decide().Await[Node{Name: "Web"}]; got != c.waits {
			t.Errorf("%s: the deploy waits: %t, want %t", name, got, c.waits)
		}
	}
}
