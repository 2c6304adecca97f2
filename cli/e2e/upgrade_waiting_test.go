//go:build unix && !localonly

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.8.0 added.

// The waiting deploy's execution is not resumed, so the new deploy can find it only in the release's list of the latest deploys.
func TestUpgradeOfADeployThatIsSuperseded(t *testing.T) {
	afterUpgrade(t, releases.ControlPlane, func(u *upgrade) {
		if !u.since("0.8.0") {
			return
		}
		open, err := u.plane.Engine.Log.ListRuns(u.Context(), runlog.Filter{Open: true})
		u.check(err)
		i := slices.IndexFunc(open, func(h runlog.Header) bool {
			asked, err := approval.Read(u.Context(), u.plane.Engine.Objects, h.RunID)
			return err == nil && asked.Pending(time.Now()) && h.Command == runlog.CommandDeploy
		})
		if i < 0 {
			u.Fatal("no deploy waits for approval")
		}
		waiting := open[i].RunID
		u.wantRun("the waiting deploy as its successor", func(h runlog.Header, _ []runlog.Op) bool {
			asked, err := approval.Read(u.Context(), u.plane.Engine.Objects, h.RunID)
			return err == nil && asked.Successor == waiting
		})

		u.run("deploy reviewed --yes --detach")
		time.Sleep(time.Minute) // The test runs in virtual time, so this returns at once.

		asked, err := approval.Read(u.Context(), u.plane.Engine.Objects, waiting)
		u.check(err)
		if asked.Successor == "" {
			u.Error("a newer deploy has not superseded the one that the release has left waiting")
		}
	})
}

// absentPropertyReturns expects a rollback to use the earlier template for a property that the read before the update lacked, and to say so.
func (u *upgrade) absentPropertyReturns() {
	u.change("rollback absent", runlog.Counts{Updated: 1})
	u.wantRun("a remark on the absent property", func(_ runlog.Header, ops []runlog.Op) bool {
		return slices.ContainsFunc(ops, func(op runlog.Op) bool { return strings.Contains(op.Reason, "AWS did not return Description") })
	})
	u.wantResource(releasedHome + "AWS::Location::Tracker declared but absent")
	u.change("destroy --app apps/absent", runlog.Counts{Deleted: 1})
}

// earlierAttributeIsKept reads a secret attribute that the handler's response to the rollback lacked.
func (u *upgrade) earlierAttributeIsKept() {
	u.change("deploy --app apps/reverting", runlog.Counts{Created: 1, Unchanged: 1})
	u.wantResource(releasedHome + "reverting " + fakeaws.SecretToken)
	u.change("destroy --app apps/reverting", runlog.Counts{Deleted: 2})
}

func (u *upgrade) plannedPathIsRecorded() {
	stack, _, err := u.plane.Engine.States.Load(u.Context(), "pathless", fakeaws.Region)
	u.check(err)
	if got, want := stack.Resources["App"].ConstructPath(), "pathless/Shop/Resource"; got != want {
		u.Errorf("the unchanged resource has the construct path %q, want %q", got, want)
	}
	u.change("destroy --app apps/pathless", runlog.Counts{Deleted: 2})
}
