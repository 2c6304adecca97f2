package executor

import (
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// choice is the provider of a step.
type choice struct {
	provider provider.Provider
	// route is what the state saves as provisionedBy.
	route provider.Route
	// ownStack is set if the provider is the last resort.
	ownStack *provider.OwnStack
}

// providerOf returns the provider for the next step of an operation. A replacement that deletes first calls it once for each step, because
// the old resource and the replacement may have different providers.
func (e Executor) providerOf(input runstore.OperationInput, op runlog.Op, before *state.Resource) (choice, error) {
	if input.Operation.DeleteFirst && op.Stage == "" && before != nil {
		input.Operation.Action, input.Route, input.Properties = plan.ActionDelete, provider.Route(before.ProvisionedBy), nil
	}
	given := append(provider.Given(op.Type, input.Properties), unhandledAdditions(input, before)...)
	p, route, err := e.Providers.For(op.Type, routeOf(input, op, before), given)
	if route == provider.RouteCloudControl && input.Creates() {
		p = e.withSDKCleanup(op.Type, p)
	}
	chosen := input.OwnStack || ownstack.Of(before) != nil || err != nil
	input.OwnStack = input.OwnStack || needsCloudFormation(input, op, before, route)
	own := e.ownStackOf(input, op.Type, before, err == nil)
	// CloudFormation sends nothing for an unchanged template. The values stay those of the template, so the stack does not drift.
	if own == nil || (onlyResends(input) && err == nil) {
		return choice{provider: workingstate.ReadingAdditions(e.Providers, input.Schema, p, route), route: route}, err
	}
	t := provider.Request{Type: op.Type, Registered: input.Schema}.Schema()
	own.Temporary = !chosen && ownstack.CanBeTemporary(t, before, input.Recordable())
	p, _, err = e.Providers.For(op.Type, provider.RouteCloudFormation, given)
	return choice{provider: p, route: own.Route, ownStack: own}, err
}

// routeOf returns the route that an operation requests. That is the route in the state, with these exceptions:
//
//   - Cloud Control finishes a request that it has begun.
//   - Only an SDK provider can pass options to a delete, or follow a CreationPolicy or UpdatePolicy. Every delete of a database has options.
//   - Only Cloud Control can send or remove what is newer than the embedded schemas.
//   - The user may prefer Cloud Control.
//   - Some types leave Cloud Control, because it can't update or delete them.
func routeOf(input runstore.OperationInput, op runlog.Op, before *state.Resource) provider.Route {
	action := input.Operation.Action
	begun := op.Status == runlog.OpRunning && op.Handle != nil && strings.TrimPrefix(op.Handle.Provider, unprotecting) == provider.CloudControlHandle
	declaresOptions := before != nil && len(resourcetype.DeleteOptions(op.Type, before.Properties)) > 0
	deleteOptions := declaresOptions || input.FinalSnapshot != "" || resourcetype.HandlersOf(op.Type).DeletedBySDK
	needsSDK := action == plan.ActionDelete && deleteOptions || input.UpdatePolicy != nil || input.CreationPolicy != nil
	switch preferred := input.CloudControl && !needsSDK; {
	case input.Dispose && resourcetype.EmptiedBySDK(op.Type):
		return provider.RouteSDK
	case (begun || preferred || len(unhandledAdditions(input, before)) > 0) && input.Route == provider.RouteSDK && !input.Creates():
		return provider.RouteHandOver
	case begun, preferred && input.Creates():
		return provider.RouteCloudControl
	case needsSDK && !input.Creates() && provider.SharesID(op.Type):
		return provider.RouteSDK
	case !preferred && input.Route == provider.RouteCloudControl && resourcetype.LeavesCloudControl(op.Type):
		return provider.RouteSDK
	case input.Creates() && input.Route == provider.RouteSDK:
		return "" // a new resource goes to Cloud Control if its SDK provider lacks one of its properties
	}
	return input.Route
}

// unhandledAdditions names what a create or an update sends or removes, and only an extended schema has.
func unhandledAdditions(input runstore.OperationInput, before *state.Resource) []string {
	switch {
	case input.Creates():
		return schemacache.Unhandled(input.Schema, input.Properties)
	case input.Operation.Action == plan.ActionUpdate && before != nil:
		return schemacache.Unhandled(input.Schema, input.Properties, input.Attempted, before.Properties)
	}
	return nil
}

// declined reports whether an SDK provider can't make an update and has changed nothing, so that Cloud Control may try.
func declined(err error) bool {
	failure, ok := errors.AsType[*provider.Error](err)
	return ok && (failure.Code == provider.CodeHandOver || failure.Kind == provider.KindImmutable && failure.Code == "NotUpdatable" && failure.NoEffect)
}

// isRejected reports whether Cloud Control has failed an operation with an error that CloudFormation may not have.
func isRejected(op runlog.Op) bool {
	if op.Status != runlog.OpFailed || op.Stage == retry.StageNotUpdatable || op.Error.Message == "" || !ownstack.Eligible(op.Type) {
		return false
	}

	refusals := []provider.Kind{provider.KindFailed, provider.KindInvalid, provider.KindImmutable, provider.KindUnsupported}
	// CloudFormation uses the same registry.
	otherCauses := []string{"TypeNotFoundException", provider.CodeStopped, secrets.CodeAddressUnknown}
	cause := &provider.Error{Kind: op.Error.Kind, Code: op.Error.Code, Message: op.Error.Message}
	return slices.Contains(refusals, cause.Kind) && !slices.Contains(otherCauses, cause.Code) && !provider.OverQuota(cause)
}

// withWayOut adds advice to the error of such an operation.
func withWayOut(op runlog.Op) runlog.Op {
	advised := *op.Error
	advised.Message += wayOut(op.Type)
	op.Error = &advised
	if op.FullMessage != "" {
		op.FullMessage += wayOut(op.Type)
	}
	return op
}

func wayOut(typeName string) string {
	return " (if CloudFormation accepts this change, pass --cloudformation " + typeName + ")"
}
