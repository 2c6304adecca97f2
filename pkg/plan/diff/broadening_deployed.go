package diff

import (
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// GrantsAccess reports whether a deployed resource is a credential, or has a policy or a rule that allows something. The default egress
// rule of a security group does not count. The entry may be nil.
func GrantsAccess(r *state.Resource) bool {
	if r == nil {
		return false
	}
	return resourcetype.IsCredential(r.ResourceType) || len(withoutDefaultEgress(accessOf(r.ResourceType, r.Properties).grants)) > 0
}
