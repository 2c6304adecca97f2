package cloudcontrol

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The provider takes Fn::GetAtt attributes from the response to GetResource, and makes no extra API call for them. This test finds the
// attributes that GetResource never returns. The only ones allowed are those listed below, and Id for types whose handlers don't return it.
// None of these attributes is documented.
func TestWhatFnGetAttReadsIsInTheModel(t *testing.T) {
	known := []string{
		"AWS::EC2::TransitGatewayMulticastGroupMember.SourceType", "AWS::EC2::TransitGatewayMulticastGroupSource.MemberType",
		"AWS::IoTWireless::ServiceProfile.LoRaWANResponse", "AWS::Location::Map.DataSource", "AWS::Macie::FindingsFilter.FindingsFilterListItems",
	}
	var missing []string
	types := 0
	for _, name := range schema.Names() {
		typ, ok := schema.Lookup(name)
		// Nested stacks never go through Cloud Control.
		if !ok || !typ.Provisionable || name == "AWS::CloudFormation::Stack" {
			continue
		}
		types++
		for attribute := range typ.Attributes {
			if attribute != "Id" && !inModel(typ, attribute) && !slices.Contains(typ.PrimaryIdentifier, attribute) {
				missing = append(missing, name+"."+attribute)
			}
		}
	}
	slices.Sort(missing)
	if !slices.Equal(missing, known) {
		t.Errorf("the model does not have %v", missing)
	}
	if types < 1500 {
		t.Errorf("there are %d types", types)
	}
}

// inModel reports whether reading a resource through Cloud Control returns an Fn::GetAtt attribute. For that, the attribute must be a
// property, a read-only path, or a parent or child of such a path.
func inModel(typ *schema.Type, attribute string) bool {
	top, _, _ := strings.Cut(attribute, ".")
	return typ.Properties[top] != nil || slices.ContainsFunc(typ.ReadOnly, func(path string) bool {
		return path == top || strings.HasPrefix(path, top+"/")
	})
}
