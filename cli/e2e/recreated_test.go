package e2e

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

const (
	recreatedRole = `"Role": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "worker", "AssumeRolePolicyDocument": {"Statement": [
		{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}}`
	roleARN      = `{"Fn::GetAtt": ["Role", "Arn"]}`
	recreateRole = "deploy --recreate Role --replace"
)

// grantTo returns a bucket whose policy names a principal.
func grantTo(principal string) string {
	return `"Files": {"Type": "AWS::S3::Bucket"}, "Grant": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "Files"},
		"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*", "Principal": {"AWS": ` + principal + `}}]}}}`
}

// wantGranted checks that the only resource of a type names the role, and not the unique ID of its predecessor.
func (p project) wantGranted(typeName, after string) {
	p.Helper()
	if got := p.live(typeName); len(got) != 1 || !strings.Contains(got[0], "role/worker") {
		p.Fatalf("after %s, the live %s is %q", after, typeName, got)
	}
}

func TestAPolicyNamesARecreatedRole(t *testing.T) {
	t.Parallel()
	for name, principal := range map[string]string{
		"by its attribute": roleARN,
		"by its name":      `{"Fn::Sub": "arn:aws:iam::${AWS::AccountId}:role/${Role}"}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const policy = "AWS::S3::BucketPolicy"
			p := newProject(t)
			p.declare(recreatedRole, grantTo(principal))
			p.does("deploy", 0)
			p.does(recreateRole, 0, "sends PolicyDocument again, for Role", "1 updated, 1 replaced")
			p.wantGranted(policy, "the deploy")
			p.does("deploy --recreate Role --replace --cloud-control "+policy, 0)
			p.wantGranted(policy, "a deploy through Cloud Control")

			p.declare(recreatedRole, grantTo(principal), failureAfter("Grant"))
			p.does(recreateRole, 1, "Boom")
			p.wantGranted(policy, "the automatic rollback")
			p.does(recreateRole+" --no-rollback", 1, "Boom")
			p.does("rollback line", 0)
			p.wantGranted(policy, "a later rollback")

			early := strings.Replace(grantTo(principal), `"Grant": {`, `"Grant": {"DependsOn": "Boom", `, 1)
			p.declare(recreatedRole, early, failureAfter("Role"))
			p.does(recreateRole, 1, "Boom")
			p.wantGranted(policy, "a failure before the policy's turn")
			p.does(recreateRole+" --no-rollback", 1, "Grant refers to a recreated resource, and was not written again")
			p.declare(recreatedRole, grantTo(principal))
			p.does("deploy", 0, "sends PolicyDocument again")
			p.wantGranted(policy, "the next deploy")
			p.does("deploy", 0, "no changes")
		})
	}
}

func TestAPermissionForARecreatedRoleIsReplaced(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.declare(recreatedRole, `"Invoke": {"Type": "AWS::Lambda::Permission", "Properties": {
		"FunctionName": "elsewhere", "Action": "lambda:InvokeFunction", "Principal": `+roleARN+`}}`)
	p.does("deploy", 0)
	p.does(recreateRole, 0, "2 replaced")
	p.wantGranted("AWS::Lambda::Permission", "the deploy")
}

func TestARecreatedServiceKeepsItsAutoScaling(t *testing.T) {
	t.Parallel()
	const scaled = `"Service": {"Type": "AWS::ECS::Service", "Properties": {"ServiceName": "web", "Cluster": "main", "TaskDefinition": "web:1"}},
		"Target": {"Type": "AWS::ApplicationAutoScaling::ScalableTarget", "Properties": {"MinCapacity": 1, "MaxCapacity": 9,
			"ResourceId": {"Fn::Sub": "service/main/${Service.Name}"}, "ScalableDimension": "ecs:service:DesiredCount", "ServiceNamespace": "ecs"}},
		"Scaling": {"Type": "AWS::ApplicationAutoScaling::ScalingPolicy", "Properties": {"PolicyName": "load", "PolicyType": "StepScaling",
			"ScalingTargetId": {"Ref": "Target"}}}`
	const recreate = "deploy --recreate Service --replace"
	p := newProject(t)
	wantScaling := func(after string) {
		t.Helper()
		for _, typeName := range []string{"ScalableTarget", "ScalingPolicy"} {
			if got := p.live("AWS::ApplicationAutoScaling::" + typeName); len(got) != 1 {
				t.Fatalf("after %s, the live %s is %q", after, typeName, got)
			}
		}
	}
	p.declare(scaled)
	p.does("deploy", 0)
	p.does(recreate, 0, "created again if AWS has deleted it with Service", "3 replaced")
	wantScaling("the deploy")
	p.declare(scaled, failureAfter("Scaling"))
	p.does(recreate, 1, "Boom")
	wantScaling("the automatic rollback")
	p.does(recreate+" --no-rollback", 1, "Boom")
	p.does("rollback line", 0)
	wantScaling("a later rollback")
	p.declare(strings.Replace(scaled, `"Target": {`, `"Target": {"DependsOn": "Boom", `, 1), failureAfter("Service"))
	p.does(recreate, 1, "Boom")
	wantScaling("a failure before the target's turn")
	p.declare(scaled)
	p.does("deploy", 0, "no changes")
}

func TestARecreationReachesAcrossNestedStacks(t *testing.T) {
	t.Parallel()
	nested := func(id, parameters string) string {
		return `"` + id + `": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "` + id + `.json"},
			"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/` + id + `", "Parameters": {` + parameters + `}}}`
	}
	const output = `{"Fn::GetAtt": ["Roles", "Outputs.Arn"]}`
	for name, c := range map[string]struct{ resources, role, last string }{
		"from the parent": {recreatedRole + "," + nested("Grants", `"Arn": `+roleARN), "Role", "Grants"},
		"by its name": {
			recreatedRole + "," + nested("Grants", `"Arn": {"Fn::Sub": "arn:aws:iam::${AWS::AccountId}:role/${Role}"}`), "Role", "Grants",
		},
		"to the parent": {nested("Roles", "") + "," + grantTo(output), "Roles/Role", "Grant"},
		"to a sibling":  {nested("Roles", "") + "," + nested("Grants", `"Arn": `+output), "Roles/Role", "Grants"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const policy = "AWS::S3::BucketPolicy"
			recreate := "deploy --replace --recreate " + c.role
			p := newProject(t)
			p.Write("Roles.json", `{"Resources": {`+recreatedRole+`}, "Outputs": {"Arn": {"Value": `+roleARN+`}}}`)
			p.Write("Grants.json", `{"Parameters": {"Arn": {"Type": "String"}}, "Resources": {`+grantTo(`{"Ref": "Arn"}`)+`}}`)
			p.declare(c.resources)
			p.does("deploy", 0)
			p.does(recreate, 0, "sends PolicyDocument again")
			p.wantGranted(policy, "the deploy")
			p.declare(c.resources, failureAfter(c.last))
			p.does(recreate, 1, "Boom")
			p.wantGranted(policy, "the automatic rollback")
			p.does(recreate+" --no-rollback", 1, "Boom")
			p.does("rollback line", 0)
			p.wantGranted(policy, "a later rollback")
			first, _, _ := strings.Cut(c.role, "/")
			p.declare(strings.Replace(c.resources, `"`+c.last+`": {`, `"`+c.last+`": {"DependsOn": "Boom", `, 1), failureAfter(first))
			p.does(recreate, 1, "Boom")
			p.wantGranted(policy, "a failure before the policy's turn")
		})
	}
}

func TestAGrantToTheExecutionRoleOfTheCDKGetsAWarning(t *testing.T) {
	t.Parallel()
	const role = `{"Fn::Sub": "arn:${AWS::Partition}:iam::${AWS::AccountId}:role/cdk-hnb659fds-cfn-exec-role-${AWS::AccountId}-${AWS::Region}"}`
	p := newProject(t)
	p.declare(grantTo(role), `"Lake": {"Type": "AWS::LakeFormation::DataLakeSettings", "Properties": {"Admins": [{"DataLakePrincipalIdentifier": `+role+`}]}}`)
	p.does("deploy --dry-run", 0, "Lake names the CDK's execution role", "Grant names the CDK's execution role")
}

func TestAnotherStackThatRefersToARecreatedResourceIsNamed(t *testing.T) {
	t.Parallel()
	for name, read := range map[string]string{
		"an export": `{"Fn::ImportValue": "worker-arn"}`,
		"an output": `{"Fn::GetStackOutput": {"StackName": "line", "OutputName": "Arn"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const warning = "stack far refers to Role, and is not written again"
			p := newProject(t)
			p.Write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "line", Template: "line.template.json"}, testfiles.Stack{ID: "far"}))
			p.Write("line.template.json", `{"Resources": {`+recreatedRole+`}, "Outputs": {"Arn": {"Value": `+roleARN+`, "Export": {"Name": "worker-arn"}}}}`)
			p.Write("far.json", `{"Resources": {`+grantTo(read)+`}}`)
			p.does("deploy line", 0)
			p.does("deploy far", 0)
			p.does("deploy --all --recreate Role --replace", 0, warning)
		})
	}
}
