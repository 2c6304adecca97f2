//go:build unix && !localonly

package e2e

import (
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// These steps of the upgrade tests use the formats that release 0.9.0 added.

// storedResource returns the entry of a resource in a stack of the caller's account and region.
func (u *upgrade) storedResource(stack, logicalID string) (entry *state.Resource) {
	u.withStores(func(states *state.Store, _ runlog.Store) {
		stored, _, err := states.Load(u.Context(), stack, fakeaws.Region)
		u.check(err)
		entry = stored.Resources[logicalID]
	})
	return entry
}

func (u *upgrade) unfinishedUpdateIsTakenOver() {
	if unfinished.Of(u.storedResource("unfinished", "Stream")) == nil {
		u.Fatal("the stream is not marked as unfinished")
	}
	if unfinished.UpdatePolicy(u.storedResource("unfinished", "Group"))["AutoScalingRollingUpdate"] == nil {
		u.Error("the group has no update policy")
	}

	u.run("deploy --app apps/unfinished --yes")

	if mark := unfinished.Of(u.storedResource("unfinished", "Stream")); mark != nil {
		u.Errorf("after a deploy, the stream still has the mark %+v", mark)
	}
	u.change("destroy --app apps/unfinished", runlog.Counts{Deleted: 2})
}

// unsentUpdateIsSent deploys the stack whose process was killed while its update waited for an unfinished database.
func (u *upgrade) unsentUpdateIsSent() {
	u.run("deploy --app apps/unwritable --yes")

	if got := u.storedResource("unwritable", "Database").Properties["AllocatedStorage"]; got != "30" {
		u.Errorf("the database has the storage %v, want 30", got)
	}
	u.change("destroy --app apps/unwritable", runlog.Counts{Deleted: 1})
}

// waitingUpdateWasSent checks the run whose update waited for an unfinished stream. Since 0.11.0, its tag comes from a secret that has
// changed since the update read it.
func (u *upgrade) waitingUpdateWasSent() {
	u.cloud.With(func(c *fakeaws.Contents) {
		if got := c.Streams["unwritable"].Tags["commit"]; got != "second" {
			u.Errorf("the stream has the tag %q, want that of the second commit", got)
		}
	})
	u.change("destroy --app apps/unwritable", runlog.Counts{Deleted: 2})
}

// riskyPlanDeploys deploys a saved plan that has each detail of a risk. A detail that is misread would make the plan stale.
func (u *upgrade) riskyPlanDeploys() {
	u.change("deploy --plan apps/risky.json", runlog.Counts{Created: 1, Updated: 4, Replaced: 1, Unchanged: 1})
	u.change("destroy --app apps/risky", runlog.Counts{Deleted: 7})
}

// queuedForLock reports whether a run belongs to the deploy that was planned before it began to wait for a lock.
func (u *upgrade) queuedForLock(h runlog.Header) bool {
	req, err := u.plane.Engine.Request(u.Context(), h.Root)
	return err == nil && req.PlanRun != "" && req.Options.WaitForLock > 0 && req.Stacks[0].Name == "interrupted"
}
