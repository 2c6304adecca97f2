//go:build unix && !localonly

package e2e

import (
	"encoding/json"
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests finish a rollout that an earlier release has begun.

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

// rolloutsAreInTheAuditTrail finds the rollouts that the control plane has refused, and follows an upload to the rollout that it has started.
func (u *upgrade) rolloutsAreInTheAuditTrail() {
	records, err := audit.Search(u.Context(), u.plane.Engine.Objects, audit.Filter{Since: u.clock.Now().AddDate(0, 0, -1)}, u.clock.Now())
	u.check(err)

	for _, refused := range []runlog.Command{audit.Rollout, audit.RolloutRetry, audit.RolloutRevert} {
		if !slices.ContainsFunc(records, func(h runlog.Header) bool { return h.Command == refused && h.Failure != nil }) {
			u.Errorf("the audit trail has no refused %s", refused)
		}
	}

	upload := slices.IndexFunc(records, func(h runlog.Header) bool { return h.Audit.Flow != "" })
	if upload < 0 {
		u.Fatal("the audit trail has no upload with a flow")
	}
	u.run("runs show "+records[upload].Audit.StartedRollout, "flow")
}
