package customresource

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MarkMoved lets one of the CDK's custom resources get the handler of the stack that it has moved to, in its next update.
func MarkMoved(r *state.Resource) { r.UnsettledProperties = []string{ServiceToken} }

// HasMoved reports whether MarkMoved applies. r may be nil.
func HasMoved(r *state.Resource) bool {
	return r != nil && slices.Contains(r.UnsettledProperties, ServiceToken) && resourcetype.HasCDKHandler(r.ResourceType, r.Properties)
}

// WithLeftBy returns an entry which records that a resource that it refers to has been moved or released.
func WithLeftBy(r state.Resource, physicalID string) *state.Resource {
	r.Extensions.LeftBy.Set(physicalID)
	return &r
}

// LeftBy returns the ID that WithLeftBy has recorded, or "". r may be nil.
func LeftBy(r *state.Resource) (physicalID string) {
	if r == nil {
		return ""
	}
	return r.Extensions.LeftBy.Get()
}
