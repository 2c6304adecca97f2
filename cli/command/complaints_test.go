package command

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// These tests use the sandbox to check that Slipway avoids problems that users have reported in other tools. Problems with the display are
// tested in package views.

// printed is the text that a command wrote to standard output or standard error.
type printed struct {
	testing.TB
	text string
}

func (p printed) has(parts ...string) printed {
	p.Helper()
	for _, part := range parts {
		if !strings.Contains(p.text, part) {
			p.Errorf("%q is missing:\n%s", part, p.text)
		}
	}
	return p
}

func (p printed) lacks(parts ...string) printed {
	p.Helper()
	for _, part := range parts {
		if strings.Contains(p.text, part) {
			p.Errorf("%q is there:\n%s", part, p.text)
		}
	}
	return p
}

// piped runs a command with piped output and checks its exit code. It also checks that the output has no escape sequence or carriage
// return.
func (p project) piped(code int, line string) (stdout, stderr printed) {
	p.Helper()
	x := p.begin(strings.Fields(line)...)
	x.end(code)
	return printed{p, x.stdout.String()}.lacks("\x1b", "\r"), printed{p, x.stderr.String()}.lacks("\x1b", "\r")
}

// https://github.com/aws/aws-cdk/issues/7717
func TestComplaintDataOnStderr(t *testing.T) {
	p := newProject(t)
	p.write("line.template.json", `{"Resources": {"A": {"Type": "AWS::SQS::Queue"}}, "Outputs": {"Greeting": {"Value": "\u001b[31mhello"}}}`)
	out, errs := p.piped(exitDone, "diff --app app")
	out.has("1 to create")
	errs.lacks("\n")
	out, errs = p.piped(exitDone, "deploy --yes --app app")
	out.has("1 to create", "Greeting = hello").lacks("created line/A")
	errs.has("created line/A").lacks("Greeting")
	out, errs = p.piped(exitDone, "destroy line --yes --quiet --app app")
	out.has("1 deleted").lacks("Plan")
	errs.lacks("\n")
	if out, _ = p.piped(exitDone, "deploy --yes --json --verbose --app app"); !json.Valid([]byte(out.text)) {
		t.Errorf("more than a document:\n%s", out.text)
	}
}

// https://github.com/aws/aws-cdk/issues/1380
func TestComplaintApprovalWithoutATerminalExitsWith0(t *testing.T) {
	p := newProject(t)
	out, errs := p.piped(exitFailed, "deploy --quiet --app app")
	out.has("3 to create")
	errs.has("approval is needed", "--yes")
	out, _ = p.piped(exitDone, "sandbox list")
	out.lacks("AWS::")
}

// https://github.com/aws/aws-cdk/issues/3781
func TestComplaintNoWayToAttachAgain(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.begin(slow("deploy")...)
	x.until("created line/A")
	out, errs := p.piped(exitDone, "runs watch line")
	errs.has("created line/A", "created line/C")
	out.has("SUCCEEDED", "3 created")
	x.end(exitDone)
}

// https://github.com/aws/aws-cdk-cli/issues/1871
func TestComplaintASecurityRuleWithoutItsOwner(t *testing.T) {
	const groups = `{"Resources": {
		"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		%q: {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g", "VpcId": {"Ref": "Vpc"}}},
		%q: {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g", "VpcId": {"Ref": "Vpc"},
			"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "0.0.0.0/0"}]}}}}`
	p := newProject(t)
	p.write("line.template.json", fmt.Sprintf(groups, "Database", "Bastion"))
	p.piped(exitDone, "deploy --yes --app app")
	p.write("line.template.json", fmt.Sprintf(groups, "Bastion", "Database")) // move the ingress rule to the other security group
	_, errs := p.piped(exitFailed, "deploy --require-approval broadening --app app")
	errs.has("+  0.0.0.0/0 gains ingress tcp 22 on Database", "−  0.0.0.0/0 loses ingress tcp 22 on Bastion", "approval is needed")
}

// withPassword is a project that was deployed with the NoEcho value old-hunter2.
func withPassword(t *testing.T) project {
	p := newProject(t)
	p.write("line.template.json", `{"Parameters": {"Password": {"Type": "String", "NoEcho": true}},
		"Resources": {"A": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Password"}}}},
		"Outputs": {"Login": {"Value": {"Fn::Sub": "admin:${Password}"}}}}`)
	p.piped(exitDone, "deploy --yes --app app --parameters Password=old-hunter2")
	out, _ := p.piped(exitDone, "sandbox list --json")
	out.has("old-hunter2")
	return p
}

// https://github.com/pulumi/pulumi/issues/4957
func TestComplaintAnOldSecretIsShownInClear(t *testing.T) {
	p := withPassword(t)
	out, _ := p.piped(exitDone, "diff --verbose --app app --parameters Password=new-hunter2")
	out.has("1 to update", "***").lacks("hunter2")
	p.write("line.template.json", `{"Resources": {"A": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "public"}}}}`)
	for _, line := range []string{"diff --json", "deploy --yes --verbose"} {
		out, errs := p.piped(exitDone, line+" --app app")
		out.has("public", "***").lacks("hunter2")
		errs.lacks("hunter2")
	}
}

// https://github.com/hashicorp/terraform/issues/32439
func TestComplaintSecretsInStateShow(t *testing.T) {
	p := withPassword(t)
	for _, line := range []string{"state show line --verbose", "state show line --json"} {
		out, _ := p.piped(exitDone, line)
		out.has("Login", "***").lacks("hunter2")
	}
}
