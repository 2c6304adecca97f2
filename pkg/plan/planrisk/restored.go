package planrisk

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// RestoredFrom returns the snapshot or other source that a change newly names for the data of a resource, or "". It may quote the template.
func RestoredFrom(c diff.Change) string {
	for _, p := range c.Changes {
		if p.Unknown || !slices.Contains(resourcetype.Of(c.Type).RestoreSources, p.Path) {
			continue // An unknown value may turn out to be empty.
		}
		if source, _ := p.New.(string); source != "" {
			return source
		}
	}
	return ""
}
