package sdk

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/resets"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// withNeededResets returns the call for a facet without the resets that the live resource does not need. It reads the resource only if the
// update removes such a setting of this facet.
func (m *machine[C]) withNeededResets(ctx context.Context, c *Call[C], f Facet[C]) (*Call[C], error) {
	inFacet := func(name string) bool { return slices.Contains(f.Properties, name) }
	if c.pos.Operation != opUpdate || !slices.ContainsFunc(resets.Properties(c.declared), inFacet) {
		return c, nil
	}

	reading := *c
	live, err := m.read(ctx, &reading)
	if m.errors.IsKind(err, provider.KindAccessDenied) || m.errors.IsKind(err, provider.KindNotFound) {
		return c, nil // The reset is sent, and fails if the resource is gone.
	}
	if err != nil {
		return nil, err
	}

	needed := *c
	needed.Request = m.effective(resets.Apply(c.declared, live.Properties))
	return &needed, nil
}
