//go:build releasedata

package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
)

// migrateWithCDKStorage migrates a stack that keeps the asset storage of cdk bootstrap, in a region where Slipway has its own.
func (a *account) migrateWithCDKStorage(ctx context.Context, u *user) {
	const description = "s3://" + releases.CDKBucket + "/kept.html"
	const template = `{"Resources": {"Tracker": {"Type": "AWS::Location::Tracker", "DeletionPolicy": "Retain",
		"Properties": {"TrackerName": "cdk-storage", "Description": "` + description + `"}}}}`
	cfg := fakeplane.Config(a)
	cfg.Region = "eu-north-1"
	must(cloudcontrol.NewFromConfig(cfg).CreateResource(ctx, &cloudcontrol.CreateResourceInput{
		TypeName: new("AWS::Location::Tracker"), DesiredState: new(toJSON(map[string]string{"TrackerName": "cdk-storage", "Description": description})),
	}))
	a.With(func(c *fakeaws.Contents) {
		c.Buckets[releases.CDKBucket] = map[string]fakeaws.Object{}
		c.Stacks["cdk-storage"] = fakeaws.Stack{Template: template, Resources: map[string]string{"Tracker": "cdk-storage"}}
	})
	u.writeAssembly("apps/cdk-storage", []stack{{
		name: "cdk-storage", environment: fakeaws.Account + "/" + cfg.Region, dependencies: []string{"kept.assets"}, template: template,
	}}, "kept.assets")
	u.writeFileAsset("apps/cdk-storage", "kept", releases.CDKBucket)
	u.run("migrate cdk-storage --app apps/cdk-storage --use-cdk-bootstrap-assets --yes")
	u.run("deploy --app apps/cdk-storage --yes")
}

// interruptExport kills an export between its two batches of imports. It calls meanwhile before the kill, because a later command would
// recover the export.
func (a *account) interruptExport(u *user, meanwhile func()) {
	var resources []string
	for i := range releases.BatchedResources {
		resources = append(resources, fmt.Sprintf(`"R%d": %s`, i, app("batched", `"created"`)))
	}
	u.writeStack("batched", strings.Join(resources, ",\n"))
	u.run("deploy --app apps/batched --yes")
	u.kill("export batched --app apps/batched --yes", func() {
		await("the second batch of the export", a.importing.Load)
		meanwhile()
	})
}

// releaseTracker leaves a resource of the stack "unowned" that its state lacks.
func (u *user) releaseTracker() {
	u.writeStack("unowned", `"App": `+app("unowned", `"created"`)+`, "Tracker": `+tracker("unowned", "unowned"))
	u.run("deploy --app apps/unowned --yes")
	u.run("state rm unowned Tracker --yes")
}

// interruptImport kills the import of that resource before it has saved the state, and so while it holds the lock for imports and moves.
// It calls meanwhile before the kill.
func (a *account) interruptImport(u *user, meanwhile func()) {
	a.holdingImport.Store(true)
	u.kill("import unowned --app apps/unowned --yes", func() {
		await("the import to save the state", a.heldImport.Load)
		meanwhile()
	})
}
