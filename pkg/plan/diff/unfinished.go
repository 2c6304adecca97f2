package diff

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// takeOverWait makes sure that an unfinished resource gets an operation, even if none of its properties turns out to change.
func takeOverWait(change *Change, was *state.Resource) {
	switch {
	case unfinished.Of(was) == nil:
	case change.Action == ActionNone:
		change.Action = ActionUpdate
		change.Unfinished = unfinished.Awaits(was)
	case change.Action == ActionUpdate:
		change.Speculative = false
	}
}

// awaitAttributes makes the attributes unknown that the template reads, and that an unfinished resource does not have yet.
func (d *differ) awaitAttributes(id string, was *state.Resource) {
	if unfinished.Of(was) == nil {
		return
	}

	now := d.scope.Resources[id]
	for _, ref := range d.referencesTo(id) {
		if ref.Attribute == "" {
			continue
		}
		if value := jsonvalue.Attribute(now.Attributes, ref.Attribute); value == nil || value == "" {
			unknown := intrinsic.Unknown{Refs: []string{id + "." + ref.Attribute}}
			now.Attributes = collections.Merge(now.Attributes, map[string]any{ref.Attribute: unknown})
		}
	}
	d.scope.Resources[id] = now
}
