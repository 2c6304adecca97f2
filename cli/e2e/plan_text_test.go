package e2e

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
)

func TestAPlanNamesASecurityGroupByItsPath(t *testing.T) {
	const template = `{"Resources": {
		"Admin1A2B3C4D": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "admin", "VpcId": "vpc-1"},
			"Metadata": {"aws:cdk:path": "Line/Bastion/Admin/Resource"}},
		"Launch": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {"SecurityGroupIds": ["sg-0123456789abcdef0"%s]}}}}}`
	withGroup := fmt.Sprintf(template, `, {"Fn::GetAtt": ["Admin1A2B3C4D", "GroupId"]}`)
	p := newProject(t)
	p.Write("line.template.json", withGroup)
	p.Piped(command.ExitDone, "deploy --yes --app app")
	p.Write("line.template.json", fmt.Sprintf(template, ""))

	out, _ := p.Piped(command.ExitDone, "diff --app app --verbose")
	out.Has(`"sg-`)
	out, _ = p.Piped(command.ExitDone, "diff --app app --json")
	out.Has(`"old": "sg-`).Lacks("Bastion/Admin}")
	p.Piped(command.ExitDone, "plan --app app --out plan.json")
	out, _ = p.Piped(command.ExitDone, "show plan.json")
	out.Has(`"${Bastion/Admin}"`)
	out, _ = p.Piped(command.ExitDone, "deploy --yes --app app")
	out.Has(`SecurityGroupIds: removes "${Bastion/Admin}"`)

	p.Write("line.template.json", withGroup)
	out, _ = p.Piped(command.ExitDone, "diff --app app")
	out.Has(`SecurityGroupIds: adds "${Bastion/Admin}"`)
}

func TestAPlanWithoutAFileSaysThatItIsNotSaved(t *testing.T) {
	p := newProject(t)

	_, errs := p.Piped(command.ExitDone, "plan --app app")
	errs.Has("This plan is not saved", "--out FILE")

	for _, flags := range []string{"--out plan.json", "--json"} {
		_, errs = p.Piped(command.ExitDone, "plan --app app "+flags)
		errs.Lacks("not saved")
	}
}
