package diff

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// awaitAttributes makes the attributes unknown that the template reads, and that an unfinished resource does not have yet.
func (d *decision) awaitAttributes() {
	if unfinished.Of(d.was) == nil {
		return
	}

	id := d.LogicalID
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
