// Package live looks at recorded resources as they are in AWS.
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

// LiveReader reads live resources.
type LiveReader struct{ Providers Providers }

// Providers chooses the provider of a resource type; *provider.Registry is one.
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

// Look reads a recorded resource. One that nobody can read is taken to exist: its name is then kept.
func (reader LiveReader) Look(ctx context.Context, ref runlog.StackRef, r *state.Resource) (Live, error) {
	found, err := reader.Read(ctx, ref, r, provider.Request{})
	switch {
	case err == nil:
		return Live{Exists: true, Properties: found.Properties}, nil
	case provider.IsNotFound(err):
		return Live{}, nil
	case provider.IsUnsupported(err):
		return Live{Exists: true, Unread: true}, nil
	}
	return Live{}, fmt.Errorf("looking at %s %s: %w", r.ResourceType, r.PhysicalID, err)
}

// LookerOf reads the live resources that folding has to know of.
func (reader LiveReader) LookerOf(ref runlog.StackRef) func(context.Context, *state.Resource) (Live, error) {
	return func(ctx context.Context, r *state.Resource) (Live, error) { return reader.Look(ctx, ref, r) }
}

// Arrived are the properties before an update, with those in it that the live resource has as they were to be. recorded
// are the ones sent as they may be recorded; observed is what the service reported before: what it does not report at all
// can't be missed now.
func Arrived(before, observed, recorded, sent, live map[string]any) map[string]any {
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
