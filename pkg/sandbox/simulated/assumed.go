package simulated

import (
	"cmp"
	"context"
	"net/http"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schemacache"
)

// assuming lets the sandbox follow a plan that has assumed properties, attributes or values (see schemacache.Assume). It marks the requests
// for such a type, and makes up the attributes that the sandbox does not know.
type assuming struct{ provider.Provider }

// Create implements provider.Provider.
func (a assuming) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := a.Provider.Create(marked(ctx, req), req)
	return completed(req, progress), err
}

// Update implements provider.Provider.
func (a assuming) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := a.Provider.Update(marked(ctx, req), req)
	return completed(req, progress), err
}

// Poll implements provider.Provider.
func (a assuming) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := a.Provider.Poll(marked(ctx, req), req, h)
	return completed(req, progress), err
}

// Read implements provider.Provider.
func (a assuming) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	found, err := a.Provider.Read(ctx, req)
	if err == nil {
		found.Attributes = withMadeUp(req, req.PhysicalID, found.Attributes)
	}
	return found, err
}

func completed(req provider.Request, progress provider.Progress) provider.Progress {
	if progress.Done && req.Properties != nil {
		progress.Attributes = withMadeUp(req, progress.PhysicalID, progress.Attributes)
	}
	return progress
}

func withMadeUp(req provider.Request, id string, attributes map[string]any) map[string]any {
	for _, name := range schemacache.Attributes(req.Registered, req.WantAttributes) {
		if jsonvalue.Attribute(attributes, name) == nil {
			attributes = collections.Merge(attributes, map[string]any{name: madeup.From(req.Type, id, name)})
		}
	}
	return attributes
}

type assumedKey struct{}

func marked(ctx context.Context, req provider.Request) context.Context {
	if schemacache.Embedded(req.Registered) == nil {
		return ctx
	}
	return context.WithValue(ctx, assumedKey{}, true)
}

// markingClient returns a client that turns the mark of a context into a header. The Cloud Control provider has no other way to pass it.
func markingClient(shared *http.Client) *http.Client {
	c := *shared
	c.Transport = marking{cmp.Or(shared.Transport, http.DefaultTransport)}
	return &c
}

type marking struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (m marking) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Context().Value(assumedKey{}) != nil {
		r = r.Clone(r.Context())
		r.Header.Set(schemacache.AssumedHeader, "true")
	}
	return m.next.RoundTrip(r)
}
