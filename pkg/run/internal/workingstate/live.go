package workingstate

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// LiveReader reads the resources of a state from AWS. It does not redact what it reads.
type LiveReader struct{ Providers Providers }

// Providers chooses the provider of a resource type. *provider.Registry implements it.
type Providers interface {
	For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error)
}

// Read reads a resource of the state. req has the options of the read. The error is provider.KindUnsupported if no provider can read it.
func (reader LiveReader) Read(ctx context.Context, ref runlog.StackRef, r *state.Resource, req provider.Request) (provider.Snapshot, error) {
	p, _, err := reader.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), slices.Sorted(maps.Keys(r.Properties)))
	if err != nil {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Err: err}
	}
	req.Stack, req.Region, req.Account = ref.Name, ref.Region, ref.Account
	req.Type, req.PhysicalID, req.Previous, req.Attributes = r.ResourceType, r.PhysicalID, r.Properties, r.Attributes
	return p.Read(ctx, req)
}

// Probe finds out whether a resource of the state exists. A resource that no provider can read is assumed to exist, so that it stays
// tracked.
func (reader LiveReader) Probe(ctx context.Context, ref runlog.StackRef, r *state.Resource) (Live, error) {
	found, err := reader.Read(ctx, ref, r, provider.Request{})
	switch {
	case err == nil:
		return Live{Exists: true, Properties: found.Properties}, nil
	case provider.IsNotFound(err):
		return Live{}, nil
	case provider.IsUnsupported(err):
		return Live{Exists: true, Unreadable: true}, nil
	}
	return Live{}, fmt.Errorf("looking at %s %s: %w", r.ResourceType, r.PhysicalID, err)
}

// ProbeFunc returns Probe for one stack, as State.ApplyResults takes it.
func (reader LiveReader) ProbeFunc(ref runlog.StackRef) func(context.Context, *state.Resource) (Live, error) {
	return func(ctx context.Context, r *state.Resource) (Live, error) { return reader.Probe(ctx, ref, r) }
}

// AppliedProperties returns the properties of a resource after an update that may have been applied in part. It starts from before, and
// takes over each change that the live resource shows.
//
// sent are the properties of the update, and recorded is their redacted form. A value that differs between the two is not taken over.
// observed is what the service reported before the update. A property counts as removed only if the service reported it then and no longer
// does.
func AppliedProperties(before, observed, recorded, sent, live map[string]any) map[string]any {
	out := make(map[string]any, len(before))
	for name, value := range before {
		_, stays := sent[name]
		_, reported := observed[name]
		_, there := live[name]
		if stays || !reported || there {
			out[name] = value
		}
	}
	for name, value := range sent {
		if now, there := live[name]; there && reflect.DeepEqual(now, value) && reflect.DeepEqual(recorded[name], value) {
			out[name] = value
		}
	}
	return out
}
