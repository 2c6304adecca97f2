package provider

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
)

// Fixed reports whether a change of a property can't be made at all, so that the plan has to refuse it.
func Fixed(typeName, property string) bool {
	return slices.Contains(resourcetype.Of(typeName).Immutable, property)
}
