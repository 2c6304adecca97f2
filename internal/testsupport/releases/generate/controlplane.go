//go:build releasedata

package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/mode/remote"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func useControlPlane(u *user) {
	ctx := context.Background()
	a := newAccount(u)
	plane := must(fakeplane.New(a.Cloud, fakeplane.Config(a), u.path("registry")))
	a.install(ctx, u)
	a.rollOutFromInbox(ctx, u, plane)
	a.refuseRollouts(ctx, u)
	rejected := u.awaitApprovalOnly()
	u.deployStacks(a.rememberRetained)
	must(a.asCaller(ctx).Queries.LatestRollout(ctx))
	must(a.asCaller(ctx).RolloutQueries.Board(ctx))
	a.leaveMarksInAWS(u)
	u.deployThroughCloudControl()
	a.leaveLiveValues(ctx, u)
	a.findDrift(ctx, u)
	u.renameGeneratedOutput()
	u.planWithSecurityGroup()
	u.deploySavedLoss()
	a.uploadFunctionCode(ctx, u)
	u.atCommit().run("deploy leader follower --yes --message launch --allow-change stateful=leader/Leader")
	u.run("outputs --app apps/store")
	a.failTwice(ctx, u)
	u.deployRetainedTables()
	a.watchOnce(ctx, u, plane.Engine.Log)
	a.deploySealed(u)
	u.run("publish-assets packaged")
	a.deployFromInbox(ctx, u, plane)
	a.createInCloudFormation(ctx, "migrated")
	u.run("import migrated --migrate-from-cloudformation --yes")
	check(plane.Engine.Log.Append(ctx, runlog.Event{
		Version: runlog.EventVersion, RunID: releases.LargeEventRun, ID: "1", Type: runlog.RunFinished, Time: time.Now(),
		Message: strings.Repeat("x", releases.LargeEventSize),
	}))
	interruptUpload(ctx, u)
	a.deployThrottled(u)
	must(schedule.Drift(ctx, plane.Engine, fakeaws.Account))
	must(schedule.ContinueDrift(ctx, plane.Engine, fakeaws.Account))
	must(schedule.Collect(ctx, plane.Engine, 90*24*time.Hour))
	a.requestApprovals(ctx, u, plane.Engine.Log)
	a.beginRollback(u)
	a.beginRecordingPaths(u)
	a.beginMergedRollback(u)
	a.beginRelease(u)
	a.beginStateChange(u)
	a.awaitUnfinishedStream(ctx, u, plane.Engine.Log)

	// This deployment waits for the handler of its first stack. Its second stack is unchanged.
	u.detach("deploy leader follower --yes --parameters leader:Size=large")
	a.awaitStored(`RequestType: Update,[^}]*LogicalResourceId: Leader`)

	// Leave four more runs unfinished: a deploy, one that waits for its lock, one that waits for the caller's earlier deploys, and a
	// migration. Another deploy is cancelled. Only a deploy without --yes queues for the lock of the same caller's run.
	const queued = "deploy interrupted --require-approval destructive --wait-for-lock 2h" + withPassword
	u.run(deployInterrupted + " --detach")
	a.awaitSlowResources()
	cancelled := u.detach(queued)
	a.awaitStored(`/queue/`)
	u.run("cancel " + cancelled)
	await("the cancelled run to close", func() bool { return must(plane.Engine.Log.Header(ctx, cancelled)).Status == runlog.StatusClosed })
	u.detach(queued)
	a.awaitStored(`/queue/`)
	a.awaitStored(u.detach(deployInterrupted+" --wait-for-lock 2h") + `/parked.json`)
	a.createInCloudFormation(ctx, "migrating")
	u.kill("import migrating --migrate-from-cloudformation --yes", func() { await("the deletion in CloudFormation", a.deleting.Load) })
	a.awaitStored(`waiting:the handler has not responded`)
	a.beginRejection(u, rejected)
	a.beginMove(u)
	a.submitLargeAsset(u)
	a.save(u, plane.Close)
}

// submitLargeAsset leaves a deploy that is submitted but not yet admitted. Its asset is in an archive of its own.
func (a *account) submitLargeAsset(u *user) {
	marks := a.count(fakeplane.UploadsBucket, "/deployed/")
	a.holding.Store(true)
	u.kill("deploy bulky --yes", func() {
		await("the admission of the deploy", a.held.Load)
		await("the mark of its assets", func() bool { return a.count(fakeplane.UploadsBucket, "/deployed/") > marks })
	})
}

// asCaller returns the release's client of the control plane, for the queries that only the console or another caller would send.
func (a *account) asCaller(ctx context.Context) plane.Capabilities {
	return must(remote.Open(ctx, fakeplane.Config(a), descriptor.DefaultName)).Capabilities()
}

// watchOnce runs `slipway watch` until its first deploy has ended.
func (a *account) watchOnce(ctx context.Context, u *user, runs runlog.Store) {
	u.writeStack("watched", `"App": `+app("watched", `"created"`))
	u.kill("watch --all --app apps/watched", func() {
		await("the request of the watch", func() bool { return a.stores(`"watch":true`) })
		await("the deploy of the watch", func() bool { return a.count(fakeplane.StateBucket, "/watched/"+fakeaws.Region+"/state.json") > 0 })
		await("its runs to close", func() bool { return len(must(runs.ListRuns(ctx, runlog.Filter{Open: true}))) == 0 })
	})
	u.run("destroy --app apps/watched --yes")
}

// detach starts a run without waiting for it, and returns its ID.
func (u *user) detach(line string) string {
	var started struct{ Runs []struct{ RunID string } }
	check(json.Unmarshal([]byte(u.run(line+" --detach --json")), &started))
	return started.Runs[0].RunID
}

// deployThrottled runs a deploy whose create requests are throttled until the control plane has stored a rate limit in the state bucket. It
// then stops the throttling, and waits for the deploy to finish.
func (a *account) deployThrottled(u *user) {
	a.throttling.Store(true)
	id := u.detach("deploy throttled --yes")
	a.awaitStored(`slipway/paces/`)
	a.throttling.Store(false)
	u.run("runs watch " + id)
}

// fetchedKey is the key of an object in the asset bucket. The TemplateURL in the stack "reviewed" points to this object.
const fetchedKey = "fetched.json"

// requestApprovals starts `slipway deploy` and `slipway state rm`, and leaves both waiting for approval. The deploy supersedes an earlier one.
func (a *account) requestApprovals(ctx context.Context, u *user, runs runlog.Store) {
	policy := must(admission.ParsePolicy(must(a.state.Get(ctx, layout.PolicyKey)).Body))
	rule := policy.Rules[0]
	rule.Name = "with approval"
	rule.Stacks = []string{"reviewed", "throttled"}
	rule.Commands = []string{"deploy", "state-rm"}
	rule.Approval = &admission.Approval{By: []string{releases.Approver}}
	policy.Rules = append([]admission.Rule{rule}, policy.Rules...)
	a.putPolicy(ctx, policy)

	nested := fakeaws.NewObject(must(os.ReadFile(u.path("project/cdk.out/worker.template.json"))))
	a.With(func(c *fakeaws.Contents) { c.Buckets[assetBucket][fetchedKey] = nested })

	superseded := u.detach("deploy reviewed --yes")
	a.awaitStored(superseded + `/parked.json`)
	waiting := u.detach("deploy reviewed --yes")
	a.awaitStored(waiting + `/parked.json`)
	u.run("runs show " + waiting)
	await("the superseded run to close", func() bool { return must(runs.Header(ctx, superseded)).Status == runlog.StatusClosed })

	u.kill("state rm throttled App --yes", func() {
		await("the state command to wait", func() bool {
			return slices.ContainsFunc(must(runs.ListRuns(ctx, runlog.Filter{Open: true})), func(h runlog.Header) bool {
				return h.Command != runlog.CommandDeploy && a.count(fakeplane.StateBucket, h.RunID+"/parked.json") > 0
			})
		})
	})
}

// install writes the control plane's descriptor and its admission policy, which says who may deploy which stacks. The policy has the rules
// that `bootstrap` writes, plus three more. It freezes the stack "frozen" for 100 years.
func (a *account) install(ctx context.Context, u *user) {
	name := descriptor.Parameter(descriptor.DefaultName)
	a.With(func(c *fakeaws.Contents) {
		c.Parameters[name] = fakeaws.Parameter{Name: name, Type: "String", Value: toJSON(descriptor.Descriptor{
			Version: descriptor.Version, Release: "test", Account: fakeaws.Account, Region: fakeaws.Region,
			StateMachine: fakeplane.RunMachine, RolloutStateMachine: fakeplane.RolloutMachine, Table: fakeplane.Table,
			StateBucket: fakeplane.StateBucket, StateBucketRegion: fakeaws.Region, UploadsBucket: fakeplane.UploadsBucket,
			VaultKey: fakeplane.VaultKey, Janitor: "arn:aws:lambda:us-east-1:123456789012:function:slipway-janitor",
			Protocol: descriptor.Protocol, AccountConcurrency: 1000,
		})}
	})
	must(bootstrap.WritePolicy(ctx, a.state, releases.Role(fakeaws.Account)))
	policy := must(admission.ParsePolicy(must(a.state.Get(ctx, layout.PolicyKey)).Body))
	policy.Rules = append(policy.Rules, admission.Rule{
		Name: "other accounts", Principals: []string{fakeaws.UserID}, Stacks: []string{"partner*", "service"},
		Accounts: []string{releases.StagingAccount, releases.PartnerAccount}, Commands: []string{"deploy", "destroy", "approve"},
		Roles: []admission.Role{{ARN: releases.Role(releases.StagingAccount)}, {ARN: releases.Role(releases.PartnerAccount), ExternalID: "example"}},
	}, admission.Rule{Name: "the pipeline", Inboxes: []string{"pipeline"}, Stacks: []string{"packaged", "flowing"}}, admission.Rule{
		Name: "previews", Principals: []string{fakeaws.UserID}, Stacks: []string{"*-pr-*"}, Commands: []string{"deploy", "destroy"},
		Roles: []admission.Role{{ARN: releases.Role(fakeaws.Account)}}, Previews: &admission.Previews{MaxLife: "7d", MaxCount: 5},
	})
	check(json.Unmarshal([]byte(`[{"reason": "Winter sale", "from": "2026-01-01T00:00:00+01:00", "until": "2126-01-01T00:00:00Z",
		"accounts": ["`+fakeaws.Account+`"], "regions": ["us-*"], "stacks": ["frozen"], "except": ["`+releases.Approver+`"]}]`), &policy.Freezes))

	// The command leaves an audit record. It can't add the comments, because the fake AWS has no IAM.
	u.write("project/apps/policy.json", toJSON(policy))
	u.run("policy put apps/policy.json --yes")
	a.putPolicy(ctx, policy)
}

// putPolicy stores an admission policy. Like `slipway policy put`, it keeps the caller's ARN as a comment before the caller's ID.
func (a *account) putPolicy(ctx context.Context, policy admission.Policy) {
	id := `"` + fakeaws.UserID + `"`
	text := strings.ReplaceAll(toJSON(policy), id, "/* "+fakeaws.UserARN+" */ "+id)
	must(a.state.Put(ctx, layout.PolicyKey, []byte(text), objectstore.Condition{}))
}

// findDrift deletes a resource outside Slipway, and runs a drift check that finds it.
func (a *account) findDrift(ctx context.Context, u *user) {
	u.writeAssembly("apps/drifted", []stack{{name: "drifted", template: `{"Resources": {
		"Tracker": {"Type": "AWS::Location::Tracker", "Properties": {"TrackerName": "drifted"}}}}`}})
	u.run("deploy --app apps/drifted --yes")
	must(cloudcontrol.NewFromConfig(fakeplane.Config(a)).DeleteResource(ctx, &cloudcontrol.DeleteResourceInput{
		TypeName: new("AWS::Location::Tracker"), Identifier: new("drifted"),
	}))
	u.fail("drift --app apps/drifted --fail")
	u.run("destroy --app apps/drifted --yes")
}

// createInCloudFormation creates a stack as CloudFormation would have deployed it from migratedTemplate.
func (a *account) createInCloudFormation(ctx context.Context, name string) {
	must(cloudcontrol.NewFromConfig(fakeplane.Config(a)).CreateResource(ctx, &cloudcontrol.CreateResourceInput{
		TypeName: new("AWS::Location::Tracker"), DesiredState: new(toJSON(map[string]string{"TrackerName": name, "Description": fakeaws.StackID(name)})),
	}))
	a.With(func(c *fakeaws.Contents) {
		c.Stacks[name] = fakeaws.Stack{Template: migratedTemplate(name), Resources: map[string]string{"Tracker": name}}
	})
}

// interruptUpload interrupts a multipart upload, leaving behind the file that is needed to resume the upload.
func interruptUpload(ctx context.Context, u *user) {
	parts := 0
	bucket := &uploadtest.Bucket{Fail: func(call, _ string) error {
		if call == "UploadPart" {
			if parts++; parts > 1 {
				return errors.New("the connection was lost")
			}
		}
		return nil
	}}
	client := &upload.Client{
		API: bucket, Bucket: fakeplane.UploadsBucket, Owner: fakeaws.Account,
		Notes: u.path("cache/slipway/uploads"), PartSize: releases.UploadPartSize, Parallel: 1,
	}
	body := strings.NewReader(releases.UploadBody)
	if _, err := client.File(ctx, releases.UploadKey, body, body.Size(), releases.UploadDigest(), nil); err == nil {
		log.Fatal("the upload was not interrupted")
	}
}
