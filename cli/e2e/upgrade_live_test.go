//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.7.0 added.

// liveValuesAndEntriesAreRemembered uses the stacks that 0.7.0 added to the folder "apps" in every mode, and destroys them.
func (u *upgrade) liveValuesAndEntriesAreRemembered() {
	u.originIsShown()
	u.entriesKeepTheirStacks()
	u.extraItemsCauseAWarning()
	u.orphanIsNotReportedAgain()
	u.retainedStoreReturns()
	if u.mode != releases.Local {
		u.acceptedValueIsRecognized()
		u.overwrittenValueIsRestored()
		u.addedZoneIsIgnored()
	}
}

func (u *upgrade) originIsShown() {
	u.run("runs list --since 1d --with-option noRollback --json", releases.SourceURL)

	var newest []struct{ ID string }
	u.check(json.Unmarshal([]byte(u.run("rollout list --limit 1 --json")), &newest))
	u.run("runs show "+newest[0].ID, releases.SourceURL)
}

// entriesKeepTheirStacks deploys a commit that the histories of the two stacks decide. Without them, the entry would move the secret of the
// stack "passed", and the stack "served" would be refused for having both a source and its target.
func (u *upgrade) entriesKeepTheirStacks() {
	u.wantRun("the count of a moved resource", func(h runlog.Header, _ []runlog.Op) bool { return h.Stack.Name == "served" && h.Counts.Moved == 1 })
	u.refused("deploy passed --app apps/constructs --yes", "no longer applies to stack passed")
	u.change("deploy served --app apps/constructs", runlog.Counts{Created: 1, Unchanged: 2})
	u.change("destroy --all --app apps/constructs", runlog.Counts{Deleted: 4})
}

func (u *upgrade) extraItemsCauseAWarning() {
	u.run("diff --app apps/imported --json", "update_removes_extra_items")
	u.change("destroy --app apps/imported", runlog.Counts{Deleted: 1})
}

// orphanIsNotReportedAgain plans the app that can't use the orphan, and then deploys one that can.
func (u *upgrade) orphanIsNotReportedAgain() {
	if plan := u.run("diff --app apps/orphaned --json"); strings.Contains(plan, "orphan_retained") {
		u.Errorf("the plan warns of an orphan that the old release has reported:\n%s", plan)
	}
	u.run("deploy --app apps/adopted --yes")
	u.wantResource(releasedHome + "orphan")
	u.change("destroy --app apps/adopted", runlog.Counts{Deleted: 2})
}

// retainedStoreReturns deploys the commit from before the table was replaced. The reader stays unchanged only if that table returns.
func (u *upgrade) retainedStoreReturns() {
	const deploy = "deploy store --app apps/store --cloud-control all --force-stateful-recreation"
	u.change(deploy, runlog.Counts{Updated: 1})
	u.change("deploy store-reader --exclusively --app apps/store", runlog.Counts{Unchanged: 1})
	u.change(deploy, runlog.Counts{Deleted: 1, Unchanged: 1})
	u.change("destroy --all --app apps/store", runlog.Counts{Deleted: 2})
}

// acceptedValueIsRecognized plans an update of an accepted text. Without its label, a plan would take that text for a default of AWS.
func (u *upgrade) acceptedValueIsRecognized() {
	u.run("diff --app apps/accepted", "changed outside Slipway")
	u.change("destroy --app apps/accepted", runlog.Counts{Deleted: 1})
}

// overwrittenValueIsRestored expects a rollback to return to the value that was live before the deploy, and not to the earlier template.
func (u *upgrade) overwrittenValueIsRestored() {
	u.wantRun("the time of a failed attempt", func(h runlog.Header, ops []runlog.Op) bool {
		return h.Stack.Name == "overwritten" && slices.ContainsFunc(ops, func(op runlog.Op) bool {
			return op.Error != nil && op.Spent[op.Error.Kind] >= time.Second
		})
	})
	u.change("rollback overwritten", runlog.Counts{Updated: 1})
	u.wantResource(releasedHome + "AWS::Location::Tracker overwritten by hand")
	u.change("destroy --app apps/overwritten", runlog.Counts{Deleted: 1})
}

// addedZoneIsIgnored redeploys a stack that uses all its zones. A stack that has stored only its omitted zones would get the new one.
func (u *upgrade) addedZoneIsIgnored() {
	u.cloud.With(func(c *fakeaws.Contents) { c.ThirdZone = true })
	u.change("deploy --app apps/spread", runlog.Counts{Unchanged: 1})
	u.cloud.With(func(c *fakeaws.Contents) { c.ThirdZone = false })
	u.change("destroy --app apps/spread", runlog.Counts{Deleted: 1})
}

// cdkStorageIsKept redeploys a migrated stack without a flag. It returns the resource that the stack retains.
func (u *upgrade) cdkStorageIsKept() (left string) {
	u.wantRequest("a stack for Slipway's storage", func(r request.Request) bool { return len(r.Stacks) == 1 && r.Stacks[0].Redirected })
	u.wantRequest("a stack for the CDK's storage", func(r request.Request) bool { return len(r.Stacks) == 1 && r.Stacks[0].CDKStorage })
	u.change("deploy --app apps/cdk-storage", runlog.Counts{Unchanged: 1})
	u.run("destroy --app apps/cdk-storage --yes")
	return fakeaws.Account + " eu-north-1 AWS::Location::Tracker s3://" + releases.CDKBucket + "/kept.html"
}

// batchedExportFinishes continues an export that was killed after its first batch. It returns the resources that CloudFormation then has.
func (u *upgrade) batchedExportFinishes() (left []string) {
	u.run("export batched --app apps/batched --yes")
	u.cloud.With(func(c *fakeaws.Contents) {
		if s := c.Stacks["batched"]; s.Imports != releases.BatchedResources || strings.Contains(s.Template, "SlipwayExport") {
			u.Errorf("CloudFormation has imported %d resources, want each of %d once, and then the app's template", s.Imports, releases.BatchedResources)
		}
	})
	return slices.Repeat([]string{releasedHome + "batched created"}, releases.BatchedResources)
}

// judgedStepIsApproved approves the step that waits with its own plan. The step must not warn of that plan again.
func (u *upgrade) judgedStepIsApproved() {
	id := u.newestWaitingRollout()
	u.run("runs approve " + id)
	code, stdout, stderr := u.try("runs watch " + id)
	u.background.Wait()
	if n := strings.Count(stderr, "puts data at risk"); code != command.ExitDone || n != 1 {
		u.Errorf("the rollout exited with %d and has warned %d times, want one warning:\n%s%s", code, n, stdout, stderr)
	}
	u.change("destroy --app apps/guarded", runlog.Counts{Deleted: 1})
}

// begunMoveIsCounted looks at the deploy whose moves the old release had stored, and which has finished after the upgrade.
func (u *upgrade) begunMoveIsCounted() {
	u.wantRun("the count that was stored with its moves", func(h runlog.Header, _ []runlog.Op) bool {
		return h.Stack.Name == "origin" && h.Counts.Moved == 1 && time.Since(h.StartedAt) < upgradeDelay
	})
}

// inboxRunHasItsOrigin expects the old release's run of the inbox to name its archive. A new run of that archive must take the address of
// its job from the settings that the old release has synthesized.
func (u *upgrade) inboxRunHasItsOrigin(newer runlog.Header) {
	u.wantRun("the key and version of its archive", func(h runlog.Header, _ []runlog.Op) bool {
		return time.Since(h.StartedAt) > upgradeDelay && h.Audit != nil && h.Audit.Uploader != nil &&
			h.Audit.Uploader.Key == releases.InboxKey && h.Audit.Uploader.Version != ""
	})
	if newer.Audit == nil || newer.Audit.SourceURL != releases.SourceURL {
		u.Errorf("the run of the inbox has the audit record %+v, want the source %s", newer.Audit, releases.SourceURL)
	}
}

// savedPlanKeepsItsLimit looks at the request that the deploy of the saved plan has stored.
func (u *upgrade) savedPlanKeepsItsLimit() {
	u.wantRequest("the saved plan's limit on stacks", func(r request.Request) bool {
		return r.Command == runlog.CommandDeploy && r.PlanRun != "" && r.Options.MoreSmallStacks
	})
}
