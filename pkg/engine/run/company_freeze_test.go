package run_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	anyCommand   = `{"version": 1, "rules": [{"principals": ["*"], "inboxes": ["ci"], "stacks": ["*"], "commands": ["*"], "options": ["*"]}]}`
	freezeReason = "the winter sale"
)

// freeze replaces the freezes of the stored policy with one that lasts for an hour, unless it says otherwise.
func (c *company) freeze(f freeze.Freeze) {
	c.Helper()
	f.Reason = freezeReason
	if f.Until == "" {
		f.Until = inAnHour()
	}

	policy := must(admission.ReadPolicy(c.Context(), c.objects))(c)
	policy.Freezes = freeze.List{f}
	c.setPolicy(string(encoded(policy)))
}

func inAnHour() string { return time.Now().Add(time.Hour).Format(time.RFC3339) }

func freezeOf(stacks ...string) freeze.Freeze { return freeze.Freeze{Stacks: stacks} }

// isFrozen checks that a freeze refuses a run, and that the audit trail says so.
func (c *company) isFrozen(runID string) {
	c.Helper()
	c.fails(runID, freezeReason)

	records := must(audit.Search(c.Context(), c.objects, audit.Filter{RunID: runID}, time.Now()))(c)
	if len(records) != 1 || !records[0].Failure.HasCode(codes.Frozen) {
		c.Errorf("the audit trail has %s, want the refusal", encoded(records))
	}
}

func warnsOfFreeze(list diag.Diagnostics) bool {
	return slices.ContainsFunc(list, func(d diag.Diagnostic) bool { return d.Code == codes.Frozen && d.Severity == diag.Warning })
}

func (c *company) deployApp(who string, app map[string]object) string {
	c.Helper()
	asm := c.synthesize(app)
	return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, plainDeploy))(c)
}

var removeB = tasks.RemoveInput{Stack: "web", LogicalIDs: []string{"B"}}

func TestAFreezeRefusesEachRequestThatMayChangeItsStack(t *testing.T) {
	for name, submit := range map[string]func(c *company) string{
		"a deploy":                 func(c *company) string { return c.requestDeploy(ann, "web", two("two")) },
		"a deploy without changes": func(c *company) string { return c.requestDeploy(ann, "web", two("one")) },
		"a deploy with another stack": func(c *company) string {
			return c.deployApp(ann, map[string]object{"db": two("two"), "web": two("two")})
		},
		"a deploy that prunes it": func(c *company) string {
			return c.deployApp(ann, map[string]object{"db": two("two"), "web": resources(object{})})
		},
		"an upload to an inbox": func(c *company) string { return c.upload("two", c.StartExecution, "web") },
		"a destroy": func(c *company) string {
			return c.request(ann, "web", nil, run.Submission{Command: runlog.CommandDestroy})
		},
		"an edit of the state": func(c *company) string { return c.request(ann, "web", nil, taskOf(tasks.StateRemove, removeB)) },
		"a revert of drift":    func(c *company) string { return c.request(ann, "web", nil, taskOf(tasks.DriftRevert, object{})) },
		"a migration from it": func(c *company) string {
			return c.request(ann, "db", nil, taskOf(tasks.Migrate, tasks.HandoverInput{Name: "web"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, anyCommand, func(c *company) {
				c.succeeds(c.requestDeploy(ann, "web", two("one")))
				before := c.stateOf("web")

				c.freeze(freezeOf("web"))
				c.isFrozen(submit(c))
				equal(c, before, c.stateOf("web"), "the state of web: %v")
				equal(c, "", c.stateOf("db"), "the state of db: %v")
			})
		})
	}
}

func TestAFreezeLeavesOtherStacksRequestersAndTimesAlone(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		until := time.Now().Add(2 * time.Hour).Format(time.RFC3339)
		c.freeze(freeze.Freeze{From: inAnHour(), Until: until, Stacks: []string{"web"}, Except: []string{admin, "inbox/ci"}})
		c.succeeds(c.requestDeploy(ann, "web", two("before")))

		time.Sleep(time.Hour)
		c.fails(c.requestDeploy(ann, "web", two("during")), "stack web is frozen until "+until)
		c.succeeds(c.requestDeploy(ann, "db", two("during")))
		c.succeeds(c.requestDeploy(admin, "web", two("hotfix")))
		c.succeeds(c.upload("pipeline", c.StartExecution, "web"))

		time.Sleep(time.Hour)
		c.succeeds(c.requestDeploy(ann, "web", two("after")))
	})
}

func TestPlansAndReadsWorkDuringAFreeze(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		c.succeeds(c.requestDeploy(ann, "web", two("one")))
		c.freeze(freezeOf("web"))

		frozen := c.succeeds(c.request(ann, "web", two("two"), planOfDeploy))
		equal(c, true, warnsOfFreeze(frozen.Diagnostics), "the plan of the frozen stack warns: %v")
		other := c.succeeds(c.request(ann, "db", two("two"), planOfDeploy))
		equal(c, false, warnsOfFreeze(other.Diagnostics), "the plan of another stack warns: %v")

		dry := taskOf(tasks.StateRemove, removeB)
		dry.Options.Task.DryRun = true
		c.succeeds(c.request(ann, "web", nil, dry))
		c.succeeds(c.request(ann, "web", nil, taskOf(tasks.StatePull, object{"stack": "web"})))
	})
}

func TestAPlanWarnsOfAComingFreezeThatRefusesNothingYet(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		from := time.Now().Add(25 * time.Hour).Format(time.RFC3339)
		c.freeze(freeze.Freeze{From: from, Until: "2999-01-01T00:00:00Z"})
		early := c.succeeds(c.request(ann, "web", two("one"), planOfDeploy))
		equal(c, false, warnsOfFreeze(early.Diagnostics), "the plan warns more than a day ahead: %v")

		time.Sleep(2 * time.Hour)
		planned := c.succeeds(c.request(ann, "web", two("one"), planOfDeploy))
		warning := string(encoded(planned.Diagnostics))
		equal(c, true, strings.Contains(warning, "stack web will be frozen from "+from+" until 2999-"), "the plan names the freeze's times: %v")
		c.succeeds(c.requestDeploy(ann, "web", two("one")))
	})
}

func TestAWaitingRunCanBeApprovedOnlyAfterTheFreeze(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		id := c.waiting(c.requestDeploy(ann, "web", two("one"))).RunID
		c.freeze(freezeOf("web"))

		shown := must(c.review(olivia, id, ""))(c)
		equal(c, true, warnsOfFreeze(shown.Warnings), "the approver is warned: %v")
		c.refusesReview(olivia, id, approval.Approve, freezeReason)

		records := must(audit.Search(c.Context(), c.objects, audit.Filter{By: olivia}, time.Now()))(c)
		refusesIt := func(h runlog.Header) bool {
			return h.Failure.HasCode(codes.Frozen) && strings.Contains(h.Failure.Summary, id)
		}
		equal(c, true, slices.ContainsFunc(records, refusesIt), "the audit trail has the refused approval: %v")

		time.Sleep(2 * time.Hour)
		equal(c, runlog.StatusNew, c.header(id).Status, "the run is %v")
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}

func TestAWaitingRunEndsAsUsualDuringAFreeze(t *testing.T) {
	for reason, end := range map[string]func(c *company, id string){
		"rejected by": func(c *company, id string) { must(c.review(olivia, id, approval.Reject))(c) },
		"cancelled":   func(c *company, id string) { equal(c, nil, c.as(ann).Cancel(c.Context(), id, "ann"), "cancelling: %v") },
		"has expired": func(*company, string) {},
	} {
		t.Run(reason, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(`{"by": ["AROAOPS:*"], "expires": "30m"}`), func(c *company) {
				id := c.waiting(c.requestDeploy(ann, "web", two("one"))).RunID
				c.freeze(freezeOf("web"))
				end(c, id)
				c.fails(id, reason)
			})
		})
	}
}

func TestAnExceptionIsForTheRequesterAndNotForTheApprover(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		id := c.waiting(c.requestDeploy(ann, "web", two("one"))).RunID
		c.freeze(freeze.Freeze{Except: []string{olivia}})
		c.refusesReview(olivia, id, approval.Approve, freezeReason)

		c.freeze(freeze.Freeze{Except: []string{ann}})
		must(c.review(olivia, id, approval.Approve))(c)
		c.succeeds(id)
	})
}

func TestTheGateRefusesARunThatWasApprovedBeforeTheFreeze(t *testing.T) {
	for name, submit := range map[string]func(c *company) string{
		"a deploy":             func(c *company) string { return c.requestDeploy(ann, "web", two("two")) },
		"an edit of the state": func(c *company) string { return c.request(ann, "web", nil, taskOf(tasks.StateRemove, removeB)) },
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				c.succeeds(c.requestDeploy(admin, "web", two("one")))
				before := c.stateOf("web")
				id := c.waiting(submit(c)).RunID

				c.beforeInvocations(func(call string) error {
					asked, _ := approval.Read(c.Context(), c.objects, id) // The request exists, because the run waits.
					if len(asked.Reviews) > 0 && strings.Contains(call, id) {
						c.freeze(freezeOf("web"))
					}
					return nil
				})
				must(c.review(olivia, id, approval.Approve))(c)

				c.isFrozen(id)
				equal(c, before, c.stateOf("web"), "the state: %v")
			})
		})
	}
}

// mergeBehindASlowOne starts a deploy that takes ten minutes, and returns it and a second deploy that waits for its turn.
func (c *company) mergeBehindASlowOne() (first, second string) {
	c.Helper()
	c.cloud.script("create Slow", script{takes: 10 * time.Minute})
	sub := plainDeploy
	sub.Options.WaitForLock = run.MaxWaitForLock

	first = c.request(ann, "web", one("Slow", showing("one")), sub)
	c.until(first, func(h runlog.Header) bool { return h.Status == runlog.StatusOpen })
	second = c.request(ann, "web", one("Slow", showing("two")), sub)
	c.waitsFor(second, runlog.ForRun, first)
	return first, second
}

func TestARunningDeployFinishesAndTheNextIsRefused(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		first, second := c.mergeBehindASlowOne()
		c.freeze(freezeOf("web"))

		c.succeeds(first)
		c.isFrozen(second)
		c.hasVersion("web", "one")
	})
}

func TestTheGateRefusesARunIfTheFreezesCannotBeRead(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		_, second := c.mergeBehindASlowOne()
		damaged := []byte(`{"version": 1, "freezes": [{"reason": "r", "until": "Monday"}]}`)
		must(c.objects.Put(c.Context(), layout.PolicyKey, damaged, objectstore.Condition{}))(c)

		c.fails(second, "invalid_admission_policy")
	})
}

func TestADeploymentThatHasPassedTheGateDeploysItsLaterStacks(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		c.ssm["trusted"] = account
		c.beforeInvocations(func(call string) error {
			if strings.Contains(call, `"op":"Setting"`) {
				c.freeze(freezeOf("*"))
			}
			return nil
		})

		c.succeeds(c.deployTrusting(ann, "one", false))
		c.hasVersion("web", "one")
		c.isFrozen(c.deployTrusting(ann, "two", false))
	})
}

func TestAStackThatNeedsANewApprovalWaitsOnlyForItsOwnFreeze(t *testing.T) {
	inCompany(t, 1000, whenBroadening, func(c *company) {
		c.ssm["trusted"] = "111111111111"
		c.succeeds(c.deployTrusting(admin, "one", false))
		c.beforeInvocations(func(call string) error {
			if strings.Contains(call, `"op":"Setting"`) {
				c.ssm["trusted"] = "999999999999"
			}
			return nil
		})

		id := c.deployTrusting(ann, "two", false)
		time.Sleep(time.Hour)
		asking := timeline.WaitingRun(c.header(id), must(c.log.ListRuns(c.Context(), runlog.Filter{Root: id}))(c))

		c.freeze(freezeOf("web"))
		c.refusesReview(olivia, asking.RunID, approval.Approve, freezeReason)

		c.freeze(freezeOf("config"))
		must(c.review(olivia, asking.RunID, approval.Approve))(c)
		c.succeeds(id)
	})
}

func TestAFreezeOfTheSourceOfAMoveRefusesTheDeploy(t *testing.T) {
	policy := developersMay(`"stacks": ["*"], "commands": ["deploy", "refactor"]`)
	inCompany(t, 1000, policy, func(c *company) {
		c.beforeMove("old")
		before := c.stateOf("old")
		c.freeze(freezeOf("old"))

		planned := c.succeeds(c.requestMoved("old", planOfDeploy))
		equal(c, true, warnsOfFreeze(planned.Diagnostics), "the plan warns: %v")
		c.isFrozen(c.requestMoved("old", plainDeploy))
		equal(c, before, c.stateOf("old"), "the state of the source: %v")

		time.Sleep(time.Hour)
		c.succeeds(c.requestMoved("old", plainDeploy))
		c.freeze(freezeOf("old"))
		c.succeeds(c.requestMoved("old", plainDeploy)) // The move is no longer due.
	})
}

func TestAFreezeOfTheSourceOfAMoveRefusesTheApproval(t *testing.T) {
	policy := developersMay(`"stacks": ["web"], "commands": ["*"], "approval": {"by": ["AROAOPS:*"]}`, `"stacks": ["old"], "commands": ["refactor"]`)
	inCompany(t, 1000, policy, func(c *company) {
		c.beforeMove("old")
		id := c.waiting(c.requestMoved("old", plainDeploy)).RunID

		c.freeze(freezeOf("old"))
		c.refusesReview(olivia, id, approval.Approve, "stack old is frozen")
	})
}

func TestADeployThatHasBegunItsMovesFinishes(t *testing.T) {
	inCompany(t, 1000, anyCommand, func(c *company) {
		c.beforeMove("old")
		c.cloud.script("create Slow", script{takes: 10 * time.Minute})
		holder := c.requestDeploy(admin, "old", resources(object{"Old": showing("kept"), "Slow": showing("slow")}))
		c.until(holder, func(h runlog.Header) bool { return h.Status == runlog.StatusOpen })
		time.Sleep(time.Minute)

		sub := plainDeploy
		sub.Options.WaitForLock = run.MaxWaitForLock
		id := c.waiting(c.requestMoved("old", sub)).RunID
		c.freeze(freezeOf("*"))

		c.succeeds(id)
		equal(c, true, strings.Contains(c.stateOf("web"), `"New"`), "the resource has moved: %v")
	})
}
