package provider

import (
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
)

// CodeHandOver is the code with which a direct provider declines an update that Cloud Control can take over. It has made no call.
const CodeHandOver = "NotUpdatableDirectly"

// SharesID reports whether the direct provider of a type and Cloud Control know a resource by the same physical id, so that each can
// go on with what the other has made.
func SharesID(typeName string) bool {
	return resourcetype.Of(typeName).SharesID
}
