package executor

import (
	"cmp"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// ownStackOf returns the resource's own CloudFormation stack if a step takes the last resort, and nil otherwise. routed is false if no other
// provider can take the step.
func (e Executor) ownStackOf(input runstore.OperationInput, typeName string, before *state.Resource, routed bool) *provider.OwnStack {
	if input.Creates() {
		before = nil
	}
	mark := ownstack.Of(before)
	if mark == nil && (routed && !input.OwnStack || !ownstack.Eligible(typeName)) {
		return nil
	}
	own := &provider.OwnStack{Properties: input.Recordable()}
	if before != nil {
		own.Identifier = ownstack.ImportIdentifier(provider.Request{Type: typeName, Registered: input.Schema}.Schema(), before)
		if mark == nil && own.Identifier == nil {
			return nil
		}
		own.Route = cmp.Or(provider.Route(before.ProvisionedBy), provider.RouteSDK)
		if input.Dispose && resourcetype.EmptiedBySDK(typeName) {
			own.Route = provider.RouteSDK
		}
		own.Previous = before.Properties
	}
	if input.Attempted != nil {
		own.Previous, _ = secret.Concealed(input.Attempted).(map[string]any)
	}
	if mark != nil {
		own.ID, own.Ref, own.Stale = mark.StackID, mark.Ref, mark.Stale(before)
	}
	reader, route, _ := e.Providers.For(typeName, own.Route, provider.Given(typeName, input.Properties)) // Not every type has a reader.
	own.Reader = reader
	own.Route = cmp.Or(own.Route, route, provider.RouteSDK)
	return own
}

// lacksSecret reports whether a stack's template would get "***" in place of a secret that the run does not have.
func lacksSecret(input runstore.OperationInput) bool {
	return input.Secrets != nil && jsonvalue.Contains(input.Properties, secret.Mask)
}

func errSecretNeeded() *provider.Error {
	return &provider.Error{
		Kind: provider.KindInvalid, Code: "SecretNeeded", NoEffect: true,
		Message: "CloudFormation needs all properties, and this run does not have one of their secrets: deploy again with the NoEcho parameters",
	}
}

// markOwnStack records the resource's own stack in the entry that an operation has produced. own is nil in the sandbox.
func markOwnStack(op runlog.Op, own *provider.OwnStack) (_ runlog.Op, err error) {
	after := runstore.Resource(op.After)
	if after == nil {
		return op, nil
	}

	own = cmp.Or(own, &provider.OwnStack{})
	ownstack.Set(after, own.ID, own.Ref)
	if op.After, err = runstore.EncodeEntry(after); err != nil {
		return op, fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}
	return op, nil
}
