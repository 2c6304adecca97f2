//go:build unix && !localonly

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests continue the deploys of an earlier release.

// interruptedRunIsRecovered deploys the stack whose process was killed. Only its last resource is left to create.
func (u *upgrade) interruptedRunIsRecovered() {
	want := runlog.Counts{Created: 1, Unchanged: 5}
	if u.mode == releases.Local {
		want.Unchanged = 3
	}
	u.change("deploy interrupted"+releasedPassword, want)
	u.interruptedStackIsComplete()
}

// interruptedStackIsComplete checks that the interrupted stack has all its resources, and that no resource that was in flight was created
// twice.
func (u *upgrade) interruptedStackIsComplete() {
	u.wantResource(releasedHome + "interrupted-last " + releases.Password)
	if u.mode == releases.Local {
		u.wantResource(releasedHome + "AWS::RDS::DBInstance")
		return
	}
	u.wantResource(releasedHome + "AWS::CodeDeploy::Application")
	u.cloud.With(func(c *fakeaws.Contents) {
		if len(c.Streams) != 1 || len(requestsFor(c, "Custom")) != 1 {
			u.Errorf("want one stream and one request for a custom resource, have %v and %v", c.Streams, c.CustomRequests)
		}
	})
}

func (u *upgrade) deployedStacksHaveNoChanges() {
	// The command does not pass the Size parameter of the "network" stack. The value must come from the sidecar (the extra file that is
	// stored next to the stack's state).
	u.change("deploy network web europe"+releasedPassword, runlog.Counts{Unchanged: 7})
	u.change("deploy partner partner-web --exclusively"+releasedPassword+u.inAccount(releases.PartnerAccount), runlog.Counts{Unchanged: 3})
	u.wantResource(releasedHome + "network large")
	u.wantResource(releasedHome + "worker nested")
	u.wantResource(fakeaws.Account + " eu-west-1 europe small")

	// Slipway stores only a digest of a NoEcho value. A different value must cause a change, which proves that the digest from the old
	// release is really compared.
	u.change("deploy partner --parameters Password=another"+u.inAccount(releases.PartnerAccount), runlog.Counts{Updated: 1})
	u.wantResource(releases.PartnerAccount + " us-east-1 partner another")

	if code, stdout, stderr := u.try("destroy network --exclusively --yes"); code != command.ExitFailed || !strings.Contains(stdout+stderr, "network-id") {
		u.Errorf("destroying a stack whose export is imported exited with %d:\n%s%s", code, stdout, stderr)
	}
}

// ownAccountGetsTheKeyOfAnother deploys a stack named "partner" to the caller's own account. The S3 key that its state file would normally
// get is already in use. Release 0.2.0 used that key for a stack with the same name in the partner account.
func (u *upgrade) ownAccountGetsTheKeyOfAnother() {
	app := u.appWith("partner", "service", fakeaws.Account, fakeaws.Region)
	u.change("deploy partner --app "+app+releasedPassword, runlog.Counts{Created: 1})
	u.change("deploy partner partner-web --exclusively --parameters Password=another"+u.inAccount(releases.PartnerAccount), runlog.Counts{Unchanged: 3})
	u.change("destroy partner --app "+app, runlog.Counts{Deleted: 1})
	u.wantResource(releases.PartnerAccount + " us-east-1 partner another")
}

func (u *upgrade) failedDeployRollsBack() {
	u.wantResource(releasedHome + "first created")
	u.change("rollback failed", runlog.Counts{Deleted: 1})
}

func (u *upgrade) savedPlanDeploys() {
	rehearsals := filepath.Join(cachedir.Path(), "rehearsals", "*.json")
	before, _ := filepath.Glob(rehearsals) // Glob fails only for a malformed pattern.
	u.change("deploy --plan plan.json", runlog.Counts{Updated: 1})
	u.wantResource(releasedHome + "planned large")
	if u.since("0.7.0") {
		u.savedPlanKeepsItsLimit()
	}
	// The deploy must have read the estimate that `slipway rehearse` saved for this plan. It deletes that file after reading it.
	if after, _ := filepath.Glob(rehearsals); len(before) != 1 || len(after) != 0 {
		u.Errorf("the rehearsals were %v before the deploy, and are %v after it", before, after)
	}
}

// appWith returns a cloud assembly with one stack. The stack's template is copied from the app that the old release deployed.
func (u *upgrade) appWith(stack, template, account, region string) string {
	app := u.TempDir()
	u.check(os.CopyFS(app, os.DirFS("cdk.out")))
	u.check(os.WriteFile(filepath.Join(app, "manifest.json"), []byte(testfiles.Manifest(
		testfiles.Stack{ID: stack, Template: template + ".template.json", Account: account, Region: region},
	)), 0o600))
	return app
}

func (u *upgrade) outdatedOutputIsResolved() {
	isOutdated := func() (outdated bool) {
		u.withStores(func(states *state.Store, _ runlog.Store) {
			stored, _, err := states.Load(u.Context(), "unresolved", fakeaws.Region)
			u.check(err)
			outdated = slices.Contains(stored.Extensions.Outdated.Get().Names, "Token")
		})
		return outdated
	}
	if !isOutdated() {
		u.Fatal("the output is not marked as outdated")
	}

	u.run("deploy --app apps/unresolved --yes", "corrected")

	if isOutdated() {
		u.Error("the output is still marked as outdated")
	}
	u.change("destroy --app apps/unresolved", runlog.Counts{Deleted: 1})
}

// killedImportIsRepeated imports a resource although a dead import has the lock for imports and moves.
func (u *upgrade) killedImportIsRepeated() {
	u.run("import unowned --app apps/unowned --yes")

	u.change("deploy --app apps/unowned", runlog.Counts{Unchanged: 2})
	u.change("destroy --app apps/unowned", runlog.Counts{Deleted: 2})
}
