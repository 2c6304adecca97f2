package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ownPlan submits a deploy that shows its own plan, and waits for that.
func (c *company) ownPlan(templates map[string]object, o request.Options) (runlog.Header, []plan.StackView) {
	c.Helper()
	asm, plane := c.synthesize(templates), c.as(ann)
	id := must(plane.Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, ShowPlan: true, Options: o}))(c)
	h, views, err := plane.Capabilities().OwnPlan(c.Context(), id)
	equal(c, nil, err, "waiting for the plan: %v")
	return h, views
}

func TestADeployShowsItsOwnPlanAlsoWhileItWaitsForAnApproval(t *testing.T) {
	for _, policy := range []string{everybody, guardedBy(byOps)} {
		inCompany(t, 1000, policy, func(c *company) {
			h, views := c.ownPlan(map[string]object{"web": one("A", showing("x"))}, request.Options{})
			if len(views) != 1 || len(views[0].Changes) != 1 || views[0].Changes[0].LogicalID != "A" {
				c.Errorf("the plan is %+v", views)
			}
			equal(c, policy != everybody, h.Waiting != nil, "it waits: %v")
			if h.Waiting != nil {
				must(c.review(olivia, h.RunID, approval.Approve))(c)
			}
			c.succeeds(h.RunID)
		})
	}
}

func TestADeployThatIsRefusedShowsNoPlan(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		h, views := c.ownPlan(map[string]object{"web": one("A", showing(ref("Nothing")))}, request.Options{})
		if views != nil || h.Result != runlog.ResultFailed || !h.Diagnostics.HasErrors() {
			c.Errorf("the run is %s with %v, and its plan is %+v", h.Result, h.Diagnostics, views)
		}
	})
}

func TestADeployIsBoundToItsOwnPlanUnlessItMayWaitForALock(t *testing.T) {
	for waitForLock, result := range map[int]runlog.Result{0: runlog.ResultFailed, 60: runlog.ResultSucceeded} {
		inCompany(t, 1000, everybody, func(c *company) {
			version := func(v string) map[string]object {
				return map[string]object{"App": one("A", showing(v)), "other": one("B", showing(v))}
			}
			first, _ := c.ownPlan(version("1"), request.Options{})
			c.succeeds(first.RunID)
			c.beforeInvocations(func(call string) error {
				if strings.Contains(call, `"action":"open"`) && strings.Contains(call, `"execution":"App-`) {
					c.edit(func(rec *state.Record) { rec.Resources["A"].Properties = object{"DisplayName": "theirs"} })
				}
				return nil
			})
			h, _ := c.ownPlan(version("2"), request.Options{WaitForLock: waitForLock})
			equal(c, result, c.outcome(h.RunID).Result, "the result is %s")
		})
	}
}
