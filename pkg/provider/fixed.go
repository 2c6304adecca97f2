package provider

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
)

// Fixed reports whether a property can't be changed at all, so that the planner must reject a change to it.
func Fixed(typeName, property string) bool {
	return slices.Contains(resourcetype.Of(typeName).Immutable, property)
}
