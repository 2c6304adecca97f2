//go:build unix && !localonly

package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/rollout/versions"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that releases 0.3.0 and 0.4.0 added.

// onlyObject returns the body of the one object below a prefix.
func (u *upgrade) onlyObject(objects objectstore.Store, prefix string) []byte {
	u.Helper()
	list, err := objects.List(u.Context(), prefix, objectstore.Bounds{})
	u.check(err)
	if len(list) != 1 {
		u.Fatalf("the objects below %s are %v, want one", prefix, list)
	}
	object, err := objects.Get(u.Context(), list[0].Key)
	u.check(err)
	return object.Body
}

func (u *upgrade) retainedAssetsAreReadable() {
	u.withStores(func(states *state.Store, _ runlog.Store) {
		assets, err := state.DecodeRetainedAssets(u.onlyObject(states.Objects, layout.RetainedAssetsPrefix))
		u.check(err)
		if want := []string{"retained.html"}; !slices.Equal(assets.Names, want) {
			u.Errorf("the retained assets are %q, want %q", assets.Names, want)
		}
	})
}

// auditTrailIsReadable searches the audit trail for the one deploy that the old release ran with --no-rollback.
func (u *upgrade) auditTrailIsReadable() {
	u.run("runs list --since 1d --with-option noRollback --json", `"failed"`)
}

// recordedVersionIsRevertedTo rolls out a new password to staging, and then reverts staging to the version that the old release recorded.
func (u *upgrade) recordedVersionIsRevertedTo() {
	const flow = `{environments: {staging: {services: {service: {}}}}, steps: [{type: com.slipway.steps.deploy, environment: staging}]}`
	const staging = releases.StagingAccount + " eu-west-1 service "
	u.check(os.WriteFile("staging.yaml", []byte(flow), 0o600))
	environments, err := os.ReadFile("environments.json")
	u.check(err)
	u.check(os.WriteFile("rotated.json", bytes.ReplaceAll(environments, []byte(releases.Password), []byte("rotated")), 0o600))
	u.run("rollout run staging.yaml --environments rotated.json")
	u.wantResource(staging + "rotated")
	u.run("rollout revert staging --until-approval", "staging is back at version")
	u.wantResource(staging + releases.Password)
}

func (u *upgrade) alarmStillFires() {
	const flow = `{environments: {staging: {services: {service: {}}}},
  steps: [{type: com.slipway.steps.bake, environment: staging, alarms: [errors], seconds: 60}]}`
	u.check(os.WriteFile("bake.yaml", []byte(flow), 0o600))
	code, stdout, stderr := u.try("rollout run bake.yaml --environments environments.json")
	if out := stdout + stderr; code != command.ExitFailed || !strings.Contains(out, "alarm errors") {
		u.Errorf("the rollout exited with %d, want it to fail for the alarm:\n%s", code, out)
	}
}

// waitingRunsAreApproved approves a deploy and a state command. They are the last open runs, so the queue must be empty afterwards.
func (u *upgrade) waitingRunsAreApproved() {
	// Delete the nested template from S3. The deploy must use the copy that the old release already fetched.
	u.check(u.bucket("assets").Delete(u.Context(), "fetched.json", objectstore.Condition{}))
	waiting, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{Open: true})
	u.check(err)
	if len(waiting) != 2 {
		u.Fatalf("%d runs are open, want 2 that wait for approval: %+v", len(waiting), waiting)
	}
	for _, h := range waiting {
		u.who = releases.Approver
		u.run("runs approve "+h.RunID+" --yes", "App")
		u.who = ""
		u.run("runs watch " + h.RunID)
	}
	u.wantResource(releasedHome + "worker fetched")
	u.run("destroy reviewed throttled --yes")
	// This resource survives the destroy, because the approved state command removed it from the stack's state.
	u.wantResource(releasedHome + "throttled small")

	time.Sleep(time.Minute) // The test runs in virtual time, so this returns at once.
	if queue := string(u.onlyObject(u.plane.Engine.Objects, "slipway/queues/")); strings.Contains(queue, `"runId"`) {
		u.Errorf("the queue is %s, want no runs in it", queue)
	}
}

func (u *upgrade) inboxNoticeIsReadable() {
	ids, err := inboxnotice.Before(u.Context(), u.plane.Engine.Objects, time.Now())
	u.check(err)
	want := 1
	if u.since("0.12.0") {
		want++ // One more upload has a flow.
	}
	if len(ids) != want {
		u.Fatalf("the runs with a notice are %q, want %d", ids, want)
	}

	for _, id := range ids {
		notice, err := inboxnotice.Read(u.Context(), u.plane.Engine.Objects, id)
		u.check(err)
		if notice.Plane != fakeplane.RunMachine || notice.Execution.RunID != id {
			u.Errorf("the notice is %+v, want one of %s for run %s", notice, fakeplane.RunMachine, id)
		}
	}
}

// claimIsObeyed imports an export that a failed deploy of the old release was about to remove.
func (u *upgrade) claimIsObeyed() {
	u.refused("deploy importer --yes", "has claimed the export claimed")
	u.change("rollback claimant", runlog.Counts{Updated: 1})
	u.change("deploy importer", runlog.Counts{Created: 1})
	u.change("destroy importer", runlog.Counts{Deleted: 1})
	u.change("destroy claimant", runlog.Counts{Deleted: 1})
}

// previewIsDestroyed expects the preview's resource to be deleted despite its policy, because the old release has recorded creating it.
func (u *upgrade) previewIsDestroyed() {
	u.refused("deploy shop-pr-1 --yes", "preview pr-1")
	u.change("destroy --group pr-1", runlog.Counts{Deleted: 1})
}

func (u *upgrade) resourceKeepsItsOwnStack() {
	u.change("deploy own-stack --parameters Size=large", runlog.Counts{Updated: 1})
	u.run("state pull own-stack", "slipwayOwnStack")
	u.change("destroy own-stack", runlog.Counts{Deleted: 1})
}

// sealedAttributeIsRead adds a reader of a NoEcho attribute. The handler is not called, so the value must come from the sidecar.
func (u *upgrade) sealedAttributeIsRead() {
	u.change("deploy sealed --parameters Size=large", runlog.Counts{Updated: 1, Unchanged: 1})
	u.wantResource(releasedHome + "sealed " + fakeaws.SecretToken)
	u.change("destroy sealed", runlog.Counts{Deleted: 2})
}

// requestsFor returns the requests that the handler of one custom resource has received.
func requestsFor(c *fakeaws.Contents, logicalID string) []fakeaws.CustomRequest {
	return slices.DeleteFunc(slices.Clone(c.CustomRequests), func(r fakeaws.CustomRequest) bool { return r.LogicalResourceID != logicalID })
}

// revertedVersionIsReturnedTo expects the version that the old release has reverted to get its retained resource back.
func (u *upgrade) revertedVersionIsReturnedTo() {
	var record versions.Record
	u.withStores(func(states *state.Store, _ runlog.Store) {
		u.check(json.Unmarshal(u.onlyObject(states.Objects, layout.RolloutVersions.Key(fakeaws.Account, fakeaws.Region, "versioned")), &record))
	})
	if len(record.Reverted) != 1 {
		u.Fatalf("the reverted versions are %+v, want one", record.Reverted)
	}
	u.run("rollout revert trial --until-approval --to "+record.Reverted[0].ID, "trial is back at version")
	u.wantResource(releasedHome + "versioned large")
	u.wantResource(releasedHome + "kept")
}

// scheduledJobsKeepTheirProgress expects the jobs to remember that the old release has finished them, and has just searched for templates.
func (u *upgrade) scheduledJobsKeepTheirProgress() {
	const age = 90 * 24 * time.Hour
	e := u.plane.Engine
	before, err := e.Objects.List(u.Context(), layout.Schedule.Prefix(), objectstore.Bounds{})
	u.check(err)
	_, err = schedule.Continue(u.Context(), e, fakeaws.Account, age)
	u.check(err)
	_, err = schedule.Collect(u.Context(), e, age)
	u.check(err)
	after, err := e.Objects.List(u.Context(), layout.Schedule.Prefix(), objectstore.Bounds{})
	u.check(err)
	if len(before) != 2 || !slices.EqualFunc(before, after, func(a, b objectstore.Info) bool { return a.Key == b.Key }) {
		u.Fatalf("the progress of the jobs was in %v, and is now in %v", before, after)
	}
	var pass retention.Pass
	u.check(json.Unmarshal(u.onlyObject(e.Objects, after[1].Key), &pass))
	if since := time.Since(pass.TemplatesAt); since < upgradeDelay || since > 24*time.Hour {
		u.Errorf("the last search for templates was %s ago, want that of the old release", since)
	}
}
