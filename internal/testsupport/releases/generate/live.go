//go:build releasedata

package main

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
)

// This file has the apps for what a release stores about live values, and about resources that exist outside a stack's template. Each app
// ends at the commit that the tests deploy.

// writeStack writes a cloud assembly with one stack to apps/{name}.
func (u *user) writeStack(name, resources string) {
	u.writeAssembly("apps/"+name, []stack{{name: name, template: `{"Resources": {` + resources + `}}`}})
}

// tracker returns the template JSON of a resource whose physical ID is its name.
func tracker(name, description string) string {
	return `{"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "` + name + `", "Description": "` + description + `"}}`
}

// failingAfter returns a resource that fails after another one, because the stack "network" has a tracker with the same name.
func failingAfter(logicalID string) string {
	return `"Failing": {"Type": "AWS::Location::Tracker", "DependsOn": "` + logicalID + `", "Properties": {"TrackerName": "taken"}}`
}

// importExtraItems imports a resource that has a list item which the app lacks.
func (u *user) importExtraItems() {
	write := func(values string) {
		u.writeStack("imported", `"Topics": {"Type": "AWS::IoT::Dimension",
			"Properties": {"Name": "topics", "Type": "TOPIC_FILTER", "StringValues": [`+values+`]}}`)
	}
	write(`"declared", "extra"`)
	u.run("deploy --app apps/imported --yes")
	u.run("state rm imported Topics --yes")
	write(`"declared"`)
	u.run("import imported --app apps/imported --yes")
	write(`"declared", "added"`)
}

// reportOrphan leaves an orphan that a rollback has retained, and of which a later deploy has warned.
func (u *user) reportOrphan() {
	orphan := func(policy string) string {
		return `"Orphan": {"Type": "AWS::AppConfig::Application", "DeletionPolicy": "` + policy + `", "Properties": {"Name": "orphan"}}, `
	}
	other := `"App": ` + app("orphaned", `"created"`)
	u.writeStack("orphaned", orphan("Retain")+failingAfter("Orphan"))
	u.fail("deploy --app apps/orphaned --yes --disable-validation")
	u.writeStack("orphaned", other)
	u.run("deploy --app apps/orphaned --yes")
	u.writeAssembly("apps/adopted", []stack{{name: "orphaned", template: `{"Resources": {` + orphan("Delete") + other + `}}`}})
}

// retainReadStore replaces a retained table in its stack, while another stack still reads its name.
func (u *user) retainReadStore() {
	write := func(logicalID, policy string) {
		u.writeAssembly("apps/store", []stack{
			{name: "store", template: `{"Resources": {"` + logicalID + `": {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "` + policy + `",
				"Properties": {"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
					"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}},
				"Outputs": {"Table": {"Value": {"Ref": "` + logicalID + `"}}}}`},
			{name: "store-reader", dependencies: []string{"store"}, template: `{"Resources": {
				"App": ` + app("store-reader", `{"Fn::GetStackOutput": {"StackName": "store", "OutputName": "Table"}}`) + `}}`},
		})
	}
	write("Old", "Retain")
	u.run("deploy --all --app apps/store --yes --cloud-control all")
	write("New", "Delete")
	u.run("deploy store --app apps/store --yes --cloud-control all" + consenting)
	write("Old", "Delete")
}

// changeByHand changes the description of a tracker outside Slipway.
func (a *account) changeByHand(ctx context.Context, name string) {
	a.patchTracker(ctx, name, `[{"op": "replace", "path": "/Description", "value": "`+name+` by hand"}]`)
}

func (a *account) patchTracker(ctx context.Context, name, patch string) {
	must(cloudcontrol.NewFromConfig(fakeplane.Config(a)).UpdateResource(ctx, &cloudcontrol.UpdateResourceInput{
		TypeName: new("AWS::Location::Tracker"), Identifier: &name, PatchDocument: &patch,
	}))
}

// acceptDrift accepts a value that was changed outside Slipway.
func (a *account) acceptDrift(ctx context.Context, u *user) {
	u.writeStack("accepted", `"Tracker": `+tracker("accepted", "declared"))
	u.run("deploy --app apps/accepted --yes")
	a.changeByHand(ctx, "accepted")
	u.run("drift accepted --app apps/accepted --accept --yes")
	u.writeStack("accepted", `"Tracker": `+tracker("accepted", "changed"))
}

// overwriteDrift leaves the journal of a deploy that has overwritten a drifted value, and whose next operation was slow to fail.
func (a *account) overwriteDrift(ctx context.Context, u *user) {
	u.writeStack("overwritten", `"Tracker": `+tracker("overwritten", "declared"))
	u.run("deploy --app apps/overwritten --yes")
	a.changeByHand(ctx, "overwritten")
	u.writeStack("overwritten", `"Tracker": `+tracker("overwritten", "changed")+`, `+failingAfter("Tracker"))
	a.delaying.Store(true)
	u.fail("deploy --app apps/overwritten --yes --disable-validation --no-rollback")
	a.delaying.Store(false)
}

// overwriteAbsence leaves the journal of a deploy that has updated a declared property, which the read before the update lacked.
func (a *account) overwriteAbsence(ctx context.Context, u *user) {
	u.writeStack("absent", `"Tracker": `+tracker("absent", "declared but absent"))
	u.run("deploy --app apps/absent --yes")
	a.patchTracker(ctx, "absent", `[{"op": "remove", "path": "/Description"}]`)
	u.writeStack("absent", `"Tracker": `+tracker("absent", "changed")+`, `+failingAfter("Tracker"))
	u.fail("deploy --app apps/absent --yes --disable-validation --no-rollback")
}

// ignoreTags reverts the drift of a resource that also has an ignored tag, which stays.
func (a *account) ignoreTags(ctx context.Context, u *user) {
	u.writeAssembly("apps/scanned", []stack{{name: "scanned", template: `{"Metadata": {"slipway:ignoreTags": ["scanner:*"]}, "Resources": {
		"Tracker": {"Type": "AWS::Location::Tracker",
			"Properties": {"TrackerName": "scanned", "Description": "scanned", "Tags": [{"Key": "team", "Value": "shop"}]}}}}`}})
	u.run("deploy --app apps/scanned --yes")

	a.patchTracker(ctx, "scanned", `[{"op": "add", "path": "/Tags/-", "value": {"Key": "scanner:result", "Value": "clean"}}]`)
	a.changeByHand(ctx, "scanned")
	u.fail("drift --app apps/scanned --fail")
	u.run("deploy --app apps/scanned --yes --on-drift revert")
}

// leaveLiveValues deploys the stacks that depend on what the fake AWS has: four with changes by hand, and one that uses all zones.
func (a *account) leaveLiveValues(ctx context.Context, u *user) {
	a.acceptDrift(ctx, u)
	a.overwriteDrift(ctx, u)
	a.overwriteAbsence(ctx, u)
	a.ignoreTags(ctx, u)
	u.writeStack("spread", `"App": `+app("spread", `{"Fn::Join": [" ", {"Fn::GetAZs": ""}]}`))
	u.run("deploy --app apps/spread --yes")
}
