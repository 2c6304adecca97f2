package command

import (
	"cmp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestAProblemWithAValueShowsWhatTheTemplateSays(t *testing.T) {
	stack := &assembly.Stack{ID: "s", Name: "S", Template: []byte(`{"Parameters":{"Size":{"Type":"Number"},"Kept":{"Type":"Number","Default":7},"Net":{"Type":"AWS::EC2::VPC::Id","Default":"mine"},
		"Secret":{"Type":"String","NoEcho":true}},
		"Resources":{"Q":{"Type":"AWS::SQS::Queue","Properties":{"DelaySeconds":901,"VisibilityTimeout":{"Ref":"Size"},"MaximumMessageSize":{"Ref":"Kept"},
			"Tags":[{"Key":"a","Value":"` + strings.Repeat("v", 300) + `"}],"QueueName":{"Ref":"Secret"},"KmsMasterKeyId":{"Fn::Sub":"<${Secret}>"}}}}}`)}
	given := map[string]map[string]string{"s": {"Size": "-1", "Secret": "hush"}}
	for _, tt := range []struct{ id, path, want string }{
		{"Q", "Properties.DelaySeconds", "DelaySeconds is 901: what: why"},
		{"Q", "Properties.VisibilityTimeout", `VisibilityTimeout is "-1": what: why`},
		{"Q", "Properties.MaximumMessageSize", `MaximumMessageSize is {"Ref":"Kept"}: what: why`},
		{"Q", "Properties.Tags.0.Value", `Tags.0.Value is "` + strings.Repeat("v", 99) + `…: what: why`},
		{"Q", "Properties.QueueName", "QueueName: what: why"},
		{"Q", "Properties.KmsMasterKeyId", `KmsMasterKeyId is {"Fn::Sub":"<${Secret}>"}: what: why`},
		{"Q", "Properties.Nope.3.X", "Nope.3.X: what: why"},
		{"Gone", "Properties.DelaySeconds", "DelaySeconds: what: why"},
		{"", "Parameters.Net", `what: it is "mine"; why`},
		{"", "Parameters.Secret", "what: why"},
	} {
		d := diag.Diagnostic{Severity: diag.Error, Stack: "S", LogicalID: tt.id, Path: tt.path, Summary: "what", Detail: "why", ShowValue: true}
		got := withValues(diag.Diagnostics{d}, []*assembly.Stack{stack}, given, locate.Home{})[0]
		if text := got.Summary + ": " + got.Detail; text != tt.want || got.ShowValue {
			t.Errorf("%s %s: %q, want %q", tt.id, tt.path, text, tt.want)
		}
	}
	plain := diag.Diagnostics{{Stack: "S", LogicalID: "Q", Path: "Properties.DelaySeconds", Detail: "why"}}
	if got := withValues(plain, []*assembly.Stack{stack}, given, locate.Home{})[0].Detail; got != "why" {
		t.Errorf("a problem with something else: %q", got)
	}
}

func TestAProblemWithAValueShowsWhatAFunctionYieldsUnlessThatIsSecret(t *testing.T) {
	const parameters = `{"Env": {"Type": "String"}, "Kept": {"Type": "String", "Default": "old"}, "Secret": {"Type": "String", "NoEcho": true},
		"Fixed": {"Type": "String", "NoEcho": true, "Default": "hush"}, "Stored": {"Type": "AWS::SSM::Parameter::Value<String>"}}`
	given := map[string]map[string]string{"s": {"Env": "dev", "Secret": "hush", "Stored": "/path"}}
	for function, want := range map[string]string{
		`{"Fn::Sub":"${AWS::StackName}-${Env}-${AWS::Region}"}`: `"S-dev-eu-west-1"`,
		`{"Fn::Join":["-",[{"Ref":"Env"},"jobs"]]}`:             `"dev-jobs"`,
		`{"Fn::Sub":"a-${Secret}"}`:                             "",
		`{"Fn::Sub":"a-${Fixed}"}`:                              "",
		`{"Fn::Base64":{"Ref":"Secret"}}`:                       "",
		`{"Fn::Sub":"a-${Kept}"}`:                               "",
		`{"Fn::Sub":"a-${Stored}"}`:                             "",
		`{"Fn::Sub":"a-${Q}"}`:                                  "",
		`{"Fn::Sub":"a-${AWS::AccountId}"}`:                     "",
		`{"Fn::If":["IsProd","a","b"]}`:                         "",
	} {
		stack := &assembly.Stack{ID: "s", Name: "S", Template: []byte(`{"Parameters": ` + parameters + `,
			"Conditions": {"IsProd": {"Fn::Equals": [{"Ref": "Env"}, "prod"]}},
			"Resources": {"Q": {"Type": "AWS::SQS::Queue"}, "R": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": ` + function + `}}}}`)}
		d := diag.Diagnostic{Stack: "S", LogicalID: "R", Path: "Properties.RoleName", Summary: "what", ShowValue: true}

		got := withValues(diag.Diagnostics{d}, []*assembly.Stack{stack}, given, locate.Home{Region: "eu-west-1"})[0].Summary

		if want := "RoleName is " + cmp.Or(want, function) + ": what"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAProblemInANestedStackNamesItsProperty(t *testing.T) {
	d := diag.Diagnostic{Stack: "S~Inner", LogicalID: "R", Path: "Properties.RoleName", Summary: "what", ShowValue: true}

	got := withValues(diag.Diagnostics{d}, []*assembly.Stack{{ID: "s", Name: "S"}}, nil, locate.Home{})[0].Summary

	if got != "RoleName: what" {
		t.Errorf("the summary is %q", got)
	}
}
