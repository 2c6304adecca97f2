package run_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/runqueue"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func (c *company) queueEntries() []runqueue.Entry {
	var queue struct{ Runs []runqueue.Entry }
	for _, body := range c.objects.Bodies(layout.Queue.Prefix()) {
		equal(c, nil, json.Unmarshal([]byte(body), &queue), "reading the queue: %v")
	}
	return queue.Runs
}

func TestAQuickDeployIsNotDelayedByTwentyThatWaitForAWS(t *testing.T) {
	sample.Slow(t)
	for _, concurrency := range []int{10, 1000} {
		t.Run(fmt.Sprint("concurrency ", concurrency), func(t *testing.T) {
			inCompany(t, concurrency, everybody, func(c *company) {
				quick := func(stack string) time.Duration {
					asked := time.Now()
					return c.succeeds(c.requestDeploy(ann, stack, topics(c.world, "Q", 20, 0))).FinishedAt.Sub(asked)
				}
				alone := quick("alone")
				slow := topics(c.world, "S", min(concurrency, 30), 0)
				slow["Resources"].(object)["Last"] = showing(ref("S00"))
				c.cloud.script("create S00", script{takes: 30 * time.Minute})
				var ids []string
				for i := range 20 {
					ids = append(ids, c.requestDeploy(fmt.Sprintf("AROATEAM%d:ci", i), fmt.Sprint("slow", i), slow))
				}
				time.Sleep(10 * time.Minute)
				empty(c, c.queueEntries(), "the queue has %+v while all runs wait for AWS")
				beside := quick("beside")
				c.Logf("the quick deploy took %s alone, and %s beside twenty", alone, beside)
				if beside > alone+10*time.Second {
					c.Errorf("the quick deploy took %s, want at most 10s more than %s", beside, alone)
				}
				for _, id := range ids {
					c.succeeds(id)
				}
				empty(c, c.queueEntries(), "the queue has %+v after all runs")
			})
		})
	}
}

func TestAStackThatHasWaitedForAWSQueuesAgainAndGoesFirst(t *testing.T) {
	inCompany(t, 4, everybody, func(c *company) {
		template := topics(c.world, "Slow", 1, 2*time.Minute)
		for i := range 6 {
			template["Resources"].(object)[fmt.Sprint("After", i)] = showing(ref("Slow00"))
		}
		id := c.requestDeploy(ann, "web", template)
		time.Sleep(110 * time.Second)
		busy := c.requestDeploy(bob, "busy", topics(c.world, "B", 6, 25*time.Second))
		time.Sleep(time.Second)
		later := c.requestDeploy(olivia, "later", topics(c.world, "L", 6, 0))
		c.waitsFor(c.children(id)["web"].RunID, runlog.ForQueue, "")
		done := c.succeeds(id).FinishedAt
		if took := done.Sub(c.succeeds(busy).FinishedAt); took > 5*time.Second {
			c.Errorf("the stack ended %s after capacity was free, want at most 5s", took)
		}
		c.promptly("the turn of the run that had not begun", done, c.succeeds(later).StartedAt)
	})
}

func TestARunThatWaitsForALockReportsItUsesNoCapacityAndIsWoken(t *testing.T) {
	const policy = `{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "commands": ["deploy", "state-rm"]}]}`
	for _, sub := range []run.Submission{{Command: runlog.CommandDeploy}, taskOf(tasks.StateRemove, tasks.RemoveInput{Stack: "web", LogicalIDs: []string{"B"}})} {
		t.Run(string(sub.Command), func(t *testing.T) {
			inCompany(t, 1000, policy, func(c *company) {
				c.cloud.script("create A", script{takes: 20 * time.Minute})
				first := c.requestDeploy(ann, "web", two("first"))
				time.Sleep(2 * time.Minute)
				var template object
				if sub.Command == runlog.CommandDeploy {
					template = two("second")
				}
				sub.Options.WaitForLock = 3600
				id := c.request(bob, "web", template, sub)
				time.Sleep(time.Minute)
				c.waitsFor(cmp.Or(c.children(id)["web"].RunID, id), runlog.ForLock, c.children(first)["web"].RunID)
				empty(c, c.queueEntries(), "the queue has %+v")
				c.promptly("the second run", c.succeeds(first).FinishedAt, c.succeeds(id).FinishedAt)
			})
		})
	}
}

func TestAPollThatFindsNothingNewIsOneInvocationAndWritesNothing(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		var invocations, writes atomic.Int64
		c.beforeInvocations(func(string) error {
			invocations.Add(1)
			return nil
		})
		c.aroundStores(func(call intercept.Call) error {
			if call.Writes {
				writes.Add(1)
			}
			return nil
		})
		id := c.requestDeploy(ann, "web", topics(c.world, "T", 5, time.Hour))
		time.Sleep(20 * time.Minute)
		invocations.Store(0)
		writes.Store(0)
		time.Sleep(30 * time.Minute)
		// There is a poll every 30 seconds. About every five minutes, the planner writes the lock, a decision and the header.
		if invocations.Load() > 60+7 || writes.Load() > 3*7 {
			c.Errorf("half an hour took %d invocations and %d writes, want at most 67 and 21", invocations.Load(), writes.Load())
		}
		c.succeeds(id)
	})
}

// aroundStores calls before ahead of each request to the engine's stores, which it can fail.
func (c *company) aroundStores(before func(intercept.Call) error) {
	objects, log := c.engine.Objects, c.engine.Log
	c.engine.Objects = intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
		if err := before(call); err != nil {
			return err
		}
		return do(objects)
	})
	c.engine.States.Objects = c.engine.Objects
	c.engine.Log = intercept.RunLog(func(call intercept.Call, do func(runlog.Store) error) error {
		if err := before(call); err != nil {
			return err
		}
		return do(log)
	})
}

func TestServerErrorsAreRetriedAndADenialIsNot(t *testing.T) {
	for _, test := range []struct {
		code, call    string
		lasts, within time.Duration
		want          runlog.Result
	}{
		{"InternalError", "", time.Hour, 65 * time.Minute, runlog.ResultSucceeded},
		{"InternalError", "put op", time.Hour, 65 * time.Minute, runlog.ResultSucceeded},
		{"AccessDenied", "", 3 * time.Minute, 10 * time.Minute, runlog.ResultFailed},
	} {
		t.Run(test.code+" "+test.call, func(t *testing.T) {
			inCompany(t, 1000, everybody, func(c *company) {
				began := time.Now()
				c.aroundStores(func(call intercept.Call) error {
					if age := time.Since(began); age > 40*time.Second && age < test.lasts && strings.HasPrefix(call.Name, test.call) {
						return &smithy.GenericAPIError{Code: test.code}
					}
					return nil
				})
				c.cloud.script("create A", script{takes: time.Minute})
				id := c.requestDeploy(ann, "web", resources(object{"A": topic(object{}), "B": showing(ref("A"))}))
				time.Sleep(test.lasts + 5*time.Minute)
				must(c.engine.Sweep(c.Context()))(c)
				h := c.outcome(id)
				if took := h.FinishedAt.Sub(began); h.Result != test.want || took > test.within {
					c.Errorf("the deploy was %s after %s, want %s within %s", h.Result, took, test.want, test.within)
				}
			})
		})
	}
}

func TestAnOperationThatAlwaysMeetsServerErrorsFailsAfterTwoHours(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		h.beforeInvocations(func(call string) error {
			if strings.HasPrefix(call, "provisioner ") {
				return &asl.FunctionError{Type: "Lambda.ServiceException"}
			}
			return nil
		})
		began := time.Now()
		stack := h.execute(h.submitDeploy(one("A", topic(object{}))))
		if took := time.Since(began); stack.Result != runlog.ResultFailed || took < 2*time.Hour || took > 130*time.Minute {
			h.Errorf("the deploy was %s after %s, want a failure after two hours", stack.Result, took)
		}
	})
}
