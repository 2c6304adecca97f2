package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var inTurn = request.Options{WaitForLock: 1800}

// slowMerge returns a deploy of db and then web, which is still busy with db. It goes on within a minute.
func (c *company) slowMerge(options request.Options) string {
	c.Helper()
	c.delayWrite(layout.Plan, 2)
	options.Stacks = 1
	runID := c.merge(ann, "bad", options, "db", "web")
	return c.until(runID, func(h runlog.Header) bool { return h.Status == runlog.StatusOpen }).RunID
}

func TestAMergeWaitsForTheWholeDeployBeforeIt(t *testing.T) {
	for name, options := range map[string]request.Options{"that waits for locks": inTurn, "that does not": {}} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, everybody, func(c *company) {
				older := c.slowMerge(options)
				revert := c.merge(ann, "good", inTurn, "web")
				c.waitsFor(revert, runlog.ForRun, older)
				equal(c, 1, len(c.queueEntries()), "the queue has %d runs")

				c.succeeds(older)
				c.succeeds(revert)
				c.hasVersion("web", "good")
			})
		})
	}
}

func TestAMergeDoesNotWaitForUnrelatedDeploys(t *testing.T) {
	for name, later := range map[string]func(c *company) string{
		"another session": func(c *company) string { return c.merge(bob, "new", inTurn, "web") },
		"another stack":   func(c *company) string { return c.merge(ann, "new", inTurn, "api") },
		"another group": func(c *company) string {
			return c.merge(ann, "new", request.Options{WaitForLock: 1800, Group: stackgroup.Spec{Name: "shop"}}, "web")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				c.waiting(c.merge(ann, "old", inTurn, "web", "db"))

				equal(c, runlog.ForApproval, c.waiting(later(c)).Waiting.For, "the later deploy waits for: %s")
			})
		})
	}
}

func TestAMergeFailsAtTheLimitOfItsWait(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		older := c.waiting(c.merge(ann, "old", inTurn, "web", "db")).RunID

		h := c.fails(c.merge(ann, "new", inTurn, "web"), "run "+older+" of the same caller")
		equal(c, 30*time.Minute, h.FinishedAt.Sub(h.CreatedAt).Round(10*time.Second), "it has waited for %s")
		c.deploysOnApproval(older, "old")
	})
}

func TestAMergeWithAnErrorSupersedesNothing(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		older := c.waiting(c.merge(ann, "old", inTurn, "web")).RunID

		c.fails(c.request(ann, "web", one("A", showing(ref("Missing"))), run.Submission{Command: runlog.CommandDeploy, Options: inTurn}), "Missing")
		c.deploysOnApproval(older, "old")
	})
}

func TestAMergeIsWokenByTheRequestForApprovalBeforeIt(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		c.delayWrite(layout.Approval, 1)
		older := c.merge(ann, "old", inTurn, "web")
		requested := time.Now().Add(time.Minute)
		time.Sleep(58 * time.Second)

		newer := c.merge(ann, "new", inTurn, "web")
		c.promptly("superseding", requested, c.superseded(older, newer).FinishedAt)
	})
}

func TestAMergeIsPlannedAgainIfTheDeployBeforeItIsApprovedMeanwhile(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		older := c.waiting(c.merge(ann, "old", inTurn, "web")).RunID
		c.delayWrite(layout.Approval, 1) // This write would supersede the older deploy.
		newer := c.merge(ann, "new", inTurn, "web")
		time.Sleep(5 * time.Second)

		c.deploysOnApproval(older, "old")
		c.deploysOnApproval(c.waiting(newer).RunID, "new")
	})
}
