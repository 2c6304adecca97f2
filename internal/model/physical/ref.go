package physical

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// In CloudFormation, Ref of a security group without VpcId returns the group's name. Release 0.5.0 and earlier returned its ID, which
// templates may rely on. So the name is recorded when a group is created or imported, and a group without one keeps its ID.

// RecordRef records the name of a new or imported resource as its Ref, if CloudFormation returns that. live has the properties that
// were read from AWS. A name that is a secret is not recorded.
func RecordRef(r *state.Resource, live map[string]any) {
	if !refIsName(r) {
		return
	}
	for _, from := range []map[string]any{live, r.Attributes, r.Properties} {
		name, _ := from[resourcetype.Of(r.ResourceType).Name.Property].(string)
		if name == "" {
			continue
		}
		if !strings.Contains(name, "***") && !strings.Contains(name, "{{resolve:") {
			r.RecordRef(name)
		}
		return
	}
}

// KeepsIDAsRef reports whether a resource has its ID as its Ref where CloudFormation has its name. So has the resource that replaces it.
// r may be nil.
func KeepsIDAsRef(r *state.Resource) bool {
	return r != nil && refIsName(r) && r.RecordedRef() == ""
}

func refIsName(r *state.Resource) bool {
	property := resourcetype.Of(r.ResourceType).RefIsNameWithout
	return property != "" && r.Properties[property] == nil
}
