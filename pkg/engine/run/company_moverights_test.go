package run_test

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestAMoveWithinAStackNeedsOnlyThePermissionToDeploy(t *testing.T) {
	inCompany(t, 1000, developersMay(`"stacks": ["web"]`), func(c *company) {
		c.beforeMove("web")
		if h := c.succeeds(c.requestMoved("web", plainDeploy)); h.Counts.Created+h.Counts.Deleted > 0 || !strings.Contains(c.stateOf("web"), `"New"`) {
			c.Errorf("the deploy has done %+v, and left %s", h.Counts, c.stateOf("web"))
		}
	})
}

func TestWithoutARuleForRefactorAMoveNeedsTheApprovalOfTheDeployWhateverItsLevel(t *testing.T) {
	const rule = `"stacks": ["web"], "approval": {"by": ["AROAOPS:*"], "when": ["stateful"]}`
	inCompany(t, 1000, developersMay(rule), func(c *company) {
		c.beforeMove("web")
		id := c.waiting(c.requestMoved("web", plainDeploy)).RunID
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
		c.succeeds(c.requestMoved("web", plainDeploy))
	})
	inCompany(t, 1000, developersMay(rule+`, "commands": ["deploy"]`, `"stacks": ["web"], "commands": ["refactor"]`), func(c *company) {
		c.beforeMove("web")
		c.succeeds(c.requestMoved("web", plainDeploy))
	})
}

// refusingDeletes stands in for CEL. A policy's expression is the logical ID whose delete it refuses.
func refusingDeletes(_ context.Context, policies []plan.Policy, view plan.StackView, _ map[string]map[string]any) (refused diag.Diagnostics) {
	for _, p := range policies {
		for _, c := range view.Changes {
			if c.Action == diff.ActionDelete && c.LogicalID == p.CEL {
				refused = append(refused, diag.Diagnostic{Severity: diag.Error, Summary: "the policy does not allow this", LogicalID: c.LogicalID})
			}
		}
	}
	return refused
}

func TestAMoveNeedsThePermissionToRefactorIfAPlanPolicyProtectsItsSource(t *testing.T) {
	protecting := func(id, rule string) string {
		return strings.Replace(developersMay(rule), `"rules"`, `"plans": [{"name": "keep", "cel": "`+id+`"}], "rules"`, 1)
	}
	for name, test := range map[string]struct {
		policy, refusal string
		own             []plan.Policy
	}{
		"it protects the source":          {policy: protecting("Old", `"stacks": ["web"]`), refusal: "keep would refuse the delete of web.Old"},
		"the caller may refactor":         {policy: protecting("Old", `"stacks": ["web"], "commands": ["deploy", "refactor"]`)},
		"it protects another resource":    {policy: protecting("Other", `"stacks": ["web"]`)},
		"it is a policy of the requester": {policy: developersMay(`"stacks": ["web"]`), own: []plan.Policy{{Name: "mine", CEL: "Old"}}},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, test.policy, func(c *company) {
				c.engine.Judge = refusingDeletes
				c.beforeMove("web")
				before := c.stateOf("web")
				sub := plainDeploy
				sub.Options.Policies = test.own
				if test.refusal == "" {
					c.succeeds(c.requestMoved("web", sub))
					return
				}
				c.fails(c.requestMoved("web", sub), test.refusal)
				equal(c, before, c.stateOf("web"), "the state after the refusal: %v")
			})
		})
	}
}

func TestWritingTheFileOfMovesNeedsOnlyThePermissionToPlan(t *testing.T) {
	refactor := func(c *company, write, dryRun bool) string {
		asm := c.synthesize(map[string]object{"web": resources(object{"New": showing("kept")})})
		sub := taskOf(tasks.Refactor, tasks.RefactorInput{Write: write, Named: []string{"old"}})
		sub.Options.Task.Templates = true
		sub.Options.Task.DryRun = dryRun
		return must(c.as(ann).Submit(c.Context(), asm, append(asm.Stacks, &assembly.Stack{ID: "old", Name: "old"}), sub))(c)
	}
	for _, command := range []string{"plan", "deploy", "refactor"} {
		t.Run(command, func(t *testing.T) {
			inCompany(t, 1000, developersMay(`"stacks": ["web", "old"], "commands": ["`+command+`"]`), func(c *company) {
				c.beforeMove("old")
				id := c.succeeds(refactor(c, true, true)).RunID
				if report := must(c.as(ann).Capabilities().TaskReport(c.Context(), id))(c); !strings.Contains(string(report.Body), "web.New") {
					c.Errorf("the report lacks the move: %s", report.Body)
				}
			})
		})
	}
	inCompany(t, 1000, developersMay(`"stacks": ["web", "old"], "commands": ["plan", "deploy"]`), func(c *company) {
		c.beforeMove("old")
		c.fails(refactor(c, true, false), "allows refactor")
		c.fails(refactor(c, false, true), "allows refactor")
		c.setPolicy(developersMay(`"stacks": ["web"], "commands": ["plan"]`))
		c.fails(refactor(c, true, true), "is for stack old")
	})
}
