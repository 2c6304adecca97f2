package signals

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestTheCallsInUserDataAreFound(t *testing.T) {
	for name, c := range map[string]struct {
		userData string
		want     Use
	}{
		"the CDK's default": {`{"Fn::Base64": {"Fn::Join": ["", ["(\n/opt/aws/bin/cfn-init -v --region ", {"Ref": "AWS::Region"},
			" --stack S --resource Host -c default\n/opt/aws/bin/cfn-signal -e $? --stack S --resource Host\n)"]]}}`, Use{Init: true, Signal: true, Unsigned: true}},
		"includeRole": {`{"Fn::Base64": {"Fn::Join": ["", ["cfn-init --resource Host --role ", {"Ref": "R"}, " -c default\ncfn-signal --resource Host --role ", {"Ref": "R"}]]}}`,
			Use{Init: true, Signal: true}},
		"Windows, with a continued line":     {`{"Fn::Sub": "cfn-init.exe -s ${AWS::StackName} \\\r\n -r Host --role=${R}"}`, Use{Init: true}},
		"credentials of another command":     {`"cfn-signal --resource 'Host' && other --role r"`, Use{Signal: true, Unsigned: true}},
		"a signal to a wait condition's URL": {`"cfn-signal -e 0 https://example.com/handle"`, Use{}},
		"another resource":                   {`"cfn-init --resource Hostile --role r"`, Use{}},
	} {
		parsed, err := template.Parse(json.RawMessage(`{"Resources": {"Host": {"Type": "AWS::EC2::Instance", "Properties": {"UserData": ` + c.userData + `}}}}`))
		if err != nil {
			t.Fatalf("%s: parsing the template: %v", name, err)
		}
		if got := Uses(parsed, nil)["Host"]; got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOtherUsesOfTheStackIDStay(t *testing.T) {
	parsed, err := template.Parse([]byte(`{"Resources": {"P": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": {"Ref": "AWS::StackId"},
		"PolicyDocument": {"Statement": [{"Action": "cloudformation:DeleteStack", "Resource": {"Ref": "AWS::StackId"}}]}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if granted, err := GrantReceiver(parsed); err != nil || granted != parsed {
		t.Errorf("the template was changed: %v", err)
	}
}
