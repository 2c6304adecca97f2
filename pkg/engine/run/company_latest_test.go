package run_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// merge submits a deploy of an app whose stacks all show a version.
func (c *company) merge(who, version string, options request.Options, stacks ...string) string {
	c.Helper()
	app := map[string]object{}
	for _, name := range stacks {
		app[name] = two(version)
	}
	asm := c.synthesize(app)
	return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Options: options, ShowPlan: true}))(c)
}

// waitingMerge returns a deploy of Ann's once it waits for its approval.
func (c *company) waitingMerge(version string, stacks ...string) string {
	c.Helper()
	return c.waiting(c.merge(ann, version, request.Options{}, stacks...)).RunID
}

func (c *company) superseded(runID, successor string) runlog.Header {
	c.Helper()
	h := c.outcome(runID)
	c.partial(h, says("the deploy was skipped", successor))
	c.refusesReview(olivia, runID, approval.Approve, "superseded by run "+successor)
	return h
}

func (c *company) deploysOnApproval(runID, version string) {
	c.Helper()
	must(c.review(olivia, runID, approval.Approve))(c)
	c.succeeds(runID)
	c.hasVersion("web", version)
}

// aroundWrites passes the engine's writes to its bucket and its run log through a function.
func (c *company) aroundWrites(around func(of string, write func() error) error) {
	pass := func(call intercept.Call, do func() error) error {
		if !call.Writes {
			return do()
		}
		return around(call.Of, do)
	}
	objects, log := c.engine.Objects, c.engine.Log
	c.engine.Objects = intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
		return pass(call, func() error { return do(objects) })
	})
	c.engine.Log = intercept.RunLog(func(call intercept.Call, do func(runlog.Store) error) error {
		return pass(call, func() error { return do(log) })
	})
}

// delayWrite delays the nth write of a kind of file by a minute of virtual time.
func (c *company) delayWrite(file *layout.Entry, n int64) {
	var writes atomic.Int64
	c.aroundWrites(func(key string, write func() error) error {
		if file.Matches(key) && writes.Add(1) == n {
			time.Sleep(time.Minute)
		}
		return write()
	})
}

func TestTheLatestOfThreeWaitingDeploysNeedsTheOnlyApproval(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		first := c.waitingMerge("first", "web")
		time.Sleep(16 * time.Hour)
		merged := time.Now()
		second := c.waitingMerge("second", "web")
		third := c.waitingMerge("third", "web", "db")
		c.promptly("superseding", merged, c.superseded(first, second).FinishedAt)
		c.superseded(second, third)
		c.deploysOnApproval(third, "third")
	})
}

func TestTheLatestDeployWinsWithoutNeedingAnApproval(t *testing.T) {
	for name, policy := range map[string]string{"it has no changes": guardedBy(byOps), "its rule demands none": everybody} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				c.deploysOnApproval(c.waitingMerge("good", "web"), "good")
				bad := c.waitingMerge("bad", "web")
				c.setPolicy(policy)
				revert := c.succeeds(c.merge(ann, "good", request.Options{}, "web")).RunID
				c.partial(c.outcome(bad), says("was skipped", revert))
				c.hasVersion("web", "good")
			})
		})
	}
}

func TestTheLatestRequestLeavesUnrelatedDeploysWaiting(t *testing.T) {
	const policy = `{"version": 1, "rules": [{"principals": ["AROADEV:*"], "inboxes": ["ci"], "stacks": ["*"], "commands": ["deploy", "destroy", "plan"],
		"options": ["*"], "approval": {"by": ["AROAOPS:*"]}}]}`
	for name, later := range map[string]func(c *company){
		"another session": func(c *company) { c.waiting(c.merge(bob, "new", request.Options{}, "web")) },
		"another group": func(c *company) {
			c.waiting(c.merge(ann, "new", request.Options{Group: stackgroup.Spec{Name: "shop"}}, "web"))
		},
		"another stack": func(c *company) { c.waitingMerge("new", "db") },
		"only assets":   func(c *company) { c.waiting(c.merge(ann, "new", request.Options{AssetsOnly: true}, "web")) },
		"an upload":     func(c *company) { c.waiting(c.upload("new", c.StartExecution, "web")) },
		"a destroy": func(c *company) {
			c.waiting(c.request(ann, "web", nil, run.Submission{Command: runlog.CommandDestroy}))
		},
		"a plan": func(c *company) {
			c.succeeds(c.request(ann, "web", two("new"), run.Submission{Command: runlog.CommandPlan, Of: runlog.CommandDeploy}))
		},
		"a plan with an error": func(c *company) { c.fails(c.requestDeploy(ann, "web", one("A", showing(ref("Missing")))), "Missing") },
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, policy, func(c *company) {
				older := c.waitingMerge("old", "web")
				later(c)
				c.deploysOnApproval(older, "old")
			})
		})
	}
}

func TestTheLatestDeployLeavesOneThatHasItsFirstApproval(t *testing.T) {
	const policy = `{"version": 1, "rules": [{"principals": ["AROADEV:*"], "stacks": ["web"], "approval": {"by": ["AROAOPS:*"]}},
		{"principals": ["AROADEV:*"], "stacks": ["db"], "approval": {"by": ["AIDADBA"]}}]}`
	inCompany(t, 1000, policy, func(c *company) {
		older := c.waitingMerge("old", "web", "db")
		must(c.review("AIDADBA", older, approval.Approve))(c)
		c.waitingMerge("new", "web", "db")
		c.deploysOnApproval(older, "old")
	})
}

func TestTheLatestDeployWinsOverOneThatBeginsToWaitAfterIt(t *testing.T) {
	for name, delay := range map[string]func(c *company){
		"it is planned late":    func(c *company) { c.delayWrite(layout.View, 1) },
		"both write their list": func(c *company) { c.delayWrite(layout.LatestDeploys, 1) },
		"it is admitted late": func(c *company) {
			var calls atomic.Int64
			c.beforeInvocations(func(string) error {
				if calls.Add(1) == 1 {
					time.Sleep(20 * time.Second)
				}
				return nil
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				delay(c)
				older := make(chan string, 1)
				go func() { older <- c.requestDeploy(ann, "web", two("old")) }()
				time.Sleep(5 * time.Second)
				newer := c.waitingMerge("new", "web")
				c.superseded(<-older, newer)
				c.deploysOnApproval(newer, "new")
			})
		})
	}
}

// Both have read the older deploy's request for approval before either writes it.
func TestAnApprovalAndTheLatestDeployCannotBothWin(t *testing.T) {
	t.Run("the successor writes first", func(t *testing.T) {
		inCompany(t, 1000, guardedBy(byOps), func(c *company) {
			c.delayWrite(layout.Approval, 2)
			older := c.waitingMerge("old", "web")
			newer := make(chan string, 1)
			time.AfterFunc(5*time.Second, func() { newer <- c.requestDeploy(ann, "web", two("new")) })
			c.refusesReview(olivia, older, approval.Approve, "superseded")
			equal(c, 0, len(c.superseded(older, <-newer).Audit.Reviews), "reviews of the superseded run: %v")
			equal(c, "", c.stateOf("web"), "the state: %v")
		})
	})
	t.Run("the approval writes first", func(t *testing.T) {
		inCompany(t, 1000, guardedBy(byOps), func(c *company) {
			c.delayWrite(layout.Approval, 3)
			older := c.waitingMerge("old", "web")
			newer := c.requestDeploy(ann, "web", two("new"))
			time.Sleep(5 * time.Second)
			c.deploysOnApproval(older, "old")
			c.waiting(newer)
			equal(c, "", must(approval.Read(c.Context(), c.objects, older))(c).Successor, "the successor of the approved run: %v")
			equal(c, "the state of stack web has changed since this plan", c.staleWarnings(newer, ""), "the warnings: %v")
		})
	})
}

// Each write of both runs fails once, before or after it has happened. The state machine repeats the step.
func TestTheLatestDeployWinsAfterAFailureOfEachWrite(t *testing.T) {
	sample.Slow(t)
	for _, version := range []string{"new", "deployed"} {
		for n, reached := 0, true; reached; n++ {
			if !sample.Has(t, n, math.MaxInt) {
				continue
			}
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				var writes atomic.Int64
				var armed atomic.Bool
				c.aroundWrites(func(_ string, write func() error) error {
					if !armed.Load() || writes.Add(1) != int64(n/2+1) {
						return write()
					}
					if n%2 == 1 {
						_ = write() // its response is lost
					}
					return errors.New("connection reset")
				})
				c.succeeds(c.requestDeploy(admin, "web", two("deployed")))
				armed.Store(true)
				older := c.waitingMerge("old", "web")
				newer := c.merge(ann, version, request.Options{}, "web")
				c.outcome(older)
				time.Sleep(5 * time.Second)
				armed.Store(false)
				reached = writes.Load() > int64(n/2+1)
				c.superseded(older, newer)
				if version == "new" {
					c.deploysOnApproval(c.waiting(newer).RunID, version)
				}
				c.succeeds(newer)
			})
		}
	}
}

// Release 0.7.0 stored the same request for approval, but no list of the latest deploys.
func TestTheLatestDeployWinsOverOneThatAnEarlierReleaseLeftWaiting(t *testing.T) {
	for _, reviewed := range []bool{false, true} {
		t.Run(fmt.Sprint("reviewed before its next check: ", reviewed), func(t *testing.T) {
			inCompany(t, 1000, guardedBy(byOps), func(c *company) {
				older := c.waitingMerge("old", "web")
				time.Sleep(16 * time.Hour)
				lists := must(c.objects.List(c.Context(), layout.LatestDeploys.Prefix(), objectstore.Bounds{}))(c)
				equal(c, nil, c.objects.Delete(c.Context(), lists[0].Key, objectstore.Condition{}), "deleting the list: %v")
				newer := c.waitingMerge("new", "web")
				c.waiting(older)
				if reviewed {
					began := time.Now()
					c.refusesReview(olivia, older, approval.Approve, newer)
					c.promptly("superseding", began, c.outcome(older).FinishedAt)
				}
				c.superseded(older, newer)
				c.deploysOnApproval(newer, "new")
			})
		})
	}
}

// staleWarnings reviews a run, and returns the summaries of the warnings that its plan is stale.
func (c *company) staleWarnings(runID, verdict string) string {
	c.Helper()
	_, stale := must(c.review(olivia, runID, verdict))(c).SplitWarnings()
	var summaries []string
	for _, d := range stale {
		summaries = append(summaries, d.Summary)
	}
	return strings.Join(summaries, "; ")
}

func TestARunCantBeApprovedIfAStateHasChangedSinceItsPlan(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		c.succeeds(c.merge(admin, "old", request.Options{}, "web", "db"))
		runs := []string{
			c.merge(ann, "new", request.Options{}, "web", "db", "api"),
			c.request(ann, "web", nil, run.Submission{Command: runlog.CommandDestroy}),
			c.request(ann, "web", nil, taskOf(tasks.StateRemove, tasks.RemoveInput{Stack: "web", LogicalIDs: []string{"B"}})),
		}
		for _, id := range runs {
			equal(c, "", c.staleWarnings(c.waiting(id).RunID, ""), "the warnings of a fresh plan: %v")
		}
		c.succeeds(c.requestDeploy(admin, "web", two("hotfix")))
		for _, id := range runs {
			equal(c, "the state of stack web has changed since this plan", c.staleWarnings(id, ""), "the warnings: %v")
			c.refusesReview(olivia, id, approval.Approve, "its plan is stale")
			must(c.review(olivia, id, approval.Reject))(c)
			equal(c, 1, len(c.fails(id, "rejected").Audit.Reviews), "reviews of the rejected run: %v")
		}
		again := c.waitingMerge("new", "web")
		c.deploysOnApproval(again, "new")
		equal(c, "", c.staleWarnings(again, approval.Approve), "the warnings of a repeated approval: %v")
	})
}
