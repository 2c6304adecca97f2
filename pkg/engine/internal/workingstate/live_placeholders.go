package workingstate

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/aws/requestlog"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// A placeholder stands for a value that Slipway does not have: "***", or the text of a dynamic reference. A request that contains one
// addresses no resource, so its response proves nothing.

// ErrPlaceholder is the cause of a read's error if one of its requests has contained a placeholder.
var ErrPlaceholder = errors.New("it is addressed by a secret, which the state does not have")

// WatchPlaceholders returns a context whose requests to AWS are searched for the kinds of placeholder that the properties have.
func WatchPlaceholders(ctx context.Context, properties ...map[string]any) (context.Context, *requestlog.Search) {
	var texts []string
	for _, p := range properties {
		if secret.HasReference(p) {
			texts = append(texts, "{{resolve:")
		}
		if jsonvalue.Any(p, func(leaf any) bool { return leaf == secret.Mask }) {
			texts = append(texts, secret.Mask)
		}
	}
	return requestlog.SearchFor(ctx, texts...)
}

// ReadingAsSent returns a provider whose reads may have properties as the entry r spells them. p gets the values that were sent, as far
// as r has them. If a request to AWS still contains a placeholder, the read fails with provider.KindUnsupported and ErrPlaceholder.
func ReadingAsSent(p provider.Provider, r *state.Resource) provider.Provider {
	return asSentReader{Provider: p, pins: restore.Pins(r.Resolved())}
}

type asSentReader struct {
	provider.Provider
	pins map[string]string
}

// Read implements provider.Provider.
func (a asSentReader) Read(ctx context.Context, req provider.Request) (provider.Snapshot, error) {
	req.Properties = req.Schema().Typed(restore.WithPins(req.Properties, a.pins))
	req.Previous = req.Schema().Typed(restore.WithPins(req.Previous, a.pins))

	ctx, placeholders := WatchPlaceholders(ctx, req.Properties, req.Previous)
	found, err := a.Provider.Read(ctx, req)
	if placeholders.Found() {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindUnsupported, Message: ErrPlaceholder.Error(), Err: ErrPlaceholder}
	}
	return found, err
}
