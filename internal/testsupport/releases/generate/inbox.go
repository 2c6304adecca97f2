//go:build releasedata

package main

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/trigger"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// This file has the uploads to the inboxes of a control plane. An inbox is an S3 prefix where each upload starts a deploy or a rollout.

// deployFromInbox uploads an archive that includes a container image, options and the settings of its synthesis.
func (a *account) deployFromInbox(ctx context.Context, u *user, plane *fakeplane.Plane) {
	// Only the synthesis of an app that runs writes its settings into the assembly.
	u.write("project/apps/pipeline/cdk.json", `{"app": "cp -R ../../cdk.out/. \"$CDK_OUTDIR\"", "output": "../../pipeline",
		"context": {"slipway": {"allowChange": ["stateful=packaged/App"]}}}`)
	synth := u.atCommit().command("synth packaged --images")
	synth.Dir = u.path("project/apps/pipeline")
	expect(synth, 0)
	u.write("project/pipeline/slipway.json", `{"version": 1, "stacks": ["packaged"], "options": {"concurrency": 5},
		"parameters": {"packaged": {"Size": "from-inbox"}}, "message": "nightly"}`)

	a.upload(ctx, u, plane, "project/pipeline", releases.InboxKey)
}

// rollOutFromInbox uploads an archive with a flow, whose rollout deploys the stack "flowing".
func (a *account) rollOutFromInbox(ctx context.Context, u *user, plane *fakeplane.Plane) {
	const dir = "project/apps/flowing"
	u.writeStack("flowing", `"App": `+app("flowing", `"created"`))
	u.write(dir+"/flow.yaml", "environments: {flow: {services: {flowing: {}}}}\nsteps: [{type: com.slipway.steps.deploy, environment: flow}]\n")
	u.write(dir+"/environments.json", toJSON(map[string]any{"flow": map[string]any{"account": fakeaws.Account, "region": fakeaws.Region}}))
	u.write(dir+"/slipway.json", `{"version": 1, "flow": "flow.yaml", "environments": "environments.json"}`)

	a.upload(ctx, u, plane, dir, releases.FlowInboxKey)
	u.run("destroy flowing --from-state --yes")
}

// upload moves a directory into an archive in an inbox, as a pipeline would. It waits for what the upload starts.
func (a *account) upload(ctx context.Context, u *user, plane *fakeplane.Plane, dir, key string) {
	var archive bytes.Buffer
	files := zip.NewWriter(&archive)
	check(errors.Join(files.AddFS(os.DirFS(u.path(dir))), files.Close(), os.RemoveAll(u.path(dir))))
	object := fakeaws.NewObject(archive.Bytes())
	a.With(func(c *fakeaws.Contents) { c.Buckets[fakeplane.UploadsBucket][key] = object })

	var event trigger.Event
	event.Detail.Bucket.Name = fakeplane.UploadsBucket
	event.Detail.Object.Key = key
	event.Detail.Object.VersionID = object.Version()
	event.Detail.Object.Sequencer = releases.InboxSequencer
	cfg := fakeplane.Config(a)
	started := must((&trigger.Trigger{
		Objects: s3store.NewClient(cfg, ""), Executions: sfn.NewFromConfig(cfg), Notices: plane.Engine.Objects, Clock: clock.Real{}, Logger: slog.New(slog.DiscardHandler),
		Bucket: fakeplane.UploadsBucket, Account: fakeaws.Account, Machine: fakeplane.RunMachine,
	}).Handle(ctx, []byte(toJSON(event))))
	await("the run of the inbox", func() bool {
		_, err := plane.Engine.Log.Header(ctx, started.RunID)
		return err == nil
	})
	u.run("runs watch " + started.RunID)
}
