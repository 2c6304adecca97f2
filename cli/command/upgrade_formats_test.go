//go:build unix && !localonly

package command

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/core/inboxnotice"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// These steps of the upgrade tests use the formats that release 0.3.0 added.

// onlyObject returns the body of the one object below a prefix.
func (u *upgrade) onlyObject(objects objectstore.Store, prefix string) []byte {
	u.Helper()
	list, err := objects.List(u.Context(), prefix)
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
		assets, err := state.DecodeRetainedAssets(u.onlyObject(states.Objects, state.RetainedAssetsPrefix))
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
	if out := stdout + stderr; code != exitFailed || !strings.Contains(out, "alarm errors") {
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
	if err != nil || len(ids) != 1 {
		u.Fatalf("the runs with a notice are %q, want one: %v", ids, err)
	}
	notice, err := inboxnotice.Read(u.Context(), u.plane.Engine.Objects, ids[0])
	u.check(err)
	if notice.Plane != fakeplane.RunMachine || notice.Execution.RunID != ids[0] {
		u.Errorf("the notice is %+v, want one of %s for run %s", notice, fakeplane.RunMachine, ids[0])
	}
}
