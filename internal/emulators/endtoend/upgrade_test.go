//go:build emulators

package endtoend

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// releaseVariable is the environment variable with the path of the directory in which release.sh has built a release.
const releaseVariable = "SLIPWAY_TEST_RELEASE"

// upgrade is a control plane that an earlier release has installed, and the users of that release's command line and of today's.
type upgrade struct {
	*world
	old, current user
}

// readDescriptor attaches the fixture to the control plane as it is now.
func (u *upgrade) readDescriptor(t *testing.T, plane string) {
	t.Helper()
	cfg := emulators.Config(t)
	d, err := descriptor.Read(t.Context(), ssm.NewFromConfig(cfg), plane)
	if err != nil {
		t.Fatal(err)
	}
	u.world = attachWorld(t, cfg, d, plane)
}

// startDeploy starts a deploy of two chains of queues, and returns the ID of its run.
func (u *upgrade) startDeploy(as user, stack string, length int) string {
	u.Helper()
	out := as.must(u.T, "deploy", "--all", "--yes", "--detach", "--json", "--wait-for-lock", "30m", "--app", chains(u.T, stack, length, 2).Dir)

	var started struct{ Runs []struct{ RunID string } }
	if err := json.Unmarshal(out, &started); err != nil {
		u.Fatal(err)
	}
	return started.Runs[0].RunID
}

// rollOut runs a rollout of a small stack with the old command line, until it ends or waits for an approval.
func (u *upgrade) rollOut(stack, steps string) (s eventlog.Summary) {
	u.Helper()
	dir := testfiles.Dir(u, map[string]string{"flow.yaml": `{environments: {e: {services: {` + stack + `: {}}}}, steps: [` + steps + `]}`})
	out, stderr, _ := u.old.run(u.T, "rollout", "run", filepath.Join(dir, "flow.yaml"), "--until-approval", "--json", "--app", chains(u.T, stack, 1, 2).Dir)
	if err := json.Unmarshal(out, &s); err != nil || s.ID == "" {
		u.Fatalf("the rollout has printed %s: %v\n%s", out, err, stderr)
	}
	return s
}

const (
	approvalStep = `{type: com.gitlab.cd.steps.approval}`
	deployStep   = `{type: com.slipway.steps.deploy, environment: e}`
)

// Two deploys are unfinished when the upgrade of the control plane begins. The first is partway through a long series of dependent
// resources. The second waits for a lock until the upgrade is over. All of its work is therefore done by the old release's state machine
// with the upgraded Lambda functions.
func TestAnUpgradeFinishesTheRunsThatTheReleaseHasOpen(t *testing.T) {
	release := os.Getenv(releaseVariable)
	if release == "" {
		t.Skip("make test-upgrade builds the release that this test needs")
	}

	plane := "u" + randomHex(4)
	u := &upgrade{old: userOf(t, plane), current: userOf(t, plane)}
	u.old.program = filepath.Join(release, "slipway")
	bootstrap := append(installArgs(t, plane), "--yes")
	u.old.must(t, append(slices.Clone(bootstrap), "--assembly", filepath.Join(release, "plane"))...)
	u.readDescriptor(t, plane)
	oldProtocol := u.descriptor.Protocol

	if err := createCDKBucket(t, u.cfg); err != nil { // The first releases install no storage of their own.
		t.Fatal(err)
	}
	withAssets := teamApp{stack: "Assets", content: "code", bucket: assetstore.CDKNames("", account, region).Bucket, keys: []string{"file-" + plane}}
	app := withAssets.write(t)
	u.old.must(t, "deploy", "--all", "--yes", "--app", app)

	u.current.prints(t, []string{"deploy", "--all", "--yes", "--json", "--app", app}, 1, "control_plane_outdated", "`slipway bootstrap`")
	u.doctorWorks()
	u.cancelWorks()

	lock, err := u.plane.Engine.States.Acquire(t.Context(), "Locked", region, "somebody@else", "deploy")
	if err != nil {
		t.Fatal(err)
	}
	locked := u.startDeploy(u.old, "Locked", 2)
	busy := u.startDeploy(u.old, "Busy", 40)

	u.current.must(t, bootstrap...)

	u.readDescriptor(t, plane)
	if u.descriptor.Protocol != descriptor.Protocol {
		t.Fatalf("after the upgrade the control plane has protocol %d, want %d", u.descriptor.Protocol, descriptor.Protocol)
	}
	if _, err := iam.NewFromConfig(u.cfg).GetRole(t.Context(), &iam.GetRoleInput{RoleName: new(descriptor.ReadOnlyRole)}); awscall.Code(err) != "NoSuchEntity" {
		t.Errorf("the upgrade must create no read-only role, but GetRole returns the error %v", err)
	}
	if h, err := u.plane.Engine.Log.Header(t.Context(), locked); err != nil || h.Status != runlog.StatusOpen {
		t.Fatalf("after the upgrade the waiting run is %s: %v", h.Status, err)
	}

	if err := lock.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	for runID, want := range map[string]int{locked: 4, busy: 80} {
		if h := u.wait(runID); h.Result != runlog.ResultSucceeded || h.Counts.Created != want {
			t.Errorf("run %s has ended as %s with %+v: %+v", h.RunID, h.Result, h.Counts, h.Failure)
		}
	}

	u.currentCommandLineWorks(app)
	if oldProtocol >= 8 {
		u.oldCommandLineWorks()
	} else {
		u.old.prints(t, []string{"deploy", "--all", "--yes", "--app", app}, 1, "Install Slipway 0.9.0 or later")
	}
	u.nestedAccessKey()
}

// doctorWorks checks that today's doctor examines the old control plane, and advises the upgrade.
func (u *upgrade) doctorWorks() {
	u.Helper()
	out, stderr, _ := u.current.run(u.T, "doctor", "--json", "--state-bucket", u.descriptor.StateBucket)
	for _, want := range []string{"`slipway bootstrap` upgrades the control plane", layout.PolicyKey + " has no errors"} {
		if !bytes.Contains(out, []byte(want)) {
			u.Errorf("doctor does not say %q:\n%s\n%s", want, out, stderr)
		}
	}
}

// cancelWorks checks that today's command line stops a run and a rollout of the old control plane.
func (u *upgrade) cancelWorks() {
	u.Helper()
	if _, err := u.plane.Engine.States.Acquire(u.Context(), "Stopped", region, "somebody@else", "deploy"); err != nil {
		u.Fatal(err)
	}
	runID := u.startDeploy(u.old, "Stopped", 1)
	u.current.must(u.T, "cancel", runID)
	if h := u.wait(runID); !h.Failure.HasCode(codes.Cancelled) {
		u.Errorf("the cancelled run has ended as %s: %+v", h.Result, h.Failure)
	}

	waiting := u.rollOut("Unapproved", approvalStep+", "+deployStep)
	if waiting.Status != eventlog.Waiting {
		u.Fatalf("the rollout is %s, want it to wait: %+v", waiting.Status, waiting.Failure)
	}
	u.current.must(u.T, "cancel", waiting.ID)
	u.until("the cancelled rollout ends", func(ctx context.Context) (bool, error) {
		events, err := eventlog.Log{Store: u.plane.Engine.Log}.Events(ctx, waiting.ID, 0)
		return slices.ContainsFunc(events, func(e eventlog.Event) bool { return e.Type == eventlog.Ended }), err
	})
}

// currentCommandLineWorks deploys through the upgraded control plane. The old release has deployed the app before.
func (u *upgrade) currentCommandLineWorks(app string) {
	u.Helper()
	if first, err := u.current.changes(u.T, runlog.ResultSucceeded, "deploy", "--all", "--app", app); err != nil || !noChanges(first.counts()) {
		u.Errorf("the first deploy after the upgrade has %+v, want no changes: %v", first.counts(), err)
	}

	installed, err := assembly.Read(requireEnv(u.T, planeVariable))
	if err != nil {
		u.Fatal(err)
	}
	u.wantOwnCode(installed)

	runID := u.startDeploy(u.current, "Late", 1)
	if got, want := u.wait(runID).Execution, "Late-deploy-"+runID; got != want {
		u.Errorf("run %s has the execution %s, want %s", runID, got, want)
	}
}

// oldCommandLineWorks deploys, queries, rolls out and destroys with the old command line, under the policy that its release wrote.
func (u *upgrade) oldCommandLineWorks() {
	u.Helper()
	app := chains(u.T, "Behind", 1, 2).Dir
	u.old.must(u.T, "deploy", "--all", "--yes", "--app", app)
	u.old.prints(u.T, []string{"state", "list"}, 0, "Behind", "Busy")

	if s := u.rollOut("Rolled", deployStep); s.Status != string(runlog.ResultSucceeded) {
		u.Errorf("the rollout has ended as %s: %+v", s.Status, s.Failure)
	}
	u.old.prints(u.T, []string{"rollout", "list", "--versions"}, 0, "Rolled")

	u.old.must(u.T, "destroy", "--all", "--yes", "--app", app)
}
