//go:build emulators

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/controlplane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// releaseVariable is the environment variable with the path of the directory in which release.sh has built a release.
const releaseVariable = "SLIPWAY_TEST_RELEASE"

// Two deploys are unfinished when the upgrade of the control plane begins. The first is partway through a long series of dependent
// resources. The second waits for a lock until the upgrade is over. All of its work is therefore done by the old release's state machine
// with the upgraded Lambda functions.
func TestAnUpgradeFinishesTheRunsThatTheReleaseHasOpen(t *testing.T) {
	release := os.Getenv(releaseVariable)
	if release == "" {
		t.Skip("make test-upgrade builds the release that this test needs")
	}
	cfg, plane := emulators.Config(t), "u"+randomHex(4)
	old := userOf(t, plane)
	old.program = filepath.Join(release, "slipway")
	arguments := append(installArgs(t, plane), "--yes")
	old.must(t, append(slices.Clone(arguments), "--assembly", filepath.Join(release, "plane"))...)
	look := func() *world {
		d, err := controlplane.ReadDescriptor(t.Context(), ssm.NewFromConfig(cfg), plane)
		if err != nil {
			t.Fatal(err)
		}
		return attachWorld(t, cfg, d, plane)
	}
	w := look()
	installed := w.descriptor.Release
	// Since 0.6.0, an execution is named after its stack.
	namesExecutions := w.descriptor.Protocol >= descriptor.NamedExecutions
	earlierSubject := func(stack string) string {
		if namesExecutions {
			return stack
		}
		return "deployment"
	}

	lock, err := w.plane.Engine.States.Acquire(t.Context(), "Locked", region, "somebody@else", "deploy")
	if err != nil {
		t.Fatal(err)
	}
	start := func(u user, stack string, length int) string {
		var started struct{ Runs []struct{ RunID string } }
		out := u.must(t, "deploy", "--all", "--yes", "--detach", "--json", "--wait-for-lock", "30m", "--app", chains(t, stack, length, 2).Dir)
		if err := json.Unmarshal(out, &started); err != nil {
			t.Fatal(err)
		}
		return started.Runs[0].RunID
	}
	wantExecution := func(runID, subject string) {
		t.Helper()
		if got, want := w.wait(runID).Execution, subject+"-deploy-"+runID; got != want {
			t.Errorf("run %s has the execution %s, want %s", runID, got, want)
		}
	}
	wantExecution(start(userOf(t, plane), "Early", 1), earlierSubject("Early"))
	if err := createCDKBucket(t, cfg); err != nil { // The first releases install no storage of their own.
		t.Fatal(err)
	}
	withAssets := teamApp{stack: "Assets", content: "code", bucket: assetstore.CDKNames("", account, region).Bucket, keys: []string{"file-" + plane}}
	app := withAssets.write(t)
	old.must(t, "deploy", "--all", "--yes", "--app", app)
	open := []string{start(old, "Locked", 2), start(old, "Busy", 40)}
	userOf(t, plane).must(t, arguments...)
	if _, err := iam.NewFromConfig(cfg).GetRole(t.Context(), &iam.GetRoleInput{RoleName: new(descriptor.ReadOnlyRole)}); awscall.Code(err) != "NoSuchEntity" {
		t.Errorf("the upgrade must create no read-only role, but GetRole returns the error %v", err)
	}
	if h, err := w.plane.Engine.Log.Header(t.Context(), open[0]); err != nil || h.Status != runlog.StatusOpen {
		t.Fatalf("after the upgrade the waiting run is %s: %v", h.Status, err)
	}
	if err := lock.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	w = look()
	if w.descriptor.Release == installed {
		t.Fatalf("the control plane reports the release %q before and after the upgrade, want two releases", installed)
	}
	for i, want := range []int{4, 80} {
		if h := w.wait(open[i]); h.Result != runlog.ResultSucceeded || h.Counts.Created != want {
			t.Errorf("run %s has ended as %s with %+v: %+v", h.RunID, h.Result, h.Counts, h.Failure)
		}
		wantExecution(open[i], earlierSubject([]string{"Locked", "Busy"}[i]))
	}
	if first, err := changes(t, plane, runlog.ResultSucceeded, "deploy", "--all", "--app", app); err != nil || !noChanges(first.counts()) {
		t.Errorf("the first deploy after the upgrade has %+v, want no changes: %v", first.counts(), err)
	}
	current, err := assembly.Read(requireEnv(t, planeVariable))
	if err != nil {
		t.Fatal(err)
	}
	w.wantOwnCode(current)
	wantExecution(start(userOf(t, plane), "Late", 1), "Late")

	// The old release's CLI still works under the policy that the old release wrote.
	old.must(t, "destroy", "--all", "--yes", "--app", chains(t, "Locked", 2, 2).Dir)
	w.nestedAccessKey()
}
