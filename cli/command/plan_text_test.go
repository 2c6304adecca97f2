package command

import (
	"fmt"
	"testing"
)

func TestAPlanNamesASecurityGroupByItsPath(t *testing.T) {
	const template = `{"Resources": {
		"Admin1A2B3C4D": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "admin", "VpcId": "vpc-1"},
			"Metadata": {"aws:cdk:path": "Line/Bastion/Admin/Resource"}},
		"Launch": {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateData": {"SecurityGroupIds": ["sg-0123456789abcdef0"%s]}}}}}`
	withGroup := fmt.Sprintf(template, `, {"Fn::GetAtt": ["Admin1A2B3C4D", "GroupId"]}`)
	p := newProject(t)
	p.write("line.template.json", withGroup)
	p.piped(exitDone, "deploy --yes --app app")
	p.write("line.template.json", fmt.Sprintf(template, ""))

	out, _ := p.piped(exitDone, "diff --app app --verbose")
	out.has(`"sg-`)
	out, _ = p.piped(exitDone, "diff --app app --json")
	out.has(`"old": "sg-`).lacks("Bastion/Admin}", "securityGroups")
	out, _ = p.piped(exitDone, "deploy --yes --app app")
	out.has(`SecurityGroupIds: removes "${Bastion/Admin}"`)

	p.write("line.template.json", withGroup)
	out, _ = p.piped(exitDone, "diff --app app")
	out.has(`SecurityGroupIds: adds "${Bastion/Admin}"`)
}

func TestAPlanWithoutAFileSaysThatItIsNotSaved(t *testing.T) {
	p := newProject(t)

	_, errs := p.piped(exitDone, "plan --app app")
	errs.has("This plan is not saved", "--out FILE")

	for _, flags := range []string{"--out plan.json", "--json"} {
		_, errs = p.piped(exitDone, "plan --app app "+flags)
		errs.lacks("not saved")
	}
}
