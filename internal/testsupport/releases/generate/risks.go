//go:build releasedata

package main

import (
	"github.com/slipway-cdk/slipway/internal/model/uniqueid"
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
			"Reader": `+app("risky-reader", `{"Fn::GetAtt": ["`+databaseID+`", "Endpoint.Address"]}`)+`,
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
