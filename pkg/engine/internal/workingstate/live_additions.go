package workingstate

import (
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// ReadingAdditions returns a provider that reads what only an extended schema has (see package schemacache) through Cloud Control, if p is
// an SDK provider. Otherwise, or if t is not an extended schema, it returns p.
func ReadingAdditions(all Providers, t *schema.Type, p provider.Provider, route provider.Route) provider.Provider {
	if route != provider.RouteSDK || schemacache.Embedded(t) == nil || !t.Provisionable {
		return p
	}
	cloudControl, route, err := all.For(t.Name, provider.RouteCloudControl, nil)
	if err != nil || route != provider.RouteCloudControl {
		return p
	}
	return additionsReader{Provider: p, cloudControl: cloudControl, t: t}
}

// additionsReader completes the results of an SDK provider. It sends no request for a resource that uses no addition.
type additionsReader struct {
	provider.Provider
	cloudControl provider.Provider
	t            *schema.Type
}

// Create implements provider.Provider.
func (a additionsReader) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := a.Provider.Create(ctx, req)
	return a.result(ctx, req, progress, err)
}

// Update implements provider.Provider.
func (a additionsReader) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := a.Provider.Update(ctx, req)
	return a.result(ctx, req, progress, err)
}

// Poll implements provider.Provider.
func (a additionsReader) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := a.Provider.Poll(ctx, req, h)
	return a.result(ctx, req, progress, err)
}

// Read implements provider.Provider.
func (a additionsReader) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := a.Provider.Read(ctx, req)
	if err != nil {
		return found, err
	}
	if err := a.complete(ctx, req, &found); err != nil {
		if provider.IsNotFound(err) { // The SDK provider has just found it, and the caller must not take it for deleted.
			return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnavailable, Message: "Cloud Control does not find the resource: " + err.Error()}
		}
		return provider.Snapshot{}, err
	}
	return found, nil
}

// result completes the result of a create or an update. If Cloud Control is busy or does not see the resource yet, the outcome counts as
// unknown, so that the engine repeats the call.
func (a additionsReader) result(ctx context.Context, req provider.Request, progress provider.Progress, err error) (provider.Progress, error) {
	if err != nil || !progress.Done || req.Properties == nil || req.Peek {
		return progress, err
	}
	creates := req.PhysicalID == ""
	found := provider.Snapshot{Properties: progress.Observed, Attributes: progress.Attributes}
	if found.Attributes == nil {
		found.Attributes = req.Attributes
	}
	if progress.PhysicalID != "" {
		req.PhysicalID = progress.PhysicalID
	}
	err = a.complete(ctx, req, &found)
	again := provider.Retryable(err) || provider.IsNotFound(err)
	switch {
	case err == nil:
		progress.Observed = found.Properties
		progress.Attributes = found.Attributes
		return progress, nil
	case req.Undoing && !again: // The resource is restored, and the next deploy reads the attributes.
		return progress, nil
	}
	failure := &provider.Error{
		Kind: provider.KindFailed, Code: "AdditionsUnread", Undecided: again,
		Message: "the request has succeeded, but Cloud Control can't read what is newer than Slipway's schemas: " + err.Error(),
	}
	if creates {
		failure.PhysicalID = req.PhysicalID
	}
	return provider.Progress{}, failure
}

// complete adds the additions that the request uses to what the SDK provider has found.
func (a additionsReader) complete(ctx context.Context, req provider.Request, found *provider.Snapshot) error {
	attributes := schemacache.Attributes(a.t, req.WantAttributes)
	paths := schemacache.Properties(a.t, req.Properties, req.Previous)
	if len(attributes)+len(paths) == 0 {
		return nil
	}
	if !provider.SharesID(req.Type) {
		known := req
		known.Previous = collections.Merge(found.Properties, req.Previous, req.Properties)
		known.Attributes = found.Attributes
		if req.PhysicalID = physical.CloudControlID(known); req.PhysicalID == "" {
			return errors.New("the state does not have the identifier that Cloud Control needs for " + req.Type)
		}
	}
	live, err := a.cloudControl.Read(ctx, req)
	if err != nil {
		return err
	}
	found.Attributes = collections.Merge(found.Attributes)
	for _, name := range attributes {
		if value := jsonvalue.Attribute(live.Attributes, name); value != nil {
			found.Attributes[name] = value
		}
	}
	for _, path := range paths {
		if i := slices.Index(path, "*"); i >= 0 {
			path = path[:i] // The two may return the items of a list in different orders.
		}
		if value, _ := jsonvalue.Field(live.Properties, path...); value != nil && found.Properties != nil {
			found.Properties = withField(found.Properties, path, value)
		}
	}
	return nil
}

// withField returns a copy of an object that has a value at a path of keys.
func withField(object map[string]any, path []string, value any) map[string]any {
	if len(path) > 1 {
		inner, _ := object[path[0]].(map[string]any)
		value = withField(inner, path[1:], value)
	}
	return collections.Merge(object, map[string]any{path[0]: value})
}
