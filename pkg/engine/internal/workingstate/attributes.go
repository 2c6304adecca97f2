package workingstate

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// AttributesAfterWrite returns the attributes to record for a resource that was just written. The Value of an SSM parameter is the declared
// one. The read may have returned a secret that somebody has typed in, which plans would show and other resources would get.
func AttributesAfterWrite(r *state.Resource) map[string]any {
	const name = "Value"
	if !resourcetype.Of(r.ResourceType).ValueInTemplate || r.Attributes[name] == nil {
		return r.Attributes
	}
	declared, isScalar := jsonvalue.FormatScalar(r.ResolvedProperties()[name])
	isRedacted := r.Attributes[name] == secret.Mask
	if !isScalar || isRedacted {
		return r.Attributes
	}
	return collections.Merge(r.Attributes, map[string]any{name: declared})
}
