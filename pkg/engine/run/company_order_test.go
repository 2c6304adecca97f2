package run_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const appKey = "inbox/ci/app.zip"

// upload drops an app whose stacks all show a version.
func (c *company) upload(version string, start triggered, stacks ...string) string {
	c.Helper()
	app := map[string]object{}
	for _, name := range stacks {
		app[name] = two(version)
	}
	return c.drop(appKey, app, start)
}

// waitsFor waits until a run has the given kind of wait, for the given other run.
func (c *company) waitsFor(runID, kind, other string) {
	c.Helper()
	h := c.until(runID, func(h runlog.Header) bool {
		return h.Waiting.Kind() == kind && h.Waiting.Run == other || h.Result != ""
	})
	if h.Result != "" {
		c.Fatalf("run %s has ended as %s with %v, want it to wait for %s %s", runID, h.Result, h.Diagnostics, kind, other)
	}
}

func (c *company) hasVersion(stack, version string) {
	c.Helper()
	if got := c.stateOf(stack); !strings.Contains(got, `"`+version+`"`) {
		c.Errorf("stack %s has the state %s, want the version %s", stack, got, version)
	}
}

func (c *company) promptly(what string, from, to time.Time) {
	c.Helper()
	if took := to.Sub(from); took < 0 || took > 2*time.Second {
		c.Errorf("%s took %s, want at most 2s", what, took)
	}
}

func TestANewerUploadSupersedesOneThatWaitsForItsApproval(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		older := c.upload("bad", c.StartExecution, "web")
		time.Sleep(16 * time.Hour)
		uploaded := time.Now()
		fix := c.upload("fixed", c.StartExecution, "web", "db")
		skipped := c.outcome(older)
		c.partial(skipped, says("was skipped", fix))
		c.promptly("superseding", uploaded, skipped.FinishedAt)
		c.refusesReview(olivia, older, approval.Approve, "not waiting")
		c.waitsFor(fix, runlog.ForApproval, "")
		must(c.review(olivia, fix, approval.Approve))(c)
		c.succeeds(fix)
		c.hasVersion("web", "fixed")
	})
}

func TestUploadsKeepTheirOrderPastRefusedAndCancelledOnes(t *testing.T) {
	inCompany(t, 1000, guardedBy(byOps), func(c *company) {
		first := c.upload("first", c.StartExecution, "web", "db")
		c.waitsFor(first, runlog.ForApproval, "")
		c.fails(c.upload("broken", c.StartExecution), "")
		cancelled := c.upload("cancelled", c.StartExecution, "db")
		c.waitsFor(cancelled, runlog.ForRun, first)
		last := c.upload("last", c.StartExecution, "web")
		c.waitsFor(last, runlog.ForRun, cancelled)
		equal(c, nil, c.engine.Cancel(c.Context(), cancelled, "ann"), "cancelling: %v")
		c.waitsFor(last, runlog.ForRun, first)

		time.Sleep(16 * time.Hour)
		must(c.review(olivia, first, approval.Approve))(c)
		c.waitsFor(last, runlog.ForApproval, "")
		c.promptly("waking the next upload", c.succeeds(first).FinishedAt, time.Now())
		must(c.review(olivia, last, approval.Approve))(c)
		c.succeeds(last)
		c.hasVersion("web", "last")
		c.hasVersion("db", "first")
	})
}

func TestAnUploadWhoseEventIsLateNeverOverwritesANewerOne(t *testing.T) {
	for name, test := range map[string]struct {
		newer []string
		want  runlog.Result
	}{
		"the newer one has all its stacks": {[]string{"web", "db"}, runlog.ResultPartial},
		"the newer one has some":           {[]string{"web"}, runlog.ResultFailed},
		"the newer one has others":         {[]string{"api"}, runlog.ResultSucceeded},
		"the newer one was refused":        {nil, runlog.ResultSucceeded},
	} {
		t.Run(name, func(t *testing.T) {
			inCompany(t, 1000, everybody, func(c *company) {
				late := c.upload("older", func(context.Context, string, []byte) error { return nil }, "web", "db")
				c.outcome(c.upload("newer", c.StartExecution, test.newer...))
				time.Sleep(10 * time.Minute)
				must(c.engine.Sweep(c.Context()))(c)
				equal(c, test.want, c.outcome(late).Result, "the result of the late upload: %v")
				for _, stack := range test.newer {
					c.hasVersion(stack, "newer")
				}
			})
		})
	}
}

// Release 0.3.0 stored only the newest upload of a key, and its requests name only the run before them.
func TestUploadsThatAnEarlierReleaseLeftWaitingFinishInTheirOrder(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		c.cloud.script("create A", script{takes: time.Hour})
		first := c.upload("first", c.StartExecution, "web")
		time.Sleep(time.Minute)
		second := c.upload("second", c.StartExecution, "web")
		time.Sleep(time.Minute)
		for key, body := range c.objects.Bodies("slipway/") {
			var doc object
			if json.Unmarshal([]byte(body), &doc) == nil && (doc["uploads"] != nil || doc["inboxKey"] != nil) {
				delete(doc, "uploads")
				delete(doc, "inboxKey")
				must(c.objects.Put(c.Context(), key, encoded(doc), objectstore.Condition{}))(c)
			}
		}
		third := c.upload("third", c.StartExecution, "web")
		c.promptly("the turn of the second upload", c.succeeds(first).FinishedAt, c.succeeds(second).StartedAt)
		c.promptly("the turn of the third upload", c.succeeds(second).FinishedAt, c.succeeds(third).StartedAt)
		c.hasVersion("web", "third")
	})
}
