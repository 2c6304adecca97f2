//go:build releasedata

package main

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// This file has the apps whose plans and reports have the details of their risks.

// saveRiskyPlan leaves a saved plan that loses objects and a guard, keeps a role's access to a replaced table, switches to a restored
// database, and sends the value of an SSM parameter.
func (u *user) saveRiskyPlan() {
	write := func(days, guard, key, databaseID, added, image string) {
		u.writeStack("risky", `
			"Bucket": {"Type": "AWS::S3::Bucket", "Properties": {
				"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "ExpirationInDays": `+days+`}]},
				"PublicAccessBlockConfiguration": {"BlockPublicPolicy": `+guard+`}}},
			"Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST",
				"KeySchema": [{"AttributeName": "`+key+`", "KeyType": "HASH"}],
				"AttributeDefinitions": [{"AttributeName": "`+key+`", "AttributeType": "S"}]}},
			"Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"PolicyDocument": {"Version": "2012-10-17",
				"Statement": [{"Effect": "Allow", "Action": "dynamodb:GetItem", "Resource": {"Fn::GetAtt": ["Table", "Arn"]}}]}}},
			"Original": `+database(`"MasterUsername": "owner", "AllocatedStorage": "20"`)+added+`,
			"Reader": {"Type": "AWS::AppConfig::Application", "Properties": {"Name": "risky-reader",
				"Tags": [{"Key": "database", "Value": {"Fn::GetAtt": ["`+databaseID+`", "Endpoint.Address"]}}]}},
			"Image": `+app("risky-image", `"`+image+`"`))
	}
	write("30", "true", "id", "Original", "", "none")
	u.run("deploy --app apps/risky --yes")
	write("7", "false", "orderId", "Restored", `, "Restored": `+database(`"DBSnapshotIdentifier": "nightly"`), "{{resolve:ssm:"+imageParameter+"}}")
	u.run("plan --app apps/risky --force-stateful-recreation --out apps/risky.json")
}

// renameGeneratedOutput renames a secret that has an output as the CDK generates it.
func (u *user) renameGeneratedOutput() {
	deploy := func(logicalID string) {
		output := uniqueid.Of([]string{"Exports", `Output{"Ref":"` + logicalID + `"}`})
		u.writeAssembly("apps/renamed", []stack{{name: "renamed", template: `{
			"Resources": {"` + logicalID + `": ` + secret("renamed", `"SecretString": "test"`) + `},
			"Outputs": {"` + output + `": {"Value": {"Ref": "` + logicalID + `"}, "Export": {"Name": "renamed:` + output + `"}}}}`}})
		u.run("deploy --app apps/renamed --yes")
	}
	deploy("Before")
	u.write("project/apps/renamed/slipway.moves.json", `{"version": 2, "moves": [{"from": "renamed.Before", "to": "renamed.After"}]}`)
	deploy("After")

	// The secret's value is write-only, so a drift check can't compare it.
	u.run("drift renamed --app apps/renamed")
	u.run("destroy --app apps/renamed --yes")
}

// saveSkippedSnapshot leaves a saved plan that deletes a database without its final snapshot.
func (u *user) saveSkippedSnapshot() {
	kept := `"App": ` + app("snapshotless", `"created"`)
	snapshotted := strings.Replace(database(`"MasterUsername": "owner", "AllocatedStorage": "20"`), `"Delete"`, `"Snapshot"`, 1)
	u.writeStack("snapshotless", kept+`, "Database": `+snapshotted)
	u.run("deploy --app apps/snapshotless --yes")
	u.writeStack("snapshotless", kept)
	u.run("plan --app apps/snapshotless --skip-final-snapshot --out apps/snapshotless.json" + consenting)
}

// reviseTask deploys a new revision of a task definition, which a policy allows to run.
func (u *user) reviseTask() {
	for _, image := range []string{"job:1", "job:2"} {
		u.writeStack("revised", `
			"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "job", "ContainerDefinitions": [{"Name": "app", "Image": "`+image+`"}]}},
			"Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"PolicyDocument": {"Version": "2012-10-17",
				"Statement": [{"Effect": "Allow", "Action": "ecs:RunTask", "Resource": {"Ref": "Task"}}]}}}`)
		u.run("deploy --app apps/revised --yes")
	}
	u.run("destroy --app apps/revised --yes")
}

// saveResetSetting leaves a saved plan that removes a table's backups, which only the SDK provider would keep.
func (u *user) saveResetSetting() {
	write := func(more string) {
		u.writeStack("reset", `"Table": {"Type": "AWS::DynamoDB::Table", "Properties": {"BillingMode": "PAY_PER_REQUEST"`+more+`,
			"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`)
	}
	write(`, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": true}`)
	u.run("deploy --app apps/reset --yes --cloud-control all")
	write("")
	u.run("plan --app apps/reset --cloud-control all --out apps/reset.json")
}

// planWithSecurityGroup deploys a change whose value is the ID of a security group, so that its plan has the group's name.
func (u *user) planWithSecurityGroup() {
	for _, description := range []string{`"none"`, `{"Fn::GetAtt": ["Group", "GroupId"]}`} {
		u.writeStack("grouped", `"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "test"}},
			"App": `+app("grouped", description))
		u.run("deploy --app apps/grouped --yes --cloud-control all")
	}
	u.run("destroy --app apps/grouped --yes --cloud-control all")
}
