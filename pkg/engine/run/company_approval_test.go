package run_test

import (
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// guardedBy is a policy under which developers and the inbox ci need an approval, and AIDAADMIN does not.
func guardedBy(approval string) string {
	const commands = `"stacks": ["*"], "commands": ["deploy", "destroy", "state-rm", "state-pull"]`
	return `{"version": 1, "rules": [{"principals": ["AIDAADMIN"], ` + commands + `},
		{"principals": ["AROADEV:*"], "inboxes": ["ci"], ` + commands + `, "approval": ` + approval + `}]}`
}

const (
	admin = "AIDAADMIN"
	byOps = `{"by": ["AROAOPS:*", "AROADEV:*"]}`
)

func two(name string) object { return resources(object{"A": showing(name), "B": topic(object{})}) }

func (c *company) refusesReview(who, runID, verdict, reason string) {
	c.Helper()
	if asked, err := c.review(who, runID, verdict); err == nil || !strings.Contains(err.Error(), reason) || len(asked.Plans) > 0 {
		c.Errorf("%s's review has returned %v and %d plans, and should have been refused with %q", who, err, len(asked.Plans), reason)
	}
}

func TestARunWaitsForApprovalWithoutALockAndThenDeploysThePlan(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		id := c.request(ann, "web", two("one"), run.Submission{Command: runlog.CommandDeploy, Caller: "ann@laptop", Commit: "0123abc", Options: request.Options{Tags: map[string]string{"k": "a value"}}})
		c.waiting(id)
		time.Sleep(20 * time.Hour)
		equal(c, 0, len(must(c.objects.List(c.Context(), "cdkd/web/", objectstore.Bounds{}))(c)), "state files and locks while the run waits: %v")
		equal(c, 0, len(must(c.engine.Dead(c.Context()))(c)), "runs taken for dead: %v")

		for _, verdict := range []string{"", approval.Approve, approval.Reject} {
			c.refusesReview(ann, id, verdict, "you requested it")
			c.refusesReview(bob, id, verdict, "another session of your role")
			c.refusesReview(admin, id, verdict, "does not name")
		}
		shown := must(c.review(olivia, id, ""))(c)
		equal(c, 2, len(shown.Plans[0].Changes), "changes shown: %v")
		c.waiting(id)

		approved := time.Now()
		must(c.review(olivia, id, approval.Approve))(c)
		must(c.review(olivia, id, approval.Approve))(c) // a repeated request
		h := c.succeeds(id)
		if h.Counts.Created != 2 || h.StartedAt.Sub(approved) > 2*time.Second {
			c.Errorf("the run began %s after its approval, and did %+v", h.StartedAt.Sub(approved), h.Counts)
		}
		c.refusesReview("AROAOPS:oscar", id, approval.Reject, "not waiting")

		found := must(c.as(mallory).Capabilities().Queries.Audit(c.Context(), audit.Filter{RunID: id, By: "ANN", ApprovedBy: "olivia", Commit: "0123", Option: "tags"}))(c)
		if len(found) != 1 || len(found[0].Audit.Reviews) != 1 || found[0].Audit.Principal != ann || len(found[0].Audit.Assembly) != 64 || strings.Contains(string(encoded(found)), "a value") {
			c.Errorf("the audit trail has %s", encoded(found))
		}
	})
}

func TestARunThatIsNotApprovedChangesNothing(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(c *company, id string)
		reason    string
	}{
		"rejected":  {func(c *company, id string) { must(c.review(olivia, id, approval.Reject))(c) }, "rejected by " + olivia},
		"cancelled": {func(c *company, id string) { equal(c, nil, c.as(ann).Cancel(c.Context(), id, "ann"), "cancelling: %v") }, "cancelled"},
		"expired": {func(c *company, id string) {
			time.Sleep(168 * time.Hour)
			c.refusesReview(olivia, id, approval.Approve, "not waiting")
		}, "has expired"},
		"its approver was removed": {func(c *company, id string) {
			c.setPolicy(guardedBy(`{"by": ["AIDAOTHER"]}`))
			c.refusesReview(olivia, id, approval.Approve, "does not name")
		}, "has expired"},
		"the state has changed": {func(c *company, id string) {
			c.succeeds(c.requestDeploy(admin, "web", two("other")))
			c.refusesReview(olivia, id, approval.Approve, "its plan is stale")
		}, "has expired"},
		"a value that it reads has changed": {func(c *company, id string) {
			c.ssm["name"] = "new-after-the-review"
			must(c.review(olivia, id, approval.Approve))(c)
		}, "has another value"},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "expires": "168h"}`), func(c *company) {
				c.succeeds(c.requestDeploy(admin, "web", two("old")))
				c.ssm["name"] = "new"
				template := resources(object{"A": showing(ref("Name")), "New": topic(object{})})
				template["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
				id := c.requestDeploy(ann, "web", template)
				c.waiting(id)
				test.meanwhile(c, id)
				c.fails(id, test.reason)
				if strings.Contains(c.stateOf("web"), `"New"`) {
					c.Error("the run has changed the stack")
				}
			})
		})
	}
}

func TestAnApprovalCanBeLimitedToDestructiveOrBroadeningPlans(t *testing.T) {
	role := object{"Type": "AWS::IAM::Role", "Properties": object{"AssumeRolePolicyDocument": object{"Statement": []any{
		object{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": object{"AWS": "*"}},
	}}}}
	plans := map[string]object{
		"harmless": two("new"), "destructive": resources(object{"A": showing("old")}),
		"broadening": resources(object{"A": showing("old"), "B": topic(object{}), "Role": role}),
	}
	for _, when := range []string{"destructive", "broadening"} {
		for kind, template := range plans {
			t.Run(when+" rule, "+kind+" plan", func(t *testing.T) {
				inCompany(t, 1000, guardedBy(`{"by": ["AROADEV:*"], "trustSessionNames": true, "when": ["`+when+`"]}`), func(c *company) {
					c.succeeds(c.requestDeploy(admin, "web", two("old")))
					id := c.requestDeploy(ann, "web", template)
					if kind == when {
						c.waiting(id)
						c.refusesReview("AROADEV:ANN", id, approval.Approve, "you requested it")
						must(c.review(bob, id, approval.Approve))(c)
					}
					c.succeeds(id)
				})
			})
		}
	}
}

func TestAPlanThatNeededNoApprovalCannotBecomeDestructiveWhileItWaitsForTheLock(t *testing.T) {
	inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "when": ["destructive"]}`), func(c *company) {
		c.succeeds(c.requestDeploy(admin, "web", two("old")))
		c.cloud.script("create Slow", script{takes: 2 * time.Minute})
		adding := c.requestDeploy(admin, "web", resources(object{"A": showing("old"), "B": topic(object{}), "Slow": topic(object{})}))
		time.Sleep(20 * time.Second)
		id := c.request(ann, "web", two("new"), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{WaitForLock: 600}})
		c.succeeds(adding)
		if c.outcome(id).Result != runlog.ResultFailed || !strings.Contains(c.stateOf("web"), `"Slow"`) {
			c.Error("a resource was deleted without an approval")
		}
	})
}

func TestEachApproverReviewsAndSeesOnlyItsOwnStacks(t *testing.T) {
	const policy = `{"version": 1, "rules": [{"inboxes": ["ci"], "stacks": ["web"], "approval": {"by": ["AROAOPS:*"]}},
		{"inboxes": ["ci"], "stacks": ["db"], "approval": {"by": ["AIDADBA"]}}]}`
	inCompany(t, 1000, policy, func(c *company) {
		id := c.drop("inbox/ci/app.zip", map[string]object{"web": two("web"), "db": two("db")}, c.StartExecution)
		c.waiting(id)
		if asked := must(c.review(olivia, id, approval.Approve))(c); len(asked.Plans) != 1 || asked.Plans[0].Stack != "web" {
			c.Errorf("the approver of web was shown %s", encoded(asked.Plans))
		}
		time.Sleep(time.Minute)
		equal(c, "", c.stateOf("web"), "state before the second approval: %v")
		c.refusesReview("AROAOPS:oscar", id, approval.Approve, "have been approved")
		must(c.review("AIDADBA", id, approval.Approve))(c)
		if a := c.succeeds(id).Audit; len(a.Reviews) != 2 || a.Principal != "inbox/ci" || a.Uploader.RequestID == "" {
			c.Errorf("the audit record is %s", encoded(a))
		}
	})
}

func TestAStateCommandNeedsApprovalUnlessItOnlyReads(t *testing.T) {
	remove := taskOf(tasks.StateRemove, tasks.RemoveInput{Stack: "web", LogicalIDs: []string{"B"}})
	inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "when": ["broadening"]}`), func(c *company) {
		c.succeeds(c.requestDeploy(admin, "web", two("old")))
		c.succeeds(c.request(ann, "web", nil, taskOf(tasks.StatePull, tasks.PullInput{Stack: "web"})))
		dry := taskOf(tasks.StateRemove, tasks.RemoveInput{Stack: "web"})
		dry.Options.Task.DryRun = true
		c.succeeds(c.request(ann, "web", nil, dry))

		outdated := c.request(ann, "web", nil, remove)
		c.waiting(outdated)
		c.succeeds(c.requestDeploy(admin, "web", two("new")))
		c.refusesReview(olivia, outdated, approval.Approve, "its plan is stale")
		must(c.review(olivia, outdated, approval.Reject))(c)
		c.fails(outdated, "rejected")

		id := c.request(ann, "web", nil, remove)
		c.waiting(id)
		if shown := must(c.review(olivia, id, ""))(c).Task.Body; !strings.Contains(string(shown), `"forget"`) || !strings.Contains(c.stateOf("web"), `"B": {`) {
			c.Errorf("the approver was shown %s, and the state is %s", shown, c.stateOf("web"))
		}
		must(c.review(olivia, id, approval.Approve))(c)
		if h := c.succeeds(id); len(h.Audit.Reviews) != 1 || strings.Contains(c.stateOf("web"), `"B": {`) {
			c.Errorf("the run has the reviews %v, and the state is %s", h.Audit.Reviews, c.stateOf("web"))
		}
	})
}

func TestAnApprovedStackIsHeldToTheValuesThatItsPlanHasRead(t *testing.T) {
	for value, result := range map[string]runlog.Result{"approved": runlog.ResultSucceeded, "changed": runlog.ResultFailed} {
		inCompany(t, 1000, guardedBy(byOps), func(c *company) {
			c.ssm["name"] = "approved"
			template := resources(object{"A": showing(ref("Name"))})
			template["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
			c.beforeInvocations(func(call string) error {
				if strings.Contains(call, `"action":"open"`) && strings.Contains(call, `"execution":"web-`) {
					c.ssm["name"] = value
				}
				return nil
			})
			// With a second stack, each has an execution of its own, and is planned again in it.
			asm := c.synthesize(map[string]object{"web": template, "web2": one("B", showing("x"))})
			id := must(c.as(ann).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
			c.waiting(id)
			must(c.review(olivia, id, approval.Approve))(c)
			equal(c, result, c.outcome(id).Result, "the result with the value "+value+": %v")
		})
	}
}

// Each write of an approved deploy fails once, before or after it has happened. The state machine repeats the step.
func TestAnApprovedRunSurvivesAFailureOfEachWrite(t *testing.T) {
	for n, reached := 0, true; reached; n++ {
		if !sample.Has(t, n, math.MaxInt) {
			continue
		}
		inCompany(t, 1000, guardedBy(byOps), func(c *company) {
			var writes atomic.Int64
			c.aroundWrites(func(_ string, do func() error) error {
				if writes.Add(1) != int64(n/2+1) {
					return do()
				}
				if n%2 == 1 {
					_ = do() // its response is lost
				}
				return errors.New("connection reset")
			})
			id := c.requestDeploy(ann, "web", resources(object{"A": topic(object{})}))
			c.waiting(id)
			must(c.review(olivia, id, approval.Approve))(c)
			c.succeeds(id)
			found := must(audit.Search(c.Context(), c.objects, audit.Filter{RunID: id}, time.Now()))(c)
			if len(found) != 1 || len(found[0].Audit.Reviews) != 1 || found[0].Counts.Created != 1 {
				c.Errorf("with failure %d the audit trail has %s", n, encoded(found))
			}
			reached = writes.Load() > int64(n/2+1)
		})
	}
}

func TestAnOptionAddsTheApprovalOfTheRuleThatAllowsIt(t *testing.T) {
	const policy = `{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "approval": {"by": ["AROAOPS:*"]}},
		{"principals": ["*"], "stacks": ["*"], "options": ["*"], "approval": {"by": ["AIDAADMIN"]}}]}`
	inCompany(t, 1000, policy, func(c *company) {
		id := c.request(ann, "web", two("one"), run.Submission{Command: runlog.CommandDeploy, Options: request.Options{Replace: true}})
		c.waiting(id)
		must(c.review(admin, id, approval.Approve))(c)
		time.Sleep(time.Hour)
		c.waiting(id)
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}
