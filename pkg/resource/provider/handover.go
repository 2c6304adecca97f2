package provider

import (
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// CodeHandOver is the error code that an SDK provider returns to delegate an update to Cloud Control. It implies that the provider has
// sent no request.
const CodeHandOver = "NotUpdatableDirectly"

// SharesID reports whether a type's SDK provider and Cloud Control use the same physical ID, so that each can manage a resource
// that the other created.
func SharesID(typeName string) bool {
	return resourcetype.Of(typeName).SharesID
}
