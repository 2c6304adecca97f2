//go:build releasedata

package main

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

// This file has the apps for what a release stores about the way back: merged reverts, retained tables and half-deployed versions.

// writeNested writes the template of a nested stack to apps/{app}, and returns the template JSON of its resource.
func (u *user) writeNested(app, dependsOn, resources string) string {
	u.write("project/apps/"+app+"/nested.template.json", `{"Resources": {`+resources+`}}`)
	return `{"Type": "AWS::CloudFormation::Stack", "DependsOn": "` + dependsOn + `", "Metadata": {"aws:asset:path": "nested.template.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/assets/` + fmt.Sprintf("%x", sha256.Sum256([]byte(resources))) + `.json"}}`
}

// failTwice leaves a journal with two failed deploys, which have updated the same resources. The first has overwritten a drifted value.
func (a *account) failTwice(ctx context.Context, u *user) {
	write := func(commit, more string) {
		u.writeStack("merged", `"Tracker": `+tracker("merged", commit)+`,
			"Nested": `+u.writeNested("merged", "Tracker", `"Merged": `+customResource(commit))+`,
			"Last": {"Type": "AWS::AppConfig::Application", "DependsOn": "Nested", "Properties": {"Name": "merged", "Description": "`+commit+`"}}`+more)
	}
	write("first", "")
	u.run("deploy --app apps/merged --yes")
	a.changeByHand(ctx, "merged")

	for _, commit := range []string{"second", "third"} {
		write(commit, ", "+failingAfter("Last"))
		u.fail("deploy --app apps/merged --yes --disable-validation --no-rollback")
	}
	write("first", "")
}

// beginMergedRollback leaves the rollback of failTwice waiting for the handler in its nested stack.
func (a *account) beginMergedRollback(u *user) {
	u.detach("rollback merged --yes")
	a.awaitRequest("Merged", 4)
}

const deployReleasing = "deploy --app apps/releasing --yes --cloud-control AWS::DynamoDB::Table --force-stateful-recreation"

// writeReleasing writes a stack and a nested stack that each have a table, which a replacement retains. A custom resource follows them.
func (u *user) writeReleasing(key string) {
	table := `"Table": {"Type": "AWS::DynamoDB::Table", "UpdateReplacePolicy": "Retain", "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "` + key + `", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "` + key + `", "AttributeType": "S"}]}}`
	u.writeStack("releasing", table+`, "Nested": `+u.writeNested("releasing", "Table", table)+`,
		"Releasing": {"Type": "Custom::Token", "DependsOn": "Nested", "Properties": {"ServiceToken": "`+handlerTopic+`", "Key": "`+key+`"}}`)
}

func (u *user) deployRetainedTables() {
	u.writeReleasing("id")
	u.run(deployReleasing)
}

// beginRelease leaves a deploy that has replaced both retained tables, and waits for a handler before it releases them.
func (a *account) beginRelease(u *user) {
	u.writeReleasing("orderId")
	u.detach(deployReleasing)
	a.awaitRequest("Releasing", 2)
}

// displaceAVersion rolls out three versions. The second stays half-deployed, and the third fails and rolls back to that condition.
func (u *user) displaceAVersion() {
	u.write("project/trial.json", toJSON(map[string]any{"halfway": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region}}))
	rollOut := func(commit, more, options string) string {
		u.writeStack("halfway", `"App": `+app("halfway", `"`+commit+`"`)+more)
		u.write("project/trial.yaml", "environments: {halfway: {services: {halfway: {}}}}\n"+
			"steps: [{type: com.slipway.steps.deploy, environment: halfway, options: {"+options+"}}]\n")
		return "rollout run trial.yaml --app apps/halfway --environments trial.json"
	}

	u.run(rollOut("first", "", ""))
	u.fail(rollOut("second", ", "+failingAfter("App"), "disableValidation: true, noRollback: true"))
	u.fail(rollOut("third", ", "+failingAfter("App"), "disableValidation: true"))
}
