//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.11.0 added.

// storedSidecar returns the sidecar of a stack in the caller's account and region.
func (u *upgrade) storedSidecar(stack string) (sidecar *state.Sidecar) {
	u.withStores(func(states *state.Store, _ runlog.Store) {
		var err error
		sidecar, _, err = states.LoadSidecar(u.Context(), stack, fakeaws.Region)
		u.check(err)
	})
	return sidecar
}

// reuseIsRolledBack rolls back a failed replacement, and the failed deploy that has switched back to the original resource.
func (u *upgrade) reuseIsRolledBack() {
	failed := u.storedSidecar("reused").Next.TemplateDigest

	u.run("rollback reused --yes")

	if got := u.storedResource("reused", "Tracker").PhysicalID; got != "original" {
		u.Errorf("the stack has the tracker %s, want the original", got)
	}
	sidecar := u.storedSidecar("reused")
	if reuses := sidecar.Extensions.Reuses; reuses != "" {
		u.Errorf("the sidecar still has the reuses %s", reuses)
	}
	if got := sidecar.Next.TemplateDigest; got == "" || got == failed {
		u.Errorf("the stack has the template %q, want the one from before the failed deploys", got)
	}
	u.run("destroy --app apps/reused --yes")
}

// exhaustedDeleteIsTriedOnce deploys the stack whose removed policy is still in use, and then frees the policy.
func (u *upgrade) exhaustedDeleteIsTriedOnce() {
	if code, stdout, stderr := u.try("deploy --app apps/busy --yes"); code != command.ExitPartial {
		u.Fatalf("the deploy exited with %d:\n%s%s", code, stdout, stderr)
	}

	u.withStores(func(_ *state.Store, log runlog.Store) {
		head, err := log.Head(u.Context(), addrs.StackRef{Account: fakeaws.Account, Region: fakeaws.Region, Name: "busy"})
		u.check(err)
		ops, err := log.Ops(u.Context(), head)
		u.check(err)
		if len(ops) != 1 {
			u.Fatalf("the deploy has the operations %+v, want only the delete", ops)
		}
		if ops[0].Attempt != 1 {
			u.Errorf("the delete took %d attempts, want one", ops[0].Attempt)
		}
	})

	u.change("destroy --app apps/busy-user", runlog.Counts{Deleted: 1})
	u.change("destroy --app apps/busy", runlog.Counts{Deleted: 2})
}

// resettingPlanDeploys deploys a saved plan, which would be stale if its mark were misread.
func (u *upgrade) resettingPlanDeploys() {
	u.change("deploy --plan apps/reset.json", runlog.Counts{Updated: 1})
	u.change("destroy --app apps/reset", runlog.Counts{Deleted: 1})
}

func (u *upgrade) forecastsAreReadable() {
	u.wantRequest("an API's replaced deployment", func(r request.Request) bool { return len(r.Forecast.Redeployed) > 0 })
	u.wantRequest("a nested stack's unfinished resource", func(r request.Request) bool { return r.Forecast.NoRollback })
}

// ignoredTagIsNoDrift checks a resource with a foreign tag, which only the list in the sidecar excuses.
func (u *upgrade) ignoredTagIsNoDrift() {
	u.run("drift --app apps/scanned --fail", "1 tag ignored")
	u.change("destroy --app apps/scanned", runlog.Counts{Deleted: 1})
}

// securityGroupIsNamed finds the name of a security group in the report of a plan.
func (u *upgrade) securityGroupIsNamed() {
	var names []string
	u.cloud.With(func(c *fakeaws.Contents) {
		for key, object := range c.Buckets[fakeplane.UploadsBucket] {
			if !strings.Contains(key, "/reports/") {
				continue
			}
			report, err := admission.ReadReport(key, object.Body())
			u.check(err)
			for _, p := range report.Plans {
				names = slices.AppendSeq(names, maps.Values(p.SecurityGroups))
			}
		}
	})

	if !slices.Contains(names, "Group") {
		u.Errorf("the reports name the security groups %q, want Group", names)
	}
}

// overtakenRolloutIsListed finds the rollout that a newer one has overtaken by its stack, and reads its decision.
func (u *upgrade) overtakenRolloutIsListed() {
	var rollouts []struct {
		ID, Requester string
		Stacks        []string
	}
	u.check(json.Unmarshal([]byte(u.run("rollout list --json")), &rollouts))

	var oldest, requester string
	for _, r := range rollouts { // The newest comes first.
		if slices.Contains(r.Stacks, "overtaken") {
			oldest = r.ID
			requester = r.Requester
		}
	}
	if oldest == "" {
		u.Fatalf("none of the rollouts %+v has the stack", rollouts)
	}
	if u.plane != nil && !strings.Contains(requester, "developer") {
		u.Errorf("the rollout has the requester %q, want the user's name", requester)
	}

	if _, stdout, _ := u.try("runs show " + oldest); !strings.Contains(strings.ToLower(stdout), "superseded") {
		u.Errorf("the rollout is not shown as superseded:\n%s", stdout)
	}
}

// rejectionsAreRecordedOnce reads the audit trail. The release has recorded one rejection, and has only submitted the run of the other.
func (u *upgrade) rejectionsAreRecordedOnce() {
	records, err := audit.Search(u.Context(), u.plane.Engine.Objects, audit.Filter{Since: u.clock.Now().AddDate(0, 0, -1)}, u.clock.Now())
	u.check(err)

	var comments []string
	var policyVersion string
	for _, h := range records {
		switch h.Command {
		case audit.PolicyPut:
			policyVersion = h.Audit.PolicyVersion
		case audit.RolloutStep:
			review := h.Audit.Reviews[0]
			comments = append(comments, review.Comment)
			if review.PrincipalARN != fakeaws.UserARN {
				u.Errorf("the review has the ARN %q, want the user's", review.PrincipalARN)
			}
			if review.Rollout == "" {
				u.Error("the review names no rollout")
			}
		}
	}

	slices.Sort(comments)
	if want := []string{"unrecorded", "untested"}; !slices.Equal(comments, want) {
		u.Errorf("the recorded rejections are %q, want %q", comments, want)
	}
	if policyVersion == "" {
		u.Error("the record of `policy put` has no version of the policy")
	}
}
