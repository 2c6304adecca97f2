package diff

import (
	"strings"
	"testing"
)

func stackWarnings(in Input) string {
	var paths []string
	for _, d := range Check(in) {
		if strings.HasPrefix(d.Detail, "CloudFormation does not know") {
			paths = append(paths, strings.TrimPrefix(d.Path, "Properties."))
		}
	}
	return strings.Join(paths, " ")
}

func TestThePlanNamesWhatNeedsACloudFormationStack(t *testing.T) {
	const association, group = "ServiceCatalogAppRegistry::ResourceAssociation", "ResourceGroups::Group"
	const name, id = `{"Ref": "AWS::StackName"}`, `{"Ref": "AWS::StackId"}`
	action := func(stack string) string {
		return `"Stages": [{"Actions": [{"ActionTypeId": {"Provider": "CloudFormation"}, "Configuration": {"StackName": ` + stack + `}}]}]`
	}
	for _, c := range []struct{ typ, properties, want string }{
		{association, `"ResourceType": "CFN_STACK", "Resource": ` + id, "Resource"},
		{association, `"ResourceType": "CFN_STACK", "Resource": "Other"`, ""},
		{group, `"Name": "g"`, "ResourceQuery"},
		{group, `"ResourceQuery": {"Type": "CLOUDFORMATION_STACK_1_0", "Query": {"StackIdentifier": ` + id + `}}`, "ResourceQuery"},
		{group, `"ResourceQuery": {"Type": "CLOUDFORMATION_STACK_1_0", "Query": {"StackIdentifier": "Other"}}`, ""},
		{group, `"ResourceQuery": {"Type": "TAG_FILTERS_1_0"}`, ""},
		{group, `"Configuration": [{"Type": "AWS::EC2::CapacityReservationPool"}]`, ""},
		{"DevOpsGuru::ResourceCollection", `"ResourceCollectionFilter": {"CloudFormation": {"StackNames": [` + name + `]}}`, "ResourceCollectionFilter"},
		{"CodePipeline::Pipeline", action(name), "Stages"},
		{"CodePipeline::Pipeline", action(`"Other"`), ""},
		{"CodeBuild::Project", `"Source": {"BuildSpec": {"Fn::Sub": "echo ${Q}; cdk deploy --all"}}`, "Source.BuildSpec"},
		{"Backup::BackupSelection", `"BackupSelection": {"ListOfTags": [{"ConditionKey": "aws:cloudformation:stack-name"}]}`, "BackupSelection"},
		{"IAM::Policy", `"PolicyDocument": {"StringEquals": {"aws:ResourceTag/aws:cloudformation:stack-id": ` + id + `}}`, "PolicyDocument"},
		{"IAM::Policy", `"PolicyDocument": {"Action": "cloudformation:DescribeStacks", "Resource": ` + id + `}`, "PolicyDocument"},
		{"IAM::Policy", `"PolicyDocument": {"Action": ["cloudformation:SignalResource", "cloudformation:DescribeStackResource"], "Resource": ` + id + `}`, ""},
		{"IAM::Policy", `"PolicyDocument": {"Action": ["cloudformation:SignalResource", "cloudformation:DeleteStack"], "Resource": ` + id + `}`, "PolicyDocument"},
		{"IAM::Policy", `"PolicyDocument": {"Resource": {"Fn::Sub": "arn:aws:cloudformation:*:*:stack/${AWS::StackName}/*"}}`, "PolicyDocument"},
		{"IAM::Policy", `"PolicyDocument": {"Resource": {"Fn::Sub": "arn:aws:cloudformation:*:999999999999:stack/${AWS::StackName}/*"}}`, ""},
		{"IAM::Policy", `"PolicyDocument": {"Resource": "arn:aws:cloudformation:*:*:stack/Other/*"}`, ""},
		{"SNS::Topic", `"DisplayName": {"Fn::Sub": "${Q} ${AWS::StackId}"}`, "DisplayName"},
		{"SNS::Topic", `"DisplayName": {"Fn::Select": [2, {"Fn::Split": ["/", ` + id + `]}]}`, ""},
		{"IAM::Policy", `"PolicyDocument": {"StringEquals": {"aws:TagKeys": ["aws:cloudformation:stack-id"]}}`, ""},
	} {
		in := parse(t, `{"Resources": {"Q": {"Type": "AWS::SQS::Queue"}, "R": {"Type": "AWS::`+c.typ+`", "Properties": {`+c.properties+`}}}}`)
		if got := stackWarnings(in); got != c.want {
			t.Errorf("%s with %s: got a warning about %q, want %q", c.typ, c.properties, got, c.want)
		}
	}
}

func TestADeployedSelectionByTagIsNotNamedAgain(t *testing.T) {
	in := parse(t, `{"Resources": {"R": {"Type": "AWS::SSM::Association", "Properties": {
		"Name": "AWS-RunPatchBaseline", "Targets": [{"Key": "tag:aws:cloudformation:stack-name", "Values": ["Other"]}]}}}}`)
	first := stackWarnings(in)
	in.Record = mustDeploy(t, in)
	if second := stackWarnings(in); first != "Targets" || second != "" {
		t.Errorf("got warnings about %q and then %q, want Targets and then none", first, second)
	}
}

func TestWhichCommandsDeployTheirOwnStack(t *testing.T) {
	for spec, want := range map[string]bool{
		`["cdk -a . deploy Tools/Pipeline --require-approval=never --verbose"]`: true,
		"- npx cdk deploy --require-approval never\n- echo done":                true,
		`["npx aws-cdk@2 deploy Other \"Sh*\""]`:                                true,
		"cdk deploy Other --require-approval never":                             false,
		"cdk synth && slipway deploy":                                           false,
		`["npx cdk synth", "make deploy"]`:                                      false,
	} {
		if got := runsCDKDeploy(spec, "Shop"); got != want {
			t.Errorf("%s: got %t, want %t", spec, got, want)
		}
	}
}
