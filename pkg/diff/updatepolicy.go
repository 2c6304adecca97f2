package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// UnderUpdatePolicy is the type as it holds for a resource: with AutoScalingReplacingUpdate a change of what a group launches replaces it.
// A policy that can't be resolved changes nothing here; the plan reports it.
func UnderUpdatePolicy(t *schema.Type, r *template.Resource, resolver *intrinsic.Resolver) *schema.Type {
	if t == nil || r.Type != resourcepolicy.Group || r.UpdatePolicy == nil {
		return t
	}
	if policy, err := resolver.Resolve(r.UpdatePolicy, "UpdatePolicy"); err != nil || !resourcepolicy.Replaces(policy) {
		return t
	}
	replacing := *t
	replacing.CreateOnly = slices.Concat(t.CreateOnly, resourcepolicy.Launching())
	return &replacing
}
