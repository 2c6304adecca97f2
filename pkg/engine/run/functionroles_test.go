package run_test

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

// guard fails the test on a call that the calling function's role denies. The methods that tests call without a handler, such as
// Admit and Submit, run in the planner.
func (w *world) guard() functionroles.Guard {
	return w.base.Guard
}

// invocation returns the context of the function that takes this input.
func (w *world) invocation(in any) context.Context {
	var f functionroles.Function
	switch in.(type) {
	case run.PlannerInput:
		f = functionroles.Planner
	case run.ProvisionInput:
		f = functionroles.Provisioner
	case run.PublishInput:
		f = functionroles.Publisher
	case run.SettleInput:
		f = functionroles.Janitor
	default:
		w.Fatalf("no function takes a %T", in)
	}
	return functionroles.As(context.Background(), f)
}
