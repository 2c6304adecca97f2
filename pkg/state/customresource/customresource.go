// Package customresource defines the identity of a custom resource: its handler, and the stack ID that is sent to the handler.
package customresource

import (
	"reflect"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// ServiceToken is the property that holds the ARN of a custom resource's handler.
const ServiceToken = "ServiceToken"

// HandlerChanges reports whether an update changes the ServiceToken or the type name of a custom resource. The type name matters because
// many handlers choose what to do by that name. The argument was is the resource's entry in the state before the update, and may be nil.
func HandlerChanges(was *state.Resource, typeName string, properties map[string]any) bool {
	if was == nil || !resourcetype.IsCustom(was.ResourceType) || !resourcetype.IsCustom(typeName) {
		return false
	}
	token, known := was.Properties[ServiceToken] // If the resource was imported, its entry in the state may have no ServiceToken.
	return was.ResourceType != typeName || known && !reflect.DeepEqual(token, properties[ServiceToken])
}

// StackID returns the StackId that was sent to a custom resource's handler. It returns "" if the state entry does not record one. The
// caller should then use DerivedStackID.
func StackID(r *state.Resource) string { return r.Extensions.StackID.Get() }

// SetStackID records the StackId of a custom resource. It ignores other resources, and an empty ID.
func SetStackID(r *state.Resource, id string) {
	if id != "" && resourcetype.IsCustom(r.ResourceType) {
		r.Extensions.StackID.Set(id)
	}
}

// DerivedStackID computes a StackId from a stack's account, region and name. Releases up to 0.3.0 sent this value to every custom resource
// handler.
func DerivedStackID(account, region, stack string) string {
	return intrinsic.PseudoFor(account, region, stack).StackID
}
