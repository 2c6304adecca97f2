package diff

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// UnderUpdatePolicy returns the type's schema, adjusted for a resource's UpdatePolicy. With AutoScalingReplacingUpdate, changing the
// launch settings of an Auto Scaling group replaces the group. Without EnableVersionUpgrade, changing the version of a search domain
// replaces the domain. A policy that can't be resolved is ignored here, and the plan reports the error.
func UnderUpdatePolicy(t *schema.Type, r *template.Resource, resolver *intrinsic.Resolver) *schema.Type {
	version := resourcepolicy.VersionProperty(r.Type)
	if t == nil || !resourcetype.Of(r.Type).Policies.LaunchesInstances && version == "" {
		return t
	}
	policy, err := resolver.Resolve(r.UpdatePolicy, "UpdatePolicy")
	if err != nil {
		return t
	}
	effective := *t
	switch {
	case version != "" && resourcepolicy.Upgrades(policy):
		effective.ConditionalCreateOnly = slices.DeleteFunc(slices.Clone(t.ConditionalCreateOnly), func(path string) bool { return path == version })
		effective.Replacements = maps.Clone(t.Replacements)
		delete(effective.Replacements, version)
	case version != "":
		effective.CreateOnly = slices.Concat(t.CreateOnly, []string{version})
	case resourcepolicy.Replaces(policy):
		effective.CreateOnly = slices.Concat(t.CreateOnly, resourcepolicy.Launching())
	default:
		return t
	}
	return &effective
}
