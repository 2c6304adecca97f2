//go:build releasedata

package main

import (
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

// This file has the apps for what a release stores about the references between resources and between stacks.

// leaveStaleReader recreates a resource under its name, in a deploy that fails before it has written the resource that refers to it.
func (u *user) leaveStaleReader() {
	template := func(dataSource, more, readerAfter string) []stack {
		return []stack{{name: "stale", template: `{"Resources": {` + more + `
			"Index": {"Type": "AWS::Location::PlaceIndex", "Properties": {"IndexName": "recreated-index", "DataSource": "` + dataSource + `"}},
			"Reader": {"Type": "AWS::AppConfig::Application", "DependsOn": "` + readerAfter + `",
				"Properties": {"Name": "stale", "Description": {"Fn::GetAtt": ["Index", "Arn"]}}}}}`}}
	}
	const failing = `"Failing": {"Type": "AWS::Location::Tracker", "DependsOn": "Index", "Properties": {"TrackerName": "taken"}},`
	u.writeAssembly("apps/stale", template("Esri", "", "Index"))
	u.run("deploy --app apps/stale --yes")
	u.writeAssembly("apps/stale", template("Here", failing, "Failing"))
	u.fail("deploy --app apps/stale --yes --disable-validation --no-rollback --replace")
	u.writeAssembly("apps/stale", template("Here", "", "Index"))
}

// readAcrossAccounts deploys a stack that reads an output of another account. The app in apps/producer lacks the reader, and takes the
// output from another resource.
func (u *user) readAcrossAccounts(partnerRole string) {
	producer := func(id string) stack {
		return stack{name: "producer", template: `{"Resources": {"` + id + `": ` + app("producer-"+id, `"created"`) + `},
			"Outputs": {"Id": {"Value": {"Ref": "` + id + `"}}}}`}
	}
	output := `{"Fn::GetStackOutput": {"StackName": "producer", "OutputName": "Id", "RoleArn": "` + releases.Role(fakeaws.Account) + `"}}`
	u.writeAssembly("apps/weak", []stack{producer("Old"), {
		name: "partner-reader", environment: releases.PartnerAccount + "/" + fakeaws.Region, dependencies: []string{"producer"},
		template: `{"Resources": {"App": ` + app("partner-reader", output) + `}}`,
	}})
	u.writeAssembly("apps/producer", []stack{producer("New")})
	u.run("deploy producer --app apps/weak --yes")
	u.run("deploy partner-reader --exclusively --app apps/weak --yes" + partnerRole)
}

// deployThroughCloudControl deploys resources whose SDK providers the fake AWS does not serve: a security group without a VPC, a role with
// a user, and two siblings.
func (u *user) deployThroughCloudControl() {
	filter := func(name string) string {
		return `"` + name + `": {"Type": "AWS::Logs::MetricFilter", "Properties": {"LogGroupName": {"Ref": "Logs"}, "FilterPattern": "` + name + `",
			"MetricTransformations": [{"MetricName": "` + name + `", "MetricNamespace": "test", "MetricValue": "1"}]}}`
	}
	u.writeAssembly("apps/zoned", []stack{{name: "zoned", template: `{"Resources": {
		"Zone": ` + app("zone", `{"Fn::Select": [0, {"Fn::GetAZs": ""}]}`) + `,
		"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupName": "named-group", "GroupDescription": "test"}},
		"Member": ` + app("member", `{"Ref": "Group"}`) + `,
		"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}},
		"User": ` + app("role-user", `{"Fn::Join": ["", [{"Ref": "Role"}, {"Ref": "Errors"}, {"Ref": "Warnings"}]]}`) + `,
		"Logs": {"Type": "AWS::Logs::LogGroup"}, ` + filter("Errors") + `, ` + filter("Warnings") + `}}`}})
	u.run("deploy --app apps/zoned --yes --cloud-control all")
}

// deployService deploys an ECS service without waiting for it. A second deploy awaits it, because another stack deletes what it has used.
// The app's CDK is newer than the release.
func (u *user) deployService() {
	u.write("project/apps/serving/tree.json", `{"version": "tree-0.1", "tree": {"id": "App", "path": "",
		"constructInfo": {"fqn": "aws-cdk-lib.App", "version": "`+releases.NewerCDK+`"}}}`)
	for _, id := range []string{"Old", "New"} {
		u.writeAssembly("apps/serving", []stack{
			{name: "cluster", template: `{"Resources": {"` + id + `": {"Type": "AWS::SNS::Topic"}},
				"Outputs": {"Topic": {"Value": {"Ref": "` + id + `"}, "Export": {"Name": "topic"}}}}`},
			{name: "serving", dependencies: []string{"cluster"}, template: `{"Resources": {
				"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "web", "ContainerDefinitions": [
					{"Name": "app", "Image": "shop:` + id + `", "Environment": [{"Name": "TOPIC", "Value": {"Fn::ImportValue": "topic"}}]}]}},
				"Web": {"Type": "AWS::ECS::Service", "Properties": {"TaskDefinition": {"Ref": "Task"}}}}}`},
		})
		u.run("deploy --all --app apps/serving --yes")
	}
}
