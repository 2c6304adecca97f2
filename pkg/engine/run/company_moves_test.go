package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// movedApp has the stack web with the topic New, which was Old of the given stack.
func (c *company) movedApp(from string) *assembly.Assembly {
	files := filesOf(map[string]object{"web": resources(object{"New": showing("kept")})})
	files[moves.FileName] = encoded(object{"moves": []any{object{"from": from + ".Old", "to": "web.New"}}})
	return c.assemblyOf(files)
}

func (c *company) requestMoved(from string, sub run.Submission) string {
	c.Helper()
	asm := c.movedApp(from)
	return must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, sub))(c)
}

func (c *company) beforeMove(stack string) {
	c.succeeds(c.requestDeploy(admin, stack, resources(object{"Old": showing("kept")})))
}

func developersMay(rules ...string) string {
	policy := `{"version": 1, "rules": [{"principals": ["AIDAADMIN"], "stacks": ["*"]}`
	for _, rule := range rules {
		policy += `, {"principals": ["AROADEV:*"], ` + rule + `}`
	}
	return policy + `]}`
}

var (
	plainDeploy  = run.Submission{Command: runlog.CommandDeploy}
	planOfDeploy = run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}
)

func TestOnlyADueMoveNeedsThePermissionToRefactor(t *testing.T) {
	inCompany(t, 1000, developersMay(`"stacks": ["*"]`), func(c *company) {
		c.beforeMove("old")
		c.succeeds(c.requestMoved("old", planOfDeploy))
		c.fails(c.requestMoved("old", plainDeploy), "allows refactor")
		c.setPolicy(developersMay(`"stacks": ["web"], "commands": ["deploy", "refactor"]`))
		c.fails(c.requestMoved("old", planOfDeploy), "is for stack old")
		equal(c, "", c.stateOf("web"), "the state of web: %v")

		c.setPolicy(developersMay(`"stacks": ["web"], "commands": ["deploy", "refactor"]`, `"stacks": ["old"], "commands": ["refactor"]`))
		if h := c.succeeds(c.requestMoved("old", plainDeploy)); h.Counts.Created > 0 || !strings.Contains(c.stateOf("old"), `"resources": {}`) {
			c.Errorf("the deploy has done %+v, and left %s", h.Counts, c.stateOf("old"))
		}
		c.setPolicy(developersMay(`"stacks": ["web"]`))
		c.succeeds(c.requestMoved("old", plainDeploy))
	})
}

func TestAMoveWaitsForItsApprovalAndLeavesItsPlanFresh(t *testing.T) {
	const approved = `, "approval": {"by": ["AROAOPS:*"]}`
	const both = `"stacks": ["web"], "commands": ["deploy", "refactor"]`
	for name, test := range map[string]struct{ from, policy string }{
		"of the deploy":   {"web", developersMay(`"stacks": ["web"]`+approved, both)},
		"of the refactor": {"web", developersMay(`"stacks": ["web"]`, both+approved)},
		"of the source":   {"old", developersMay(both, `"stacks": ["old"], "commands": ["refactor"]`+approved)},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, test.policy, func(c *company) {
				c.beforeMove(test.from)
				before := c.stateOf(test.from)
				sub := plainDeploy
				sub.PlanRun = c.succeeds(c.requestMoved(test.from, planOfDeploy)).RunID
				id := c.waiting(c.requestMoved(test.from, sub)).RunID
				equal(c, before, c.stateOf(test.from), "the state before the approval: %v")
				asked := must(c.review(olivia, id, approval.Approve))(c)
				if change := asked.Plans[0].Changes[0]; change.MovedFrom != "web.Old" && change.MovedTo != "web.New" {
					c.Errorf("the approver sees %+v, want the move", asked.Plans)
				}
				if h := c.succeeds(id); h.Counts.Created+h.Counts.Deleted > 0 || len(h.Audit.Reviews) != 1 {
					c.Errorf("the deploy has done %+v with the reviews %v", h.Counts, h.Audit.Reviews)
				}
				c.succeeds(c.requestMoved(test.from, plainDeploy))
			})
		})
	}
}

func TestAMoveThatThePlanDidNotShowIsRefused(t *testing.T) {
	inCompany(t, 1000, developersMay(`"stacks": ["*"], "commands": ["deploy", "refactor"]`), func(c *company) {
		sub := plainDeploy
		sub.PlanRun = c.succeeds(c.requestMoved("old", planOfDeploy)).RunID
		c.beforeMove("old")
		c.fails(c.requestMoved("old", sub), "would move old.Old")
	})
}
