//go:build unix && !localonly

package e2e

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These tests run the current code on data that an earlier release left behind. The package internal/testsupport/releases/generate shows
// how that data was produced. The steps of a test share one copy of the data, because each copy costs CPU time.

const (
	releasedPassword = " --parameters Password=" + releases.Password
	// releasedHome is the prefix "account region " with which upgrade.resources lists a resource in the caller's own account and region.
	releasedHome = fakeaws.Account + " " + fakeaws.Region + " "
)

func TestUpgradeWithLocal(t *testing.T) {
	afterUpgrade(t, releases.Local, func(u *upgrade) {
		u.historyIsReadable()
		if u.since("0.9.0") {
			u.unsentUpdateIsSent()
			u.unfinishedUpdateIsTakenOver()
			u.riskyPlanDeploys()
		}
		if u.since("0.10.0") {
			u.snapshotIsStillSkipped()
		}
		if u.since("0.11.0") {
			u.forecastsAreReadable()
			u.resettingPlanDeploys()
			u.exhaustedDeleteIsTriedOnce()
		}
		u.interruptedRunIsRecovered()
		u.sharedSteps()
		u.waitingRolloutFinishes()
		if u.since("0.10.0") {
			u.displacingVersionIsReverted()
		}
		u.imageIsPublished(".slipway/assets/_images")
		u.change("deploy packaged", runlog.Counts{Unchanged: 1})
		u.change("destroy packaged", runlog.Counts{Deleted: 1})
		if u.since("0.3.0") {
			u.alarmStillFires()
			u.recordedVersionIsRevertedTo()
		}
		if u.since("0.4.0") {
			u.revertedVersionIsReturnedTo()
		} else {
			u.lookupIsNotRepeated("synth --local-dir ../.slipway") // Since 0.4.0, simulated lookups are not saved.
		}
		if u.since("0.7.0") {
			u.judgedStepIsApproved()
		}
		u.stacksAreDestroyed()
	})
}

func TestUpgradeWithDirect(t *testing.T) {
	afterUpgrade(t, releases.Direct, func(u *upgrade) {
		u.lastAccountIsRecognized()
		if u.since("0.4.0") {
			clitest.SetAWSEnv(u.T, nil)
			u.lookupIsNotRepeated("synth --account " + fakeaws.Account + " --region " + fakeaws.Region)
		}
		u.historyIsReadable()
		u.interruptedRunIsRecovered()
		u.sharedSteps()
		u.change("deploy prefixed --state-prefix team", runlog.Counts{Unchanged: 1})
		u.change("destroy prefixed --state-prefix team", runlog.Counts{Deleted: 1})
		u.assetStorageIsReadable()
		var left []string
		if u.since("0.3.0") {
			u.refused("deploy exported --yes", "handed-over")
			left = append(left, releasedHome+"exported small")
		}
		if u.since("0.7.0") {
			left = append(u.batchedExportFinishes(), left...)
			left = append(left, u.cdkStorageIsKept())
			u.change("destroy --app apps/guarded", runlog.Counts{Deleted: 2}) // Another test continues its rollout.
		}
		u.stacksAreDestroyed(left...)
		u.keptResourcesAreAdopted()
	})
}

// With --direct, a rollout runs its Starlark code in a child process, and virtual time does not advance while a child process runs. This
// test therefore uses the real clock. So that it does not expire, the rollout in the test data has an approval timeout of 100 years.
func TestUpgradeOfARolloutWithDirect(t *testing.T) {
	forEachRelease(t, releases.Direct, func(u *upgrade, _ time.Time) {
		u.startCloud()
		if u.since("0.3.0") {
			// Remove the local copy of the assembly, so that it must be fetched from the state bucket, as it would be on another machine.
			u.check(os.RemoveAll(filepath.Join(cachedir.Path(), "rollouts")))
		}
		u.waitingRolloutFinishes()
		if u.since("0.3.0") {
			u.recordedVersionIsRevertedTo()
		}
		if u.since("0.4.0") {
			u.revertedVersionIsReturnedTo()
		}
		if u.since("0.7.0") {
			u.judgedStepIsApproved()
		}
	})
}

// A waiting rollout is stale if something else has changed its stack in the meantime. Releases after 0.2.0 record the stack's condition in
// the rollout, and detect the change by comparison. Release 0.2.0 recorded nothing, so for its rollouts Slipway checks when the stack was
// changed.
func TestUpgradeOfAStaleRollout(t *testing.T) {
	const production = releases.PartnerAccount + " eu-central-1 service "
	for name, destroyed := range map[string]bool{"deployed": false, "destroyed": true} {
		test := func(u *upgrade) {
			u.backgroundExit = command.ExitFailed
			if u.plane != nil {
				// This also resumes the Step Functions execution of the waiting rollout.
				u.openRunsFinish()
			}
			app := u.appWith("service", "service", releases.PartnerAccount, "eu-central-1")
			u.change("deploy service --parameters Password=hotfix --app "+app+u.inAccount(releases.PartnerAccount), runlog.Counts{Created: 1})
			u.wantResource(production + "hotfix")
			why := "changed by run"
			if destroyed {
				why = "destroyed"
				u.destroyService(releases.PartnerAccount, "eu-central-1")
			}
			if destroyed && u.since("0.3.0") {
				// The test created the stack and destroyed it again while the rollout was waiting. The rollout had recorded that the stack
				// did not exist. That is true again, so the rollout does not detect the change. See docs/reference/rollouts.md.
				u.backgroundExit = command.ExitDone
				u.waitingRolloutFinishes()
				return
			}
			before := u.resources()
			code, stdout, stderr := u.try("runs watch " + u.approveLatestRollout())
			u.background.Wait()
			if out := stdout + stderr; code != command.ExitFailed || !strings.Contains(out, "the rollout is stale") || !strings.Contains(out, "was "+why) {
				u.Errorf("the rollout exited with %d:\n%s", code, out)
			}
			if after := u.resources(); !slices.Equal(after, before) {
				u.Errorf("the rollout has changed the resources from %q to %q", before, after)
			}
		}
		t.Run(name+" with --local", func(t *testing.T) { afterUpgrade(t, releases.Local, test) })
		t.Run(name+" with --direct", func(t *testing.T) {
			forEachRelease(t, releases.Direct, func(u *upgrade, _ time.Time) {
				u.startCloud()
				test(u)
			})
		})
		t.Run(name+" with a control plane", func(t *testing.T) { afterUpgrade(t, releases.ControlPlane, test) })
	}
}

func TestUpgradeWithControlPlane(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		u.historyIsReadable()
		u.largeEventIsReadable()
		u.uploadsAreReadable()
		if u.since("0.6.0") {
			u.waitingRunsAreDescribed()
		}
		if u.since("0.10.0") {
			u.queryReportsAreReadable()
		}
		u.openRunsFinish()
		if u.since("0.3.0") {
			u.inboxNoticeIsReadable() // The janitor's sweep deletes the notice.
		}
		if u.since("0.5.0") {
			u.unchangedStackNeededNoExecution()
			u.separateAssetIsPublishedOnce()
			u.storedNotificationsAreSent()
		}
		if u.since("0.7.0") {
			u.begunMoveIsCounted()
		}
		if u.since("0.8.0") {
			u.earlierAttributeIsKept()
			u.plannedPathIsRecorded()
		}
		var left []string
		if u.since("0.3.0") {
			u.waitingRunsAreApproved()
			left = append(left, releasedHome+"throttled small")
		}
		if u.since("0.10.0") {
			u.mergedRollbackHasFinished()
			u.freezeIsObeyed()
			left = append(left, u.retainedTablesWereReleased()...)
			left = append(left, u.pendingStateChangeWasApplied())
		}
		if u.since("0.11.0") {
			u.securityGroupIsNamed()
			u.rejectionsAreRecordedOnce()
		}
		u.sharedSteps()
		u.waitingRolloutFinishes()
		if u.since("0.4.0") {
			u.revertedVersionIsReturnedTo()
			u.scheduledJobsKeepTheirProgress()
		}
		if u.since("0.5.0") {
			u.postponedPruneHasRun()
			u.secretVersionIsRestored()
		}
		if u.since("0.7.0") {
			u.judgedStepIsApproved()
		}
		u.olderInboxUploadIsSkipped()
		u.uploadedImagesArePublished()
		u.interruptedUploadResumes()
		u.change("destroy packaged migrated migrating", runlog.Counts{Deleted: 1})
		for _, name := range []string{"migrated", "migrating"} {
			left = append(left, releasedHome+"AWS::Location::Tracker "+fakeaws.StackID(name))
		}
		u.stacksAreDestroyed(left...)
		u.keptResourcesAreAdopted()
	})
}

func (u *upgrade) sharedSteps() {
	if u.since("0.3.0") {
		u.run("rollout list --versions", "service", "staging")
		u.auditTrailIsReadable()
		u.retainedAssetsAreReadable()
	}
	if u.since("0.4.0") {
		u.claimIsObeyed()
		u.previewIsDestroyed()
		if u.mode == releases.Local {
			u.resourceKeepsItsOwnStack()
		} else {
			u.sealedAttributeIsRead()
		}
	}
	if u.since("0.5.0") {
		u.marksAreObeyed()
	}
	if u.since("0.6.0") {
		u.furtherAppsAreContinued()
	}
	if u.since("0.7.0") {
		u.liveValuesAndEntriesAreRemembered()
	}
	if u.since("0.8.0") && u.mode != releases.Local {
		u.absentPropertyReturns()
	}
	if u.since("0.10.0") {
		u.requestsAreReadable()
		u.measuredRefAndNamesAreKept()
	}
	if u.since("0.11.0") {
		u.reuseIsRolledBack()
		u.overtakenRolloutIsListed()
		if u.mode != releases.Local {
			u.ignoredTagIsNoDrift()
		}
	}
	u.deployedStacksHaveNoChanges()
	u.ownAccountGetsTheKeyOfAnother()
	u.failedDeployRollsBack()
	u.savedPlanDeploys()
	u.retainedResourcesStayListed()
}

// historyIsReadable reads the run log and the event files before any command has changed them.
func (u *upgrade) historyIsReadable() {
	u.withStores(func(states *state.Store, log runlog.Store) {
		runs, err := log.ListRuns(u.Context(), runlog.Filter{})
		u.check(err)
		events := map[string]runlog.Event{}
		for _, h := range runs {
			_, err := log.Ops(u.Context(), h.RunID)
			u.check(err)
			list, err := log.Events(u.Context(), h.RunID, "")
			u.check(err)
			for _, e := range list {
				events[e.RunID+e.ID] = e
			}
		}

		// The old release also printed the events of its first deploy. The printed events must equal the stored events, and decoding them must not
		// drop any field.
		printed, err := os.ReadFile("events.jsonl")
		u.check(err)
		for line := range bytes.Lines(printed) {
			var e runlog.Event
			u.check(runlog.Decode("events.jsonl", line, &e))
			u.wantSameJSON("an event of --json-into", line, events[e.RunID+e.ID])
		}

		partner := addrs.StackRef{Account: releases.PartnerAccount, Region: fakeaws.Region, Name: "partner"}
		head, err := log.Head(u.Context(), partner)
		u.check(err)
		h, err := log.Header(u.Context(), head)
		u.check(err)
		ops, err := log.Ops(u.Context(), head)
		u.check(err)
		if h.Stack != partner || h.Result != runlog.ResultSucceeded || h.Counts.Created != 1 || len(ops) != 1 || ops[0].LogicalID != "App" {
			u.Errorf("the last run of the stack partner is %+v with the operations %+v", h, ops)
		}

		index, _, err := states.LoadDeployments(u.Context(), "rolled-back", fakeaws.Region)
		u.check(err)
		if len(index.Runs) != 1 || index.Runs[0].Result != "FAILED" {
			u.Fatalf("the deployments of the stack rolled-back are %+v", index.Runs)
		}
		stored, err := states.LoadDeploymentEvents(u.Context(), "rolled-back", fakeaws.Region, index.Runs[0].RunID)
		u.check(err)
		if len(stored) != index.Runs[0].EventCount {
			u.Errorf("the deployment has %d events, and its index says %d", len(stored), index.Runs[0].EventCount)
		}

		exportsFile, err := states.Objects.Get(u.Context(), states.ExportsKey(fakeaws.Region))
		u.check(err)
		exports, err := state.DecodeExports(exportsFile.Body)
		u.check(err)
		network, _, err := states.Load(u.Context(), "network", fakeaws.Region)
		u.check(err)
		if got := exports.Exports["network-id"]; got.ProducerStack != "network" || got.Value != network.Resources["App"].PhysicalID {
			u.Errorf("the exports index has %+v for network-id", got)
		}
	})
	u.run("events rolled-back", "Second")
	u.run("rollout list", "WAITING")
}

// wantSameJSON checks that decoding a stored JSON document has lost nothing. It encodes the decoded value again, and compares each of the
// stored document's keys.
func (u *upgrade) wantSameJSON(what string, stored []byte, decoded any) {
	u.Helper()
	encoded, err := json.Marshal(decoded)
	u.check(err)
	var want, got map[string]any
	u.check(json.Unmarshal(stored, &want))
	u.check(json.Unmarshal(encoded, &got))
	for key := range want {
		if !reflect.DeepEqual(got[key], want[key]) {
			u.Errorf("%s has %s = %v, want %v", what, key, got[key], want[key])
		}
	}
}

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

// waitingRolloutFinishes approves the rollout, and then destroys the stack that it has deployed to production.
func (u *upgrade) waitingRolloutFinishes() {
	u.run("runs show "+u.newestWaitingRollout(), "passed", "Deploy to production?")
	u.run("runs watch "+u.approveLatestRollout(), "SUCCEEDED")
	u.background.Wait()
	// The old release stored the password encrypted, and the test does not pass it again.
	u.wantResource(releases.PartnerAccount + " eu-central-1 service " + releases.Password)
	u.destroyService(releases.PartnerAccount, "eu-central-1")
}

// approveLatestRollout approves the newest rollout that waits, and returns its ID.
func (u *upgrade) approveLatestRollout() string {
	id := u.newestWaitingRollout()
	u.run("runs approve " + id)
	return id
}

func (u *upgrade) newestWaitingRollout() (id string) {
	var rollouts []struct{ ID, Status string }
	u.check(json.Unmarshal([]byte(u.run("rollout list --json")), &rollouts))
	for _, r := range rollouts {
		if r.Status == "WAITING" {
			return r.ID
		}
	}
	u.Fatalf("none of the rollouts %v is waiting", rollouts)
	return ""
}

// destroyService destroys the stack named "service", which the rollout deploys, in one account and region. It builds an app for that
// purpose, because the stack is environment-agnostic in the old release's test app.
func (u *upgrade) destroyService(account, region string) {
	u.change("destroy service --app "+u.appWith("service", "service", account, region)+u.inAccount(account), runlog.Counts{Deleted: 1})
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

// retainedResourcesStayListed checks that the entries that the old release wrote to retained.json are preserved. Slipway reads that file
// only in order to add to it, so the test adds an entry and then looks for both the old and the new one.
func (u *upgrade) retainedResourcesStayListed() {
	u.withStores(func(states *state.Store, _ runlog.Store) {
		u.check(states.KeepRetained(u.Context(), "retained", fakeaws.Region, []state.Retained{{LogicalID: "Later", PhysicalID: "later"}}))
		file, err := states.Objects.Get(u.Context(), "cdkd/retained/us-east-1/retained.json")
		u.check(err)
		if !bytes.Contains(file.Body, []byte(`"App"`)) || !bytes.Contains(file.Body, []byte(`"Later"`)) {
			u.Errorf("retained.json is %s", file.Body)
		}
	})
}

// stacksAreDestroyed destroys all stacks. It checks that only retained resources remain, and that there is no state, lock or open run.
func (u *upgrade) stacksAreDestroyed(alsoRetained ...string) {
	u.change("destroy partner partner-web --exclusively"+u.inAccount(releases.PartnerAccount), runlog.Counts{Deleted: 3})
	u.wantResource(releases.StagingAccount + " eu-west-1 service " + releases.Password)
	u.destroyService(releases.StagingAccount, "eu-west-1")
	u.run("destroy network web europe planned interrupted --exclusively --yes")
	want := append(slices.Clone(alsoRetained), releasedHome+"retained")
	if u.since("0.4.0") {
		u.run("destroy versioned --yes --delete-retained=false")
		want = append(want, releasedHome+"kept")
	}
	slices.Sort(want)
	if got := u.resources(); !slices.Equal(got, want) {
		u.Errorf("the remaining resources are %q, want %q", got, want)
	}
	if u.cloud != nil {
		u.cloud.With(func(c *fakeaws.Contents) {
			if last := c.CustomRequests[len(c.CustomRequests)-1]; len(c.Streams) > 0 || last.RequestType != "Delete" {
				u.Errorf("the streams %v are left, and the last request for the custom resource is %+v", c.Streams, last)
			}
			for _, later := range c.CustomRequests {
				created := requestsFor(c, later.LogicalResourceID)[0]
				if later == created {
					continue
				}
				if later.StackID != created.StackID || later.PhysicalID != "custom" {
					u.Errorf("the handler got %+v, want the stack ID %s and the physical ID of the release", later, created.StackID)
				}
			}
		})
	}
	u.withStores(func(states *state.Store, log runlog.Store) {
		stacks, err := stackstate.New(states, log).List(u.Context())
		u.check(err)
		open, err := log.ListRuns(u.Context(), runlog.Filter{Open: true})
		u.check(err)
		if len(stacks) > 0 || len(open) > 0 {
			u.Errorf("the stacks %v and the open runs %+v are left", stacks, open)
		}
		objects, err := states.Objects.List(u.Context(), "", objectstore.Bounds{})
		u.check(err)
		for _, o := range objects {
			if name := filepath.Base(o.Key); name == "lock.json" || name == "rollback-journal.json" || strings.Contains(o.Key, "/queue/") {
				u.Errorf("%s is left", o.Key)
			}
		}
	})
}

func (u *upgrade) imageIsPublished(registry string) {
	u.Helper()
	place := image.Place{Account: fakeaws.Account, Region: fakeaws.Region, Repository: "images", Tag: "server"}
	if has, err := (image.Folder{Dir: registry}).Has(u.Context(), place); err != nil || !has {
		u.Errorf("the image is not in %s: %v", registry, err)
	}
}

// lookupIsNotRepeated synthesizes an app that would run twice if its lookup were not cached in cdk.context.json.
func (u *upgrade) lookupIsNotRepeated(synth string) {
	u.Chdir("lookup")
	defer u.Chdir("..")
	for _, name := range []string{"runs", "built", "assembly"} {
		u.check(os.RemoveAll(name))
	}
	u.run(synth)
	if runs, err := os.ReadFile("runs"); err != nil || string(runs) != "run\n" {
		u.Errorf("the app recorded the runs %q, want one: %v", runs, err)
	}
	for _, name := range []string{"built", "assembly/manifest.json"} { // The settings in cdk.json cause both files to be written.
		_, err := os.Stat(name)
		u.check(err)
	}
}

// lastAccountIsRecognized checks that Slipway can still read the file in which the old release cached the last account ID. Slipway rewrites
// that file unless it finds the credentials' account there. An unchanged modification time therefore proves that it understood the file.
func (u *upgrade) lastAccountIsRecognized() {
	file, old := filepath.Join(cachedir.Path(), "account"), time.Unix(1e9, 0)
	u.check(os.Chtimes(file, old, old))
	u.run("state list", "partner-web", "europe")
	if info, err := os.Stat(file); err != nil || !info.ModTime().Equal(old) {
		u.Errorf("the file with the last account was rewritten: %v", err)
	}
}

func (u *upgrade) assetStorageIsReadable() {
	got, err := assetstore.Read(u.Context(), u.bucket(fakeplane.StateBucket), "eu-north-1")
	if want := (assetstore.Storage{Bucket: "own-assets", Repository: "own-images"}); err != nil || got != want {
		u.Errorf("the asset storage is %+v, want %+v: %v", got, want, err)
	}
}

// keptResourcesAreAdopted adopts retained resources, as `slipway bootstrap` does after a control plane was removed.
func (u *upgrade) keptResourcesAreAdopted() {
	u.check(bootstrap.Recall(u.Context(), &state.Store{Objects: u.bucket(fakeplane.StateBucket)}, "retained", fakeaws.Region))
	u.run("deploy retained --yes")
	u.wantResource(releasedHome + "retained")
	u.withStores(func(states *state.Store, _ runlog.Store) {
		if stack, _, err := states.Load(u.Context(), "retained", fakeaws.Region); err != nil || stack.Resources["App"] == nil {
			u.Errorf("the state of the stack is %+v: %v", stack, err)
		}
	})
}
