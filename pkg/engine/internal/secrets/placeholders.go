package secrets

import (
	"context"
	"errors"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// CodeAddressUnknown is the error code of a delete that is addressed by a secret which the run does not have.
const CodeAddressUnknown = "AddressUnknown"

// placeholderGuard wraps the provider of an operation, whose previous properties may still have placeholders. A provider takes "not found"
// for the success of a delete or a removal. That is wrong if the request has contained a placeholder.
type placeholderGuard struct {
	provider.Provider
	// deletes is true if a poll continues a delete.
	deletes bool
	// unavailable is true if a placeholder remains because a service did not respond. A retry may then have the value.
	unavailable bool
	// declared has the desired properties as the state spells them.
	declared map[string]any
}

// Create implements provider.Provider.
func (g placeholderGuard) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return g.write(ctx, req, g.Provider.Create)
}

// Update implements provider.Provider.
func (g placeholderGuard) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return g.write(ctx, req, g.Provider.Update)
}

// Delete implements provider.Provider.
func (g placeholderGuard) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return g.delete(ctx, req, g.Provider.Delete)
}

// Poll implements provider.Provider.
func (g placeholderGuard) Poll(ctx context.Context, req provider.Request, h provider.Handle) (provider.Progress, error) {
	poll := func(ctx context.Context, req provider.Request) (provider.Progress, error) {
		return g.Provider.Poll(ctx, req, h)
	}
	if g.deletes {
		return g.delete(ctx, req, poll)
	}
	return g.write(ctx, req, poll)
}

// step is one call of a provider.
type step func(context.Context, provider.Request) (provider.Progress, error)

// write makes a step of a create or an update. It reports if the step has tried to remove something by a placeholder.
func (g placeholderGuard) write(ctx context.Context, req provider.Request, call step) (provider.Progress, error) {
	watched, placeholders := workingstate.WatchPlaceholders(ctx, req.Previous)
	progress, err := call(watched, req)
	if placeholders.Found() {
		progress.NotInForce = progress.NotInForce.And(&provider.NotInForce{
			Reason: "a value that the update has replaced or removed was a secret which this run does not have",
			Next:   "Remove by hand what that value has named.",
		})
	}

	// The state keeps the template's spelling of the values that the provider has not changed.
	progress.Effective = maps.Clone(progress.Effective)
	for name, value := range progress.Effective {
		if declared, ok := g.declared[name]; ok && jsonvalue.Equal(value, req.Properties[name]) {
			progress.Effective[name] = declared
		}
	}
	return progress, err
}

// delete makes a step of a delete. After a request with a placeholder, the delete succeeds only if a read without one finds nothing.
func (g placeholderGuard) delete(ctx context.Context, req provider.Request, call step) (provider.Progress, error) {
	watched, placeholders := workingstate.WatchPlaceholders(ctx, req.Previous)
	progress, err := call(watched, req)
	rejected := provider.IsNotFound(err) || provider.KindOf(err) == provider.KindInvalid || provider.IsAccessDenied(err)
	if !placeholders.Found() || !(progress.Done || rejected) {
		return progress, err
	}

	_, readErr := g.Read(ctx, req)
	switch {
	case provider.IsNotFound(readErr):
		return provider.Progress{Done: true, PhysicalID: req.PhysicalID}, nil
	case err != nil && readErr == nil: // The resource can be addressed, so the error has another cause.
		return progress, err
	case readErr != nil && !errors.Is(readErr, workingstate.ErrPlaceholder) && provider.Retryable(readErr):
		return provider.Progress{}, readErr
	}

	failure := &provider.Error{
		Kind: provider.KindFailed, Code: CodeAddressUnknown,
		Message: "the resource is addressed by a NoEcho value, or by a secret that has changed or can't be read. " +
			"Delete it by hand, and then remove it from the state with `state rm`",
	}
	if g.unavailable {
		failure.Kind = provider.KindUnavailable
	}
	return provider.Progress{}, failure
}
