package run_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const everybody = `{"version": 1, "rules": [{"principals": ["*"], "inboxes": ["*"], "stacks": ["*"], "commands": ["deploy", "destroy", "drift"]}]}`

// The backlog comes from ten teams, one of which also makes the small deploy.
func TestABacklogIsWorkedOffAndASmallDeployDoesNotWaitForIt(t *testing.T) {
	sample.Slow(t)
	const stacks, inboxUploads = 4, 5
	deployments, drifting := max(sample.Count(t, 50), 10), sample.Count(t, 20)
	for _, concurrency := range []int{10, 1000} {
		t.Run(fmt.Sprint("concurrency ", concurrency), func(t *testing.T) {
			inCompany(t, concurrency, everybody, func(c *company) {
				app := func(name string, n int, template object) map[string]object {
					all := map[string]object{}
					for i := range n {
						all[fmt.Sprint(name, "-", i)] = template
					}
					return all
				}
				deploy := func(who string, asm *assembly.Assembly) string {
					return must(c.as(who).Submit(c.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(c)
				}
				c.succeeds(deploy(ann, c.synthesize(app("old", drifting, resources(object{"A": topic(object{})})))))
				slow := topics(c.world, "T", 4, 20*time.Second)

				began, ids := time.Now(), make([]string, deployments)
				var callers sync.WaitGroup
				for i := range ids {
					asm := c.synthesize(app(fmt.Sprint("app", i), stacks, slow))
					callers.Go(func() { ids[i] = deploy(fmt.Sprintf("AROATEAM%d:ci", i%10), asm) })
				}
				var dropped []string
				for i := range inboxUploads {
					dropped = append(dropped, c.drop(fmt.Sprintf("inbox/ci/%d.zip", i), app(fmt.Sprint("inbox", i), 2, slow), c.StartExecution))
				}
				checks := must(schedule.Drift(c.Context(), c.engine, account))(c)
				var sweeps sync.WaitGroup
				sweeps.Go(func() {
					for range 24 {
						checks = append(checks, must(schedule.ContinueDrift(c.Context(), c.engine, account))(c)...)
						time.Sleep(5 * time.Minute)
					}
				})
				callers.Wait()

				time.Sleep(10 * time.Second)
				asked := time.Now()
				small := c.succeeds(c.requestDeploy("AROATEAM0:ci", "small", resources(object{"A": topic(object{})})))

				var waits []time.Duration
				var last, lastBegun time.Time
				for _, id := range slices.Concat(ids, dropped) {
					h := c.succeeds(id)
					waits, last, lastBegun = append(waits, h.StartedAt.Sub(began)), later(last, h.FinishedAt), later(lastBegun, h.StartedAt)
				}
				sweeps.Wait()
				old := 0 // the round also checks stacks that are deployed before their turn
				for _, id := range checks {
					if strings.HasPrefix(c.header(id).Audit.Stacks[0].Name, "old-") {
						old++
					}
				}
				equal(c, drifting, old, "drift checks of the old stacks: %v")
				var lastCheck time.Time
				for _, id := range checks {
					h := c.outcome(id)
					lastCheck = later(lastCheck, h.FinishedAt)
					if h.Result == runlog.ResultFailed {
						c.Errorf("a drift check has failed: %v", h.Diagnostics)
					}
					if concurrency == 10 && h.StartedAt.After(asked) && h.StartedAt.Before(lastBegun.Add(-time.Minute)) {
						c.Errorf("a drift check began after %s, while deploys were waiting", h.StartedAt.Sub(began))
					}
				}
				slices.Sort(waits)
				c.Logf("the deployments waited %s (median) and %s (longest), and ended after %s; the small deploy took %s; drift ended after %s; %d invocations were throttled",
					waits[len(waits)/2], waits[len(waits)-1], last.Sub(began), small.FinishedAt.Sub(asked), lastCheck.Sub(began), c.throttles.Load())
				if took := small.FinishedAt.Sub(asked); took > 30*time.Second || !small.FinishedAt.Before(last) {
					c.Errorf("the small deploy took %s", took)
				}
				if concurrency == 1000 && c.throttles.Load() > 0 {
					c.Errorf("the control plane has throttled itself %d times", c.throttles.Load())
				}
				equal(c, 0, must(c.engine.Sweep(c.Context()))(c).Queued, "runs left in the queue: %v")
			})
		})
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func TestAQueuedRunShowsItsPlaceAndCanBeCancelled(t *testing.T) {
	inCompany(t, 4, everybody, func(c *company) {
		slow := topics(c.world, "T", 6, 20*time.Second) // a run that waits longer returns its capacity
		first := c.requestDeploy(ann, "first", slow)
		c.until(first, func(h runlog.Header) bool { return h.Status == runlog.StatusOpen })
		second := c.requestDeploy(bob, "second", slow)
		equal(c, 1, c.waiting(second).Waiting.Place, "place of the second run: %v")

		third := c.requestDeploy(bob, "third", slow)
		equal(c, 2, c.waiting(third).Waiting.Place, "place of the third run: %v")

		asked := time.Now()
		equal(c, nil, c.as(bob).Cancel(c.Context(), second, "bob"), "cancelling: %v")
		if h := c.fails(second, "cancelled"); h.FinishedAt.Sub(asked) > 5*time.Second {
			c.Errorf("the cancellation took %s", h.FinishedAt.Sub(asked))
		}
		if gap := c.succeeds(third).StartedAt.Sub(c.succeeds(first).FinishedAt); gap < 0 || gap > 2*time.Second {
			c.Errorf("the third run began %s after the first had ended", gap)
		}
	})
}

func TestEveryAnnouncedUploadEndsInARun(t *testing.T) {
	app := map[string]object{"web": resources(object{"A": topic(object{})})}
	inCompany(t, 1000, everybody, func(c *company) {
		unstarted := c.drop("inbox/ci/a.zip", app, func(context.Context, string, []byte) error { return nil })
		c.beforeInvocations(func(call string) error {
			if strings.Contains(call, "b.zip") {
				return &asl.FunctionError{Type: "Runtime.ExitError", Message: "signal: killed"}
			}
			return nil
		})
		crashed := c.drop("inbox/ci/b.zip", app, c.StartExecution)
		time.Sleep(10 * time.Minute)
		must(c.engine.Sweep(c.Context()))(c)
		c.succeeds(unstarted)
		equal(c, "inbox/ci", c.fails(crashed, "Runtime.ExitError: signal: killed").Audit.Principal, "requester: %v")
		must(c.engine.Sweep(c.Context()))(c)
		equal(c, 0, len(must(c.objects.List(c.Context(), inboxnotice.Prefix, objectstore.Bounds{}))(c)), "notices left: %v")
	})
}

func TestARunThatDiedShowsTheCause(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		c.beforeInvocations(func(call string) error {
			if strings.Contains(call, `"action":"next"`) && strings.Contains(call, `"decision":2`) {
				return &asl.FunctionError{Type: "Runtime.ExitError", Message: "signal: killed"}
			}
			return nil
		})
		root := c.outcome(c.requestDeploy(ann, "web", resources(object{"A": topic(object{})})))
		c.fails(c.children(root.RunID)["web"].RunID, "its execution ended with Runtime.ExitError: signal: killed")
		c.fails(c.children(root.RunID)["web"].RunID, "raise the control plane's parameter FunctionMemory")
	})
}
