package resourcetype_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestAChildHasThePropertiesThatNameItsParent(t *testing.T) {
	for child, parent := range resourcetype.ParentsByChild() {
		s, known := schema.Lookup(child)
		for _, property := range parent.Properties {
			if !known || s.Properties[property] == nil {
				t.Errorf("%s has no property %s", child, property)
			}
		}
	}
}

func TestTheSpellingsOfAParentHaveOneKey(t *testing.T) {
	const permission, record = "AWS::Lambda::Permission", "AWS::Route53::RecordSet"
	for _, c := range []struct {
		child, property string
		value           any
		want            string
	}{
		{permission, "FunctionName", "f", "function f"},
		{permission, "FunctionName", "f:live", "function f"},
		{permission, "FunctionName", "111122223333:function:f", "function f"},
		{permission, "FunctionName", "arn:aws:lambda:us-east-1:111122223333:function:f:3", "function f"},
		{permission, "FunctionName", map[string]any{"Ref": "F"}, ""},
		{record, "HostedZoneId", "/hostedzone/Z1", "hosted zone z1"},
		{record, "HostedZoneName", "Example.com.", "hosted zone example.com"},
		{"AWS::SQS::Queue", "QueueName", "q", ""},
	} {
		if got := resourcetype.ParentOf(c.child).Key(map[string]any{c.property: c.value}); got != c.want {
			t.Errorf("%s with the %s %v has the parent %q, want %q", c.child, c.property, c.value, got, c.want)
		}
	}
}
