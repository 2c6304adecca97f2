package executor

import (
	"errors"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// providerOf returns the provider for the next step of an operation, and the route to save in the state. A replacement that deletes first
// calls it once for each step, because the old resource and the replacement may have different providers.
func (e Executor) providerOf(input runstore.OperationInput, op runlog.Op, before *state.Resource) (provider.Provider, provider.Route, error) {
	if input.Operation.DeleteFirst && op.Stage == "" && before != nil {
		input.Operation.Action, input.Route, input.Properties = plan.ActionDelete, provider.Route(before.ProvisionedBy), nil
	}
	return e.Providers.For(op.Type, routeOf(input, op), provider.Given(op.Type, input.Properties))
}

// routeOf returns the route that an operation requests. That is the route in the state, with three exceptions: Cloud Control finishes a
// request that it has begun, only an SDK provider can take a final snapshot or follow a CreationPolicy or UpdatePolicy, and the user may
// prefer Cloud Control.
func routeOf(input runstore.OperationInput, op runlog.Op) provider.Route {
	action := input.Operation.Action
	begun := op.Status == runlog.OpRunning && op.Handle != nil && op.Handle.Provider == provider.CloudControlHandle
	needsSDK := action == plan.ActionDelete && input.FinalSnapshot != "" || input.UpdatePolicy != nil || input.CreationPolicy != nil
	switch preferred := input.CloudControl && !needsSDK; {
	case (begun || preferred) && input.Route == provider.RouteSDK && !input.Creates():
		return provider.RouteHandOver
	case begun, preferred && input.Creates():
		return provider.RouteCloudControl
	case needsSDK && !input.Creates() && provider.SharesID(op.Type):
		return provider.RouteSDK
	case input.Creates() && input.Route == provider.RouteSDK:
		return "" // a new resource goes to Cloud Control if its SDK provider lacks one of its properties
	}
	return input.Route
}

// declined reports whether an SDK provider can't make an update and has changed nothing, so that Cloud Control may try.
func declined(err error) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && (failure.Code == provider.CodeHandOver || failure.Kind == provider.KindImmutable && failure.Code == "NotUpdatable" && failure.NoEffect)
}
