//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.10.0 added.

// measuredRefAndNamesAreKept adds the reader of a measured Ref, and a secret without a name, to a stack of the release.
func (u *upgrade) measuredRefAndNamesAreKept() {
	u.change("deploy --app apps/measured", runlog.Counts{Created: 2, Unchanged: 1})

	u.wantResource(releasedHome + "measured orders|primary")
	if id := u.storedResource("measured", "Key").PhysicalID; !regexp.MustCompile(`:secret:measuredKey-[0-9a-f]{12}\b`).MatchString(id) {
		u.Errorf("the new secret is %s, want a name with one hyphen", id)
	}
	u.change("destroy --app apps/measured", runlog.Counts{Deleted: 3})
}

// requestsAreReadable finds the field of a request that only the test's mode has written.
func (u *upgrade) requestsAreReadable() {
	switch u.mode {
	case releases.Local:
		u.wantRequest("equivalent revisions", func(r request.Request) bool { return len(r.Forecast.Revisions) > 0 })
	case releases.Direct:
		u.wantRequest("the IAM identity", func(r request.Request) bool { return r.Audit != nil && r.Audit.Credentials == fakeaws.UserARN })
	case releases.ControlPlane:
		u.wantRequest("the mark of a watch", func(r request.Request) bool { return r.Watch })
	}
}

// snapshotIsStillSkipped deploys a saved plan, which would be stale if its mark were misread.
func (u *upgrade) snapshotIsStillSkipped() {
	u.change("deploy --plan apps/snapshotless.json", runlog.Counts{Deleted: 1, Unchanged: 1})
	u.change("destroy --app apps/snapshotless", runlog.Counts{Deleted: 1})
}

// displacingVersionIsReverted reverts a version that has changed nothing itself. Without its mark, the revert would skip it.
func (u *upgrade) displacingVersionIsReverted() {
	u.wantResource(releasedHome + "halfway second")
	u.run("rollout revert halfway --until-approval", "halfway is back at version")
	u.wantResource(releasedHome + "halfway first")
	u.change("destroy --app apps/halfway", runlog.Counts{Deleted: 1})
}

// queryReportsAreReadable decodes the control plane's responses to the release's queries about stacks.
func (u *upgrade) queryReportsAreReadable() {
	var unfinished, plans, warnings bool
	u.cloud.With(func(c *fakeaws.Contents) {
		for key, object := range c.Buckets[fakeplane.UploadsBucket] {
			var report admission.Report
			var response stackview.Response
			if !strings.Contains(key, "/reports/") || json.Unmarshal(object.Body(), &report) != nil || json.Unmarshal(report.Task.Body, &response) != nil {
				continue // The report is for another command.
			}
			plans = plans || len(response.Plans) > 0
			warnings = warnings || len(response.Warnings) > 0
			if response.Details != nil {
				for _, r := range response.Details.Resources {
					unfinished = unfinished || r.Unfinished
				}
			}
		}
	})

	for what, found := range map[string]bool{"an unfinished resource": unfinished, "a waiting plan": plans, "its warnings": warnings} {
		if !found {
			u.Errorf("no report has %s", what)
		}
	}
}

// mergedRollbackHasFinished checks the rollback of two deploys. The release has reverted the tracker, and left the last resource.
func (u *upgrade) mergedRollbackHasFinished() {
	u.wantResource(releasedHome + "AWS::Location::Tracker merged by hand")
	u.wantResource(releasedHome + "merged first")
	if got := u.storedResource("merged~Nested", "Merged").Properties["Size"]; got != "first" {
		u.Errorf("the nested custom resource has the size %v, want that of the first commit", got)
	}
	u.run("destroy --app apps/merged --yes")
}

// retainedTablesWereReleased checks the deploy that has replaced a table in a stack and in its nested stack. The plans of 0.10.0 have no
// operations for the releases, so the next deploy makes them. It returns those tables.
func (u *upgrade) retainedTablesWereReleased() []string {
	if u.release == "0.10.0" {
		u.change("deploy --app apps/releasing --cloud-control AWS::DynamoDB::Table", runlog.Counts{Updated: 1, Unchanged: 3})
	}

	for _, stack := range []string{"releasing", "releasing~Nested"} {
		sidecar, err := u.plane.Engine.Objects.Get(u.Context(), "slipway/stacks/"+stack+"/"+fakeaws.Region+"/sidecar.json")
		u.check(err)
		if strings.Contains(string(sidecar.Body), `"cleanup"`) {
			u.Errorf("the stack %s still lists its earlier table: %s", stack, sidecar.Body)
		}
	}

	u.run("destroy --app apps/releasing --yes")
	return []string{releasedHome + "AWS::DynamoDB::Table", releasedHome + "AWS::DynamoDB::Table"}
}

// pendingStateChangeWasApplied checks the command that has removed a resource from its stack's state. It returns that resource.
func (u *upgrade) pendingStateChangeWasApplied() string {
	u.change("destroy --app apps/unsaved", runlog.Counts{Deleted: 1})
	return releasedHome + "unsaved removed"
}

func (u *upgrade) freezeIsObeyed() {
	u.refused("deploy --yes --app "+u.appWith("frozen", "planned", fakeaws.Account, fakeaws.Region), "Winter sale")
}
