//go:build unix && !localonly

package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/setup/planecode"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.6.0 added.

// furtherAppsAreContinued uses the stacks of the cloud assemblies in the folder "apps", and destroys them.
func (u *upgrade) furtherAppsAreContinued() {
	u.runDetailsAreReadable()
	switch u.mode {
	case releases.Local:
		u.serviceIsKnownAsUnstable()
	case releases.Direct:
		u.zonesAndRefStay()
		u.stateBucketIsRegistered()
	case releases.ControlPlane:
		u.zonesAndRefStay()
		u.assetsAreJudgedByTheirPublishers()
		u.idleDeployNeedsNoApproval()
		u.functionCodeHasItsDigest()
	}
	u.movesAreRemembered()
	u.staleReaderIsWritten()
	u.weakReaderPostponesADeletion()
}

// movesAreRemembered refuses the app from before the old release's moves, and applies one more. On a control plane, the old release has
// begun that move. A reader of the renamed custom resource stays unchanged only if the digest of its value has the former logical ID.
func (u *upgrade) movesAreRemembered() {
	u.refused("deploy origin --app apps/moves1 --yes", "the app is older than a move")
	resources := 5
	if u.mode == releases.Local {
		resources = 3
	}
	want := runlog.Counts{Moved: 1, Unchanged: resources - 1}
	if u.mode == releases.ControlPlane {
		want = runlog.Counts{Unchanged: resources}
	}
	u.change("deploy origin target --app apps/moves4", want)
	u.run("state pull origin", `"Third"`)
	u.change("destroy origin target --app apps/moves4", runlog.Counts{Deleted: resources})
}

// staleReaderIsWritten deploys a stack whose properties are all unchanged. Only the sidecar knows that the index was recreated.
func (u *upgrade) staleReaderIsWritten() {
	u.run("diff --app apps/stale", "sends Description again")
	u.run("deploy --app apps/stale --yes")
	u.run("diff --app apps/stale --fail")
	u.change("destroy --app apps/stale", runlog.Counts{Deleted: 2})
}

// weakReaderPostponesADeletion deploys an app that lacks the reader, so only the producer's sidecar knows of it.
func (u *upgrade) weakReaderPostponesADeletion() {
	const old = releasedHome + "producer-Old created"
	reader := " partner-reader --exclusively --app apps/weak" + u.inAccount(releases.PartnerAccount)
	u.run("deploy --app apps/producer --yes")
	u.wantResource(old)
	u.change("deploy"+reader, runlog.Counts{Updated: 1})
	u.change("deploy --app apps/producer", runlog.Counts{Deleted: 1, Unchanged: 1})
	u.change("destroy"+reader, runlog.Counts{Deleted: 1})
	u.change("destroy --app apps/producer", runlog.Counts{Deleted: 1})
}

// zonesAndRefStay redeploys a stack. Without its marks, it would get the first of all zones, and the ID of its security group.
func (u *upgrade) zonesAndRefStay() {
	u.change("deploy --app apps/zoned --cloud-control all", runlog.Counts{Unchanged: 8})
	u.wantResource(releasedHome + "zone " + fakeaws.Region + "b")
	u.wantResource(releasedHome + "member named-group")
	u.change("destroy --app apps/zoned", runlog.Counts{Deleted: 8})
}

// withOnlyRule calls f while the admission policy has one rule, which is that of `slipway bootstrap` after a change.
func (u *upgrade) withOnlyRule(change func(*admission.Rule), f func()) {
	objects := u.plane.Engine.Objects
	stored, err := objects.Get(u.Context(), layout.PolicyKey)
	u.check(err)
	policy := admission.Open()
	policy.Rules[0].Roles = []admission.Role{{ARN: releases.Role(fakeaws.Account)}}
	change(&policy.Rules[0])
	body, err := json.Marshal(policy)
	u.check(err)
	_, err = objects.Put(u.Context(), layout.PolicyKey, body, objectstore.Condition{})
	u.check(err)
	f()
	_, err = objects.Put(u.Context(), layout.PolicyKey, stored.Body, objectstore.Condition{})
	u.check(err)
}

// assetsAreJudgedByTheirPublishers deploys as a caller who has another source for an asset, and does not trust its publisher. Only the
// stack that the asset has moved to accepts it.
func (u *upgrade) assetsAreJudgedByTheirPublishers() {
	const source = "apps/moves4/asset.moved.html"
	published, err := os.ReadFile(source)
	u.check(err)
	u.check(os.WriteFile(source, []byte("another page"), 0o600))
	u.who = "AIDAEXAMPLEANOTHER"
	u.withOnlyRule(func(r *admission.Rule) { r.Principals = []string{u.who} }, func() {
		u.refused("deploy stranger --app apps/moves4 --yes", fakeaws.UserID+" has published")
		u.change("deploy target --app apps/moves4", runlog.Counts{Unchanged: 2})
	})
	u.who = ""
	u.check(os.WriteFile(source, published, 0o600))
}

// idleDeployNeedsNoApproval would wait for an approval if the stack's last deploy seemed to have had another role.
func (u *upgrade) idleDeployNeedsNoApproval() {
	u.withOnlyRule(func(r *admission.Rule) { r.Approval = &admission.Approval{By: []string{releases.Approver}} }, func() {
		u.change("deploy europe", runlog.Counts{Unchanged: 1})
	})
}

// runningCode is a Lambda client whose functions all run this archive.
type runningCode []byte

func (c runningCode) GetFunction(context.Context, *lambda.GetFunctionInput, ...func(*lambda.Options)) (*lambda.GetFunctionOutput, error) {
	sum := sha256.Sum256(c)
	return &lambda.GetFunctionOutput{Configuration: &types.FunctionConfiguration{CodeSha256: new(base64.StdEncoding.EncodeToString(sum[:]))}}, nil
}

func (u *upgrade) functionCodeHasItsDigest() {
	bucket := u.bucket(releases.CodeBucket)
	archive := u.onlyObject(bucket, "")
	list, err := bucket.List(u.Context(), "", objectstore.Bounds{})
	u.check(err)
	function := &state.Resource{Properties: map[string]any{"Code": map[string]any{"S3Bucket": releases.CodeBucket, "S3Key": list[0].Key}}}
	got := planecode.Compare(u.Context(), runningCode(archive), map[string]*state.Resource{"Planner": function})
	if len(got) != 1 || got[0].Recorded == "" || got[0].Differs() {
		u.Errorf("the comparison yields %+v, want the key to have the digest of the archive", got)
	}
}

// stateBucketIsRegistered looks at the asset storage as the gc of another state bucket does.
func (u *upgrade) stateBucketIsRegistered() {
	storage := accounts.NewAssetStorage(&accounts.Accounts{Base: fakeplane.Config(u.cloud), Own: fakeaws.Account, Clock: u.clock, Direct: true}, true)
	buckets, err := storage.Registered(u.Context(), asset.Target{Account: fakeaws.Account, Region: "eu-north-1", Bucket: "own-assets"}, "another")
	u.check(err)
	if len(buckets) != 2 || buckets[1].Name != fakeplane.StateBucket || buckets[1].Error != "" {
		u.Errorf("the state buckets are %+v, want the second to be %s", buckets, fakeplane.StateBucket)
	}
	u.wantRequest("the bucket of the storage", func(r request.Request) bool { return len(r.Assets) > 0 && r.Assets[0].StorageBucket == "own-assets" })
}

func (u *upgrade) serviceIsKnownAsUnstable() {
	u.wantRequest("the version of the CDK", func(r request.Request) bool { return r.NewerCDK == releases.NewerCDK })
	u.wantRequest("an awaited service", func(r request.Request) bool { return slices.Contains(r.Forecast.Awaited, "serving~Web") })
	u.wantRun("an unstable service", func(h runlog.Header, ops []runlog.Op) bool {
		return len(h.Unstable) == 1 && h.Unstable[0].LogicalID == "Web" && slices.ContainsFunc(ops, func(op runlog.Op) bool { return op.Unstable })
	})
	u.run("destroy --all --app apps/serving --yes")
}

// runDetailsAreReadable looks for the fields of the run log that only inform its reader.
func (u *upgrade) runDetailsAreReadable() {
	u.wantRun("a complete rollback", func(h runlog.Header, _ []runlog.Op) bool {
		return h.Stack.Name == "rolled-back" && h.Rollback == runlog.RollbackComplete
	})
	u.wantRun("the time of a write", func(h runlog.Header, _ []runlog.Op) bool {
		return h.Stack.Name == "network" && !h.Writes.Resource.IsZero()
	})
	if u.mode != releases.ControlPlane {
		return
	}
	u.wantRun("the call that failed", func(h runlog.Header, ops []runlog.Op) bool {
		return h.Stack.Name == "failed" && slices.ContainsFunc(ops, func(op runlog.Op) bool { return op.Error != nil && len(op.Requests) > 0 })
	})
	u.wantRun("the requester's ARN and a drifted resource", func(h runlog.Header, _ []runlog.Op) bool {
		return h.Audit != nil && h.Audit.PrincipalARN == fakeaws.UserARN && h.Counts.Drifted == 1
	})
	u.wantRun("the name of its executions", func(h runlog.Header, _ []runlog.Op) bool { return h.Subject == "inbox_pipeline" })
	u.wantRequest("the destination of an asset", func(r request.Request) bool {
		return len(r.Stacks) == 1 && len(r.Stacks[0].AssetUses) == 1 && r.Stacks[0].AssetUses[0].At.Key == "retained.html"
	})
}

// waitingRunsAreDescribed reads what the open runs of the old release wait for, and the warnings for an approver.
func (u *upgrade) waitingRunsAreDescribed() {
	u.wantRun("an operation that says what it waits for", func(_ runlog.Header, ops []runlog.Op) bool {
		return slices.ContainsFunc(ops, func(op runlog.Op) bool { return op.Waiting != "" && op.Reports > 0 })
	})
	u.wantRun("warnings for its approver", func(h runlog.Header, _ []runlog.Op) bool {
		if h.Waiting == nil || h.Command != runlog.CommandDeploy {
			return false
		}
		asked, err := approval.Read(u.Context(), u.plane.Engine.Objects, h.RunID)
		return err == nil && len(asked.Warnings) > 0
	})
}

// wantRun checks that the run log has a run that matches.
func (u *upgrade) wantRun(what string, matches func(runlog.Header, []runlog.Op) bool) {
	u.Helper()
	u.withStores(func(_ *state.Store, log runlog.Store) {
		runs, err := log.ListRuns(u.Context(), runlog.Filter{})
		u.check(err)
		for _, h := range runs {
			ops, err := log.Ops(u.Context(), h.RunID)
			u.check(err)
			if matches(h, ops) {
				return
			}
		}
		u.Errorf("no run has %s", what)
	})
}

// wantRequest checks that a run has a stored request that matches.
func (u *upgrade) wantRequest(what string, matches func(request.Request) bool) {
	u.Helper()
	u.withStores(func(states *state.Store, _ runlog.Store) {
		list, err := states.Objects.List(u.Context(), "slipway/runs/", objectstore.Bounds{})
		u.check(err)
		for _, info := range list {
			if !strings.HasSuffix(info.Key, "/request.json") {
				continue
			}
			object, err := states.Objects.Get(u.Context(), info.Key)
			u.check(err)
			var req request.Request
			u.check(json.Unmarshal(object.Body, &req))
			if matches(req) {
				return
			}
		}
		u.Errorf("no request has %s", what)
	})
}
