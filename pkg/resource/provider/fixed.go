package provider

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Fixed reports whether a property can't be changed at all. The planner must reject a change to such a property.
func Fixed(typeName, property string) bool {
	return slices.Contains(resourcetype.Of(typeName).Immutable, property)
}
