package flowcheck_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// app returns a cloud assembly with one stack, "web". The stack's template has one parameter, "P", with the given JSON declaration.
func app(declaration string) *assembly.Assembly {
	body := `{"Parameters": {"P": {` + declaration + `}}, "Resources": {"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": {"Ref": "P"}}}}}`
	return &assembly.Assembly{Stacks: []*assembly.Stack{{ID: "web", Template: []byte(body)}}}
}

func inB(value string) map[string]map[string]map[string]string {
	return map[string]map[string]map[string]string{"b": {"web": {"P": value}}}
}

func unknown(spec.Target, string) bool { return true }

func TestParameterValuesAreCheckedAgainstTheTemplate(t *testing.T) {
	for _, test := range []struct{ declaration, good, bad, want string }{
		{`"Type": "String", "AllowedValues": ["small", "big"]`, "big", "huge", "AllowedValues: small, big"},
		{`"Type": "String", "NoEcho": true, "AllowedValues": ["hidden"]`, "hidden", "marker", "AllowedValues"},
		{`"Type": "String", "NoEcho": true, "AllowedPattern": "[0-9]+"`, "12", "marker", "AllowedPattern: [0-9]+"},
		{`"Type": "String", "NoEcho": true, "MinLength": 8`, "12345678", "marker", "MinLength: 8"},
		{`"Type": "Number", "MaxValue": 10`, "10", "77", "MaxValue: 10"},
		{`"Type": "List<Number>"`, "1,2", "marker,marker", "its type is List<Number>"},
		{`"Type": "AWS::EC2::VPC::Id"`, "vpc-12345678", "marker", "hexadecimal digits"},
		{`"Type": "AWS::EC2::AvailabilityZone::Name"`, "eu-west-1a", "us-east-1a", "the stack is in eu-west-1"},
		{`"Type": "AWS::SSM::Parameter::Value<String>", "AllowedPattern": "/app/.*"`, "/app/size", "marker", "AllowedPattern: /app/.*"},
	} {
		t.Run(test.declaration, func(t *testing.T) {
			o := order(t, withSteps(`{DEPLOY, environment: a}, {DEPLOY, environment: b}, {VERIFY, environment: b}`), twoRegions)
			expect(t, flowcheck.Parameters(o, app(test.declaration), inB(test.good), unknown))
			problems := flowcheck.Parameters(o, app(test.declaration), inB(test.bad), unknown)
			if len(problems) != 1 {
				t.Fatalf("got %+v, want one problem", problems)
			}
			if p := problems[0]; p.Path() != "steps[1]" || p.Service != "web" || !strings.HasPrefix(p.Error, "the stack web in the environment b: parameter P: ") ||
				!strings.HasSuffix(p.Error, test.want) || strings.Contains(p.Error, test.bad) {
				t.Errorf("got %+v, want a problem with parameter P of web at steps[1] that ends with %q and omits the value", p, test.want)
			}
		})
	}
}

func TestOnlyTheStacksThatAreDeployedOrVerifiedAreChecked(t *testing.T) {
	for steps, want := range map[string]int{
		`{VERIFY, environment: b}`: 1, `{DEPLOY, environments: [a, b]}`: 1, `{DEPLOY, environment: b, services: [web]}`: 1,
		`{DEPLOY, environment: b, services: [db, {}]}`: 0, `{DESTROY, environment: b}`: 0, `{ROLL, environment: b}`: 0, `{DEPLOY, environment: a}`: 0,
	} {
		if got := flowcheck.Parameters(order(t, withSteps(steps), twoRegions), app(`"Type": "Number"`), inB("x"), unknown); len(got) != want {
			t.Errorf("%s: got %+v, want %d problems", steps, got, want)
		}
	}
}

func TestAParameterNeedsAValueFromSomewhere(t *testing.T) {
	o := order(t, withSteps(`{DEPLOY, environment: b}`), twoRegions)
	none := func(target spec.Target, name string) bool { return target.Place.Region != "eu-west-1" || name != "P" }
	required := app(`"Type": "String"`)
	expect(t, flowcheck.Parameters(o, required, nil, none), "[0] the stack web in the environment b: parameter P has no value, no Default and no value from an earlier deploy: "+
		"add it to the environment's parameters, or pass --parameters b/P=VALUE")
	expect(t, flowcheck.Parameters(o, required, nil, unknown))
	expect(t, flowcheck.Parameters(o, required, inB(""), none))
	expect(t, flowcheck.Parameters(o, app(`"Type": "String", "Default": ""`), nil, none))
	required.Stacks[0].Parameters = map[string]string{"P": "from the assembly"}
	expect(t, flowcheck.Parameters(o, required, nil, none))
}
