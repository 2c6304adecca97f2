package operation

import (
	"errors"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/wave"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// cloudControlHandle is the provider that handles of Cloud Control name.
const cloudControlHandle = "cloudcontrol"

// routeOf is the layer that an operation asks for: the record's, with two exceptions. What Cloud Control has begun it ends, also where
// the type has got a direct provider since. And only a direct provider takes a final snapshot or follows an UpdatePolicy.
func routeOf(input wave.Operation, op runlog.Op) provider.Route {
	action := input.Operation.Action
	switch {
	case op.Status == runlog.OpRunning && op.Handle != nil && op.Handle.Provider == cloudControlHandle:
		return provider.RouteCloudControl
	case !provider.SharesID(op.Type):
	case action == plan.ActionDelete && input.FinalSnapshot != "", action == plan.ActionUpdate && input.UpdatePolicy != nil:
		return provider.RouteSDK
	}
	return input.Route
}

// handedOver reports whether a direct provider leaves an update to Cloud Control.
func handedOver(err error) bool {
	var failure *provider.Error
	return errors.As(err, &failure) && failure.Code == provider.CodeHandOver
}
