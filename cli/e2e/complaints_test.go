package e2e

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
)

// These tests use the sandbox to check that Slipway avoids problems that users have reported in other tools. Problems with the display are
// tested in package views.

// https://github.com/aws/aws-cdk/issues/7717
func TestComplaintDataOnStderr(t *testing.T) {
	p := newProject(t)
	p.Write("line.template.json", `{"Resources": {"A": {"Type": "AWS::SQS::Queue"}}, "Outputs": {"Greeting": {"Value": "\u001b[31mhello"}}}`)
	out, errs := p.Piped(command.ExitDone, "diff --app app")
	out.Has("1 to create")
	errs.Lacks("\n")
	out, errs = p.Piped(command.ExitDone, "deploy --yes --app app")
	out.Has("1 to create", "Greeting = hello").Lacks("created line/A")
	errs.Has("created line/A").Lacks("Greeting")
	out, errs = p.Piped(command.ExitDone, "destroy line --yes --quiet --app app")
	out.Has("1 deleted").Lacks("Plan")
	errs.Lacks("\n")
	if out, _ = p.Piped(command.ExitDone, "deploy --yes --json --verbose --app app"); !json.Valid([]byte(out.Text)) {
		t.Errorf("more than a document:\n%s", out.Text)
	}
}

// https://github.com/aws/aws-cdk/issues/1380
func TestComplaintApprovalWithoutATerminalExitsWith0(t *testing.T) {
	p := newProject(t)
	out, errs := p.Piped(command.ExitFailed, "deploy --quiet --app app")
	out.Has("3 to create")
	errs.Has("approval is needed", "--yes")
	out, _ = p.Piped(command.ExitDone, "sandbox list")
	out.Lacks("AWS::")
}

// https://github.com/aws/aws-cdk/issues/3781
func TestComplaintNoWayToAttachAgain(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	x := p.Begin(clitest.Slow("deploy")...)
	x.Until("created line/A")
	out, errs := p.Piped(command.ExitDone, "runs watch line")
	errs.Has("created line/A", "created line/C")
	out.Has("SUCCEEDED", "3 created")
	x.End(command.ExitDone)
}

// https://github.com/aws/aws-cdk-cli/issues/1871
func TestComplaintASecurityRuleWithoutItsOwner(t *testing.T) {
	const groups = `{"Resources": {
		"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		%q: {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g", "VpcId": {"Ref": "Vpc"}}},
		%q: {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "g", "VpcId": {"Ref": "Vpc"},
			"SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "0.0.0.0/0"}]}}}}`
	p := newProject(t)
	p.Write("line.template.json", fmt.Sprintf(groups, "Database", "Bastion"))
	p.Piped(command.ExitDone, "deploy --yes --app app")
	p.Write("line.template.json", fmt.Sprintf(groups, "Bastion", "Database")) // move the ingress rule to the other security group
	_, errs := p.Piped(command.ExitFailed, "deploy --require-approval broadening --app app")
	errs.Has("+  0.0.0.0/0 gains ingress tcp 22 on Database", "−  0.0.0.0/0 loses ingress tcp 22 on Bastion", "approval is needed")
}

// withPassword is a project that was deployed with the NoEcho value old-hunter2.
func withPassword(t *testing.T) project {
	p := newProject(t)
	p.Write("line.template.json", `{"Parameters": {"Password": {"Type": "String", "NoEcho": true}},
		"Resources": {"A": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Ref": "Password"}}}},
		"Outputs": {"Login": {"Value": {"Fn::Sub": "admin:${Password}"}}}}`)
	p.Piped(command.ExitDone, "deploy --yes --app app --parameters Password=old-hunter2")
	out, _ := p.Piped(command.ExitDone, "sandbox list --json")
	out.Has("old-hunter2")
	return p
}

// https://github.com/pulumi/pulumi/issues/4957
func TestComplaintAnOldSecretIsShownInClear(t *testing.T) {
	p := withPassword(t)
	out, _ := p.Piped(command.ExitDone, "diff --verbose --app app --parameters Password=new-hunter2")
	out.Has("1 to update", "***").Lacks("hunter2")
	p.Write("line.template.json", `{"Resources": {"A": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "public"}}}}`)
	out, _ = p.Piped(command.ExitDone, "diff --json --app app")
	out.Has("public")
	for _, line := range []string{"diff --json", "deploy --yes --verbose"} {
		out, errs := p.Piped(command.ExitDone, line+" --app app")
		out.Has("***").Lacks("hunter2")
		errs.Lacks("hunter2")
	}
}

// https://github.com/hashicorp/terraform/issues/32439
func TestComplaintSecretsInStateShow(t *testing.T) {
	p := withPassword(t)
	for _, line := range []string{"state show line --verbose", "state show line --json"} {
		out, _ := p.Piped(command.ExitDone, line)
		out.Has("Login", "***").Lacks("hunter2")
	}
}
