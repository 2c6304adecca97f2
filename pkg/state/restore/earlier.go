package restore

import (
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// A template does not determine everything that a resource had. Rollbacks and reverts take the rest from its earlier entry.

// Pins returns the values that the strings with references to plain SSM parameters had.
func Pins(references []state.Resolved) map[string]string {
	pins := map[string]string{}
	for _, was := range references {
		pins[was.Text] = was.Value
	}
	return pins
}

// WithPins replaces the strings that have a pinned value. Such a value may still have references to secrets.
func WithPins(properties map[string]any, pinned map[string]string) map[string]any {
	if len(pinned) == 0 || properties == nil {
		return properties
	}
	return jsonvalue.Map(properties, func(leaf any) any {
		text, _ := leaf.(string)
		if value, ok := pinned[text]; ok {
			return value
		}
		return leaf
	}).(map[string]any)
}

// Revision counts the updates of a resource whose value has versions in AWS. It is 0 for other resources.
func Revision(r *state.Resource) int { return r.Extensions.Revision.Get() }

// CountUpdate advances the revision.
func CountUpdate(r *state.Resource) {
	if resourcetype.Of(r.ResourceType).GeneratedBy != "" {
		r.Extensions.Revision.Set(Revision(r) + 1)
	}
}

// HasVersionedValue reports whether an entry has a redacted value that an update can restore without knowing it. The SDK provider of a
// Secrets Manager secret does that by the version's ID.
func HasVersionedValue(r *state.Resource) bool {
	bySDK := r.ProvisionedBy != string(provider.RouteCloudControl) && ownstack.Of(r) == nil
	return resourcetype.Of(r.ResourceType).GeneratedBy != "" && bySDK && r.Properties[resourcetype.LiteralSecret] == redacted
}

// redacted is what the state stores in place of a secret (docs/maintainers/state-format.md#secrets).
const redacted = "***"

// WithoutVersionedValue returns the part of an entry that an update needs in order to return to it. r may be nil.
func WithoutVersionedValue(r *state.Resource) *state.Resource {
	if r == nil || !HasVersionedValue(r) {
		return r
	}

	needed := *r
	needed.Properties = collections.Omit(r.Properties, resourcetype.LiteralSecret)
	return &needed
}

// MayStartEmpty reports whether an app misses nothing if a revert creates a stateful resource of this type anew.
func MayStartEmpty(typeName string) bool {
	return resourcetype.Of(typeName).ValueInTemplate || resourcetype.IsLogGroup(typeName) || resourcetype.IsStack(typeName)
}
