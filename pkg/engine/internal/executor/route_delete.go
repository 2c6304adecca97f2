package executor

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// withSDKCleanup returns the provider for a create through Cloud Control. The delete of what a failed create has left is part of that
// operation, so routeOf can't give it to the SDK provider of a type that has HandlerRules.DeletedBySDK.
func (e Executor) withSDKCleanup(typeName string, cloudControl provider.Provider) provider.Provider {
	if !resourcetype.HandlersOf(typeName).DeletedBySDK {
		return cloudControl
	}

	sdk, route, err := e.Providers.For(typeName, provider.RouteSDK, nil)
	if err != nil || route != provider.RouteSDK {
		return cloudControl
	}
	return sdkCleanup{Provider: cloudControl, sdk: sdk}
}

// sdkCleanup is Cloud Control, with the deletes of an SDK provider.
type sdkCleanup struct {
	provider.Provider
	sdk provider.Provider
}

// Delete implements provider.Provider.
func (s sdkCleanup) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return s.sdk.Delete(ctx, req)
}

// Poll implements provider.Provider.
func (s sdkCleanup) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	if h.Provider == provider.CloudControlHandle {
		return s.Provider.Poll(ctx, req, h)
	}
	return s.sdk.Poll(ctx, req, h)
}
