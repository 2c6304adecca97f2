package template_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/template"
)

const vpcTemplate = `{"Resources": {
 "Route": {"Type": "AWS::EC2::Route"}, "Association": {"Type": "AWS::EC2::SubnetRouteTableAssociation"}, "Queue": {"Type": "AWS::SQS::Queue"},
 "Role": {"Type": "AWS::IAM::Role", "DependsOn": ["Route", "Association", "Queue"]},
 "Policy": {"Type": "AWS::IAM::Policy", "DependsOn": "Route"},
 "Function": {"Type": "AWS::Lambda::Function", "DependsOn": ["Route", "Association"], "Properties": {"Description": {"Fn::Sub": "${Route}"}}},
 "Url": {"Type": "AWS::Lambda::Url", "DependsOn": "Association"},
 "Mapping": {"Type": "AWS::Lambda::EventSourceMapping", "DependsOn": "Route"},
 "Instance": {"Type": "AWS::EC2::Instance", "DependsOn": ["Route", "Association"]},
 "Custom": {"Type": "Custom::Thing", "DependsOn": "Route"}
}}`

func TestOnlyANewResourceWhoseCodeNothingRunsSkipsTheRoutes(t *testing.T) {
	const user = `"User": {"Type": "TYPE", "DependsOn": "Url"}, "Custom":`

	// The function also refers to the route in its properties, so it keeps that dependency.
	relaxed := map[string][]string{"Role": {"Route", "Association"}, "Policy": {"Route"}, "Function": {"Association"}, "Url": {"Association"}}
	withoutURL := map[string][]string{"Role": {"Route", "Association"}, "Policy": {"Route"}, "Function": {"Association"}}

	for _, c := range []struct {
		userType, existing string
		want               map[string][]string
	}{
		{"AWS::CloudFront::Distribution", "", relaxed},
		{"AWS::CloudFront::Distribution", "User", withoutURL},
		{"AWS::CloudFront::Distribution", "Url", withoutURL},
		{"Custom::Migration", "", withoutURL},
		{"AWS::CloudFormation::Stack", "", withoutURL},
		{"AWS::Lambda::EventSourceMapping", "", withoutURL},
		{"AWS::SecretsManager::RotationSchedule", "", withoutURL},
	} {
		tmpl, err := template.Parse([]byte(strings.Replace(vpcTemplate, `"Custom":`, strings.Replace(user, "TYPE", c.userType, 1), 1)))
		if err != nil {
			t.Fatal(err)
		}

		got := template.UnneededRoutes(tmpl, template.Dependencies(tmpl, nil), func(id string) bool { return id != c.existing })
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("used by %s, and %q exists (-want +got):\n%s", c.userType, c.existing, diff)
		}
	}
}
