//go:build releasedata

package main

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// This file has the stacks whose state, sidecar or journal gets a mark that only a later command reads.

// secret returns the template JSON of a secret with a custom name and further properties.
func secret(name, properties string) string {
	return `{"Type": "AWS::SecretsManager::Secret", "Properties": {"Name": "` + name + `", ` + properties + `}}`
}

// markedStacks returns the stacks that leaveMarks and leaveMarksInAWS deploy.
func markedStacks(mode releases.Mode) []stack {
	const failing = `"Failing": {"Type": "AWS::Location::Tracker", "Condition": "Large", "DependsOn": "App", "Properties": {"TrackerName": "taken"}}`
	list := []stack{
		{name: releases.LongStackName, template: `{` + ifLarge + `, "Resources": {"App": ` + app("long", `"created"`) + `,
			"Added": {"Type": "AWS::Kinesis::Stream", "Condition": "Large", "DeletionPolicy": "Delete"}}}`},
		// The index has a custom name, and a change of its data source replaces it.
		{name: "replaced", template: `{` + ifLarge + `, "Resources": {` + failing + `, "App": {"Type": "AWS::Location::PlaceIndex",
			"Properties": {"IndexName": "replaced", "Description": {"Ref": "Size"}, "DataSource": {"Fn::If": ["Large", "Here", "Esri"]}}}}}`},
	}
	if mode == releases.Local {
		return list
	}
	return append(list,
		stack{name: "outdated", template: `{` + ifLarge + `, "Resources": {` + failing + `, "App": ` + app("outdated", `{"Ref": "Size"}`) + `}}`},
		stack{name: "released", template: `{` + ifLarge + `, "Resources": {"App": ` + app("released", `"created"`) + `,
			"Subject": {"Type": "AWS::SecretsManager::Secret", "Condition": "Small", "Properties": {"Name": "subject", "SecretString": "test"}},
			"Helper": {"Type": "Custom::Helper", "Condition": "Small", "Properties": {"ServiceToken": "` + handlerTopic + `", "Of": {"Ref": "Subject"}}}}}`},
		stack{name: "copied", template: `{` + ifLarge + `, "Resources": {
			"Copy": ` + secret("copy", `"Description": {"Ref": "Size"}, "SecretString": "{{resolve:secretsmanager:source}}"`) + `}}`},
		stack{name: "keys-pr-2", template: `{"Resources": {
			"Own": ` + secret("own", `"SecretString": "test"`) + `, "Recreated": ` + secret("recreated", `"SecretString": "test"`) + `}}`},
	)
}

// leaveMarks deploys a stack with a long name, and leaves the journal of a deploy that has failed after deleting a resource first.
func (u *user) leaveMarks() {
	u.run("deploy " + releases.LongStackName + " replaced --yes")
	u.fail("deploy replaced --yes --disable-validation --no-rollback --replace --parameters Size=large")
}

// leaveMarksInAWS deploys the stacks that need the SDK providers or the state bucket of the fake AWS.
func (a *account) leaveMarksInAWS(u *user) {
	source := &fakeaws.Secret{Versions: map[string]string{}}
	source.Put("first", releases.Password)
	a.With(func(c *fakeaws.Contents) { c.Secrets["source"] = source })
	u.run("deploy outdated released copied --yes")
	u.run("orphan released Subject --yes")
	u.run("deploy keys-pr-2 --preview pr-2 --expires 3d --yes")

	// A delayed write brings the journal of a failed deploy back, after a later deploy has succeeded.
	const key = "cdkd/outdated/" + fakeaws.Region + "/rollback-journal.json"
	ctx := context.Background()
	u.fail("deploy outdated --yes --disable-validation --no-rollback --parameters Size=large")
	journal := must(a.state.Get(ctx, key))
	u.run("deploy outdated --yes --parameters Size=medium")
	must(a.state.Put(ctx, key, journal.Body, objectstore.Condition{IfNoneMatch: true}))
}

// deployMeasuredRef deploys a resource whose Ref is not the documented one. The next commit reads that Ref, and adds a secret without a name.
func (u *user) deployMeasuredRef() {
	const statement = `"Statement": {"Type": "AWS::Athena::PreparedStatement",
		"Properties": {"StatementName": "orders", "WorkGroup": "primary", "QueryStatement": "SELECT 1"}}`
	u.writeStack("measured", statement)
	u.run("deploy --app apps/measured --yes")
	u.writeStack("measured", statement+`, "Reader": `+app("measured", `{"Ref": "Statement"}`)+`,
		"Key": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": "test"}}`)
}
