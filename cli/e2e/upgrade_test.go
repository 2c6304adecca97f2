//go:build unix && !localonly

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/clitest"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/lib/cachedir"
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
		if u.since("0.12.0") {
			u.killedImportIsRepeated()
			u.outdatedOutputIsResolved()
		}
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
		if u.since("0.12.0") {
			u.rolloutsAreInTheAuditTrail()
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
