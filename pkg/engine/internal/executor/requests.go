package executor

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// traced adds the requests of a provider to a trail, which also shows whether the provider has sent anything. The executor's own writes
// to the run log stay out of it.
type traced struct {
	provider.Provider
	trail *requestlog.Trail
}

// Create implements provider.Provider.
func (t traced) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := t.Provider.Create(t.trail.In(ctx), req)
	return t.unlessUnconnected(req, progress, err)
}

// Update implements provider.Provider.
func (t traced) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := t.Provider.Update(t.trail.In(ctx), req)
	return t.unlessUnconnected(req, progress, err)
}

// Delete implements provider.Provider.
func (t traced) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	progress, err := t.Provider.Delete(t.trail.In(ctx), req)
	return t.unlessUnconnected(req, progress, err)
}

// Poll implements provider.Provider.
func (t traced) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	progress, err := t.Provider.Poll(t.trail.In(ctx), req, h)
	return t.unlessUnconnected(req, progress, err)
}

// Read implements provider.Provider.
func (t traced) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	return t.Provider.Read(t.trail.In(ctx), req)
}

// withRequests returns op with its last requests, if it has failed or may still fail. If its error does not name an API call, the call
// is that of the last request with the error's code.
func withRequests(op runlog.Op, trail *requestlog.Trail) runlog.Op {
	if op.Status == runlog.OpSucceeded || op.Status == runlog.OpSkipped {
		op.Requests = nil
		return op
	}
	op.Requests = trail.Requests()
	if op.Error == nil || op.Error.Call != "" || op.Error.Code == "" {
		return op
	}
	for _, r := range slices.Backward(op.Requests) {
		if r.Code == op.Error.Code {
			named := *op.Error
			named.Call = r.Call()
			op.Error = &named
			break
		}
	}
	return op
}
