package workingstate

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// LiveReader reads the resources of a state from AWS. It does not redact what it reads.
type LiveReader struct {
	Providers Providers
	// Denied, if set, is called for each denied read, possibly concurrently. Probe then assumes that the resource exists.
	Denied func(r *state.Resource, err error)
}

// Providers chooses the provider of a resource type. *provider.Registry implements it.
type Providers interface {
	For(typeName string, recorded provider.Route, properties []string) (provider.Provider, provider.Route, error)
}

// Call returns the provider that can send the given properties of a resource of the state, its route, and req with the resource filled in.
// The error is provider.KindUnsupported if there is no such provider.
func (reader LiveReader) Call(
	ref addrs.StackRef, r *state.Resource, given []string, req provider.Request,
) (provider.Provider, provider.Route, provider.Request, error) {
	req.Stack = ref.Name
	req.Region = ref.Region
	req.Account = ref.Account
	req.Type = r.ResourceType
	req.PhysicalID = r.PhysicalID
	req.Previous = r.Properties
	req.Attributes = r.Attributes
	p, route, err := reader.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), given)
	if err != nil {
		return nil, route, req, &provider.Error{Kind: provider.KindUnsupported, Err: err}
	}
	return ReadingAsSent(p, r), route, req, nil
}

// Read reads a resource of the state. req has the options of the read. The error is provider.KindUnsupported if no provider can read it.
func (reader LiveReader) Read(ctx context.Context, ref addrs.StackRef, r *state.Resource, req provider.Request) (provider.Snapshot, error) {
	p, _, req, err := reader.Call(ref, r, slices.Sorted(maps.Keys(r.Properties)), req)
	if err != nil {
		return provider.Snapshot{}, err
	}
	found, err := p.Read(ctx, req)
	if reader.Denied != nil && provider.IsAccessDenied(err) {
		reader.Denied(r, err)
	}
	return found, err
}

// Probe finds out whether a resource of the state exists. A resource that no provider can read is assumed to exist, so that it stays
// tracked.
func (reader LiveReader) Probe(ctx context.Context, ref addrs.StackRef, r *state.Resource) (Live, error) {
	found, err := reader.Read(ctx, ref, r, provider.Request{})
	switch {
	case err == nil:
		return Live{Exists: true, Properties: found.Properties}, nil
	case provider.IsNotFound(err):
		return Live{}, nil
	case provider.IsUnsupported(err), reader.Denied != nil && provider.IsAccessDenied(err):
		return Live{Exists: true, Unreadable: true}, nil
	}
	return Live{}, fmt.Errorf("looking at %s %s: %w", r.ResourceType, r.PhysicalID, err)
}

// ProbeFunc returns Probe for one stack, as State.ApplyResults takes it.
func (reader LiveReader) ProbeFunc(ref addrs.StackRef) func(context.Context, *state.Resource) (Live, error) {
	return func(ctx context.Context, r *state.Resource) (Live, error) { return reader.Probe(ctx, ref, r) }
}

// AfterFailedUpdate returns a resource's entry after an update that may have been applied in part, or nil if the entry stays as it is. sent
// are the properties of the update, and recorded is their redacted form. live and readErr are the result of reading the resource.
//
// If the read has failed, AWS may have either value of each property that the update changes. These properties are marked as unsettled, so
// that the next deploy sends them whichever value its template has. The entry of a resource that is gone, or whose type can't be read at
// all, stays as it is.
func AfterFailedUpdate(before *state.Resource, recorded, sent, live map[string]any, readErr error) *state.Resource {
	after := *before
	switch {
	case readErr == nil && unfinished.Of(before) != nil: // A read may not show what AWS is still working on.
		after = Unsettled(after, recorded)
	case readErr == nil:
		after.Properties = appliedProperties(before.Properties, before.ObservedProperties, recorded, sent, live)
	case provider.IsNotFound(readErr) || provider.IsUnsupported(readErr):
	default:
		after = Unsettled(after, recorded)
	}
	if reflect.DeepEqual(&after, before) {
		return nil
	}
	return &after
}

// Unsettled returns an entry in which the properties that differ from those of an update are marked as unsettled.
func Unsettled(r state.Resource, recorded map[string]any) state.Resource {
	for _, name := range collections.UnionKeys(r.Properties, recorded) {
		if !reflect.DeepEqual(r.Properties[name], recorded[name]) && !slices.Contains(r.UnsettledProperties, name) {
			r.UnsettledProperties = append(slices.Clip(r.UnsettledProperties), name)
		}
	}
	return r
}

// Unsettle records that an update may have taken effect or may still do so. The next deploy sends its properties and secrets, whichever
// values the template has. attempted is the operation's After, whose mark the entry gets. It may be nil.
func (ws *State) Unsettle(op runlog.Op, recorded map[string]any, attempted *state.Resource) {
	entry := Unsettled(*ws.Record.Resources[op.LogicalID], recorded)
	if mark := unfinished.Of(attempted); mark != nil {
		unfinished.Mark(&entry, *mark)
		unfinished.SetUpdatePolicy(&entry, unfinished.UpdatePolicy(attempted))
	}

	ws.Record.Resources[op.LogicalID] = &entry
	ws.Changed = true
	ws.keepEarlierSecrets(op)
	ws.invalidateDigests(op)
}

// appliedProperties returns the properties of a resource after an update that may have been applied in part. It starts from before, and
// takes over each change that the live resource shows.
//
// A value that recorded has only as a placeholder is not taken over. observed is what the service reported before the update. A property
// counts as removed only if the service reported it then and no longer does.
func appliedProperties(before, observed, recorded, sent, live map[string]any) map[string]any {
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
		declared, isRecorded := recorded[name]
		isKnown := reflect.DeepEqual(declared, value) || (isRecorded && !secret.HasReference(declared) && !jsonvalue.Contains(declared, secret.Mask))
		if now, there := live[name]; there && reflect.DeepEqual(now, value) && isKnown {
			out[name] = declared
		}
	}
	return out
}

// IsNested reports whether a resource is a nested stack that has its own state.
func IsNested(r *state.Resource) bool {
	return resourcetype.IsStack(r.ResourceType) && r.ProvisionedBy != string(provider.RouteCloudControl)
}
