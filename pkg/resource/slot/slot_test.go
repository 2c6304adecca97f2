package slot

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

type object = map[string]any

const (
	ingress = "AWS::EC2::SecurityGroupIngress"
	egress  = "AWS::EC2::SecurityGroupEgress"
)

func TestEveryRuleNamesPropertiesOfItsSchema(t *testing.T) {
	for facts := range resourcetype.All() {
		typeName, list := facts.Type, facts.Slots
		described, ok := schema.Lookup(typeName)
		if !ok {
			t.Errorf("%s has no schema", typeName)
			continue
		}
		if resourcetype.IsCustom(typeName) {
			continue // Only its handler defines its properties.
		}
		for _, r := range list {
			for name := range strings.FieldsSeq(r.On) {
				if described.Properties[strings.TrimSuffix(name, "?")] == nil {
					t.Errorf("%s has no property %s", typeName, name)
				}
			}
		}
	}
}

// This test catches policy types that a schema update has added. A policy type that can't be tagged is usually a setting of another
// resource. It must then be declared in resourcetype.Facts.Slots.
func TestEveryPolicyTypeIsASlotOrHasAnIdentityOfItsOwn(t *testing.T) {
	independent := []string{
		"AWS::AutoScaling::ScalingPolicy", "AWS::BedrockAgentCore::Policy", "AWS::CloudFront::CachePolicy",
		"AWS::CloudFront::ContinuousDeploymentPolicy", "AWS::CloudFront::OriginRequestPolicy", "AWS::CloudFront::ResponseHeadersPolicy",
		"AWS::IAM::ManagedPolicy", "AWS::IoTSiteWise::AccessPolicy", "AWS::OpenSearchServerless::AccessPolicy",
		"AWS::OpenSearchServerless::LifecyclePolicy", "AWS::OpenSearchServerless::SecurityPolicy", "AWS::QuickSight::ApprovalPolicy",
		"AWS::Route53::TrafficPolicy", "AWS::SSM::ResourcePolicy", "AWS::VerifiedPermissions::Policy", "AWS::Cognito::CIMDPolicy",
	}
	for _, name := range schema.Names() {
		if !strings.HasSuffix(name, "Policy") {
			continue
		}
		if described, _ := schema.Lookup(name); described.TagProperty == "" && Occupies(name) == slices.Contains(independent, name) {
			t.Errorf("%s has to be either in rules or in this test's list", name)
		}
	}
}

func TestWhichResourcesHaveASlotInCommon(t *testing.T) {
	policy := func(property, name string, principals ...any) []Slot {
		return Of("us-east-1", "AWS::IAM::Policy", object{property: principals, "PolicyName": name})
	}
	rule := func(typeName string, protocol, port any) []Slot {
		return Of("us-east-1", typeName, object{"GroupId": "sg-1", "IpProtocol": protocol, "FromPort": port, "ToPort": port, "CidrIp": "10.0.0.0/8"})
	}
	invoke := func(region, function string) []Slot {
		return Of(region, "AWS::Lambda::EventInvokeConfig", object{"FunctionName": function, "Qualifier": "$LATEST"})
	}
	for _, c := range []struct {
		name string
		a, b []Slot
		want bool
	}{
		{"one role of two lists", policy("Roles", "p", "a", "b"), policy("Roles", "p", "B", "c"), true},
		{"another policy name", policy("Roles", "p", "a"), policy("Roles", "q", "a"), false},
		{"a role and a user of one name", policy("Roles", "p", "a"), policy("Users", "p", "a"), false},
		{"another type in another region", policy("Roles", "p", "a"), Of("eu-west-1", "AWS::IAM::RolePolicy", object{"RoleName": "a", "PolicyName": "p"}), true},
		{"the Policies of the role", policy("Roles", "p", "a"), Inline("us-east-1", "AWS::IAM::Role", "a", object{"Policies": []any{object{"PolicyName": "p"}}}), true},
		{"equal placeholders", policy("Roles", "p", Placeholder("x")), policy("Roles", "p", Placeholder("x")), true},
		{"a placeholder and a name", policy("Roles", "p", Placeholder("x")), policy("Roles", "p", "x"), false},
		{"a protocol by number and a port as text", rule(ingress, "tcp", json.Number("443")), rule(ingress, json.Number("6"), "443"), true},
		{"all protocols with and without ports", rule(ingress, "-1", nil), rule(ingress, "-1", "0"), true},
		{"another port", rule(ingress, "tcp", "443"), rule(ingress, "tcp", "80"), false},
		{"the other direction", rule(ingress, "tcp", "443"), rule(egress, "tcp", "443"), false},
		{"a function by name and by ARN", invoke("us-east-1", "f"), invoke("us-east-1", "arn:aws:lambda:us-east-1:123456789012:function:f"), true},
		{"functions of one name in two regions", invoke("us-east-1", "f"), invoke("eu-west-1", "f"), false},
	} {
		got := slices.ContainsFunc(c.a, func(s Slot) bool { return slices.ContainsFunc(c.b, s.Same) })
		if got != c.want || len(c.a) == 0 || len(c.b) == 0 {
			t.Errorf("%s: got %t for %v and %v", c.name, got, c.a, c.b)
		}
	}
}

func TestWithoutRemovesOnlyTheGivenTargets(t *testing.T) {
	properties := object{"PolicyName": "p", "Roles": []any{"a", "b"}, "Users": []any{"a"}}
	rest, ok := Without(properties, Of("", "AWS::IAM::Policy", properties)[:1])
	if want := (object{"PolicyName": "p", "Roles": []any{"b"}, "Users": []any{"a"}}); !ok || !reflect.DeepEqual(rest, want) || len(properties["Roles"].([]any)) != 2 {
		t.Errorf("got %v from %v", rest, properties)
	}
}
