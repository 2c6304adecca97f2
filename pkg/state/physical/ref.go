package physical

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Earlier releases gave some resources another Ref than CloudFormation does, and deployed stacks may rely on that value. So CloudFormation's
// value is recorded when a resource is created or imported, and a resource without one keeps the earlier Ref. There are two cases:
//   - Ref of a security group without VpcId is the group's name. Release 0.5.0 and earlier returned its ID.
//   - Ref of some types is not what AWS documents (resourcetype.MeasuredRef). Release 0.9.0 and earlier returned the documented value.

// RecordRef records the Ref of a new or imported resource in these cases. live has the properties that were read from AWS. A value that
// has a secret is not recorded.
func RecordRef(r *state.Resource, live map[string]any) {
	ref := resourcetype.MeasuredRef(r.ResourceType, r.PhysicalID)
	if refIsName(r) {
		for _, from := range []map[string]any{live, r.Attributes, r.Properties} {
			name, _ := from[resourcetype.Of(r.ResourceType).Name.Property].(string)
			ref = cmp.Or(ref, name)
		}
	}

	if ref != "" && !strings.Contains(ref, "***") && !strings.Contains(ref, "{{resolve:") {
		r.RecordRef(ref)
	}
}

// KeepsIDAsRef reports whether a resource has the Ref of an earlier release. So has the resource that replaces it. r may be nil.
func KeepsIDAsRef(r *state.Resource) bool {
	if r == nil || r.RecordedRef() != "" {
		return false
	}
	return refIsName(r) || resourcetype.MeasuredRef(r.ResourceType, r.PhysicalID) != ""
}

func refIsName(r *state.Resource) bool {
	property := resourcetype.Of(r.ResourceType).RefIsNameWithout
	return property != "" && r.Properties[property] == nil
}
