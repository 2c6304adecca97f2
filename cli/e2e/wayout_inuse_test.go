package e2e

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// usedTopics refuses to delete the topic "one", because it is in use.
type usedTopics struct {
	provider.Provider
	*topicUser
}

// topicUser counts the refused deletes, and calls onDelete before each.
type topicUser struct {
	sent     atomic.Int32
	onDelete func()
}

func (p usedTopics) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if !strings.HasSuffix(req.PhysicalID, ":one") {
		return p.Provider.Delete(ctx, req)
	}

	p.sent.Add(1)
	p.onDelete()
	return provider.Progress{}, &provider.Error{Kind: provider.KindDependencyViolation, Message: "it has a dependent object"}
}

func newWorldOfUsedTopics(t *testing.T) (groupWorld, *topicUser) {
	t.Parallel()
	w := groupWorld{inProcess: newInProcess(t, "{}")}
	user := &topicUser{onDelete: func() {}}
	w.openSandbox(local.Options{WrapProvider: func(p provider.Provider) provider.Provider { return usedTopics{p, user} }})
	return w, user
}

func alertsNamed(name string) string {
	return `"Alerts": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "` + name + `"}}`
}

// cleanupsOfAlerts has the changes of an app that delete the topic "one". nested says where the topic was.
var cleanupsOfAlerts = []struct {
	name   string
	nested bool
	synth  func(groupWorld)
}{
	{"replaced", false, func(w groupWorld) { w.synthIn(false, jobsWith(60), alertsNamed("two")) }},
	{"removed", false, func(w groupWorld) { w.synthIn(false, jobsWith(60)) }},
	{"replaced in a nested stack", true, func(w groupWorld) { w.synthIn(true, jobsWith(60), alertsNamed("two")) }},
	{"removed from a nested stack", true, func(w groupWorld) { w.synthIn(true, jobsWith(60)) }},
	{"removed with its nested stack", true, func(w groupWorld) { w.synthIn(false, `"Other": {"Type": "AWS::SNS::Topic"}`) }},
}

const deployAndDelete = deployAll + " --force-stateful-recreation"

func TestLaterDeploysDoNotWaitForAResourceInUse(t *testing.T) {
	for _, c := range cleanupsOfAlerts {
		t.Run(c.name, func(t *testing.T) {
			w, user := newWorldOfUsedTopics(t)
			w.synthIn(c.nested, jobsWith(60), alertsNamed("one"))
			w.expect(0, deployAll)
			c.synth(w)
			first := w.onApp(deployAndDelete)

			user.sent.Store(0)
			second := w.onApp(deployAndDelete)
			if user.sent.Load() != 1 {
				t.Errorf("the second deploy has made %d attempts, want one:\n%s", user.sent.Load(), second.Text)
			}
			if second.Code != first.Code {
				t.Errorf("the second deploy exits with %d, and the first with %d", second.Code, first.Code)
			}

			user.sent.Store(0)
			w.onApp("destroy --all --yes")
			if user.sent.Load() < 5 {
				t.Errorf("the destroy has made %d attempts, want all retries", user.sent.Load())
			}
		})
	}
}

func TestANestedResourceThatReturnsGetsAllRetriesAgain(t *testing.T) {
	w, user := newWorldOfUsedTopics(t)
	for round := range 2 {
		w.synthIn(true, jobsWith(60), alertsNamed("one"))
		w.expect(0, deployAll)

		user.sent.Store(0)
		w.synthIn(true, jobsWith(60))
		w.onApp(deployAndDelete)
		if user.sent.Load() < 5 {
			t.Errorf("removal %d has made %d attempts, want all retries", round+1, user.sent.Load())
		}
	}
}

// cancelOpenRuns cancels the open deployments. It may be called from another goroutine.
func (w groupWorld) cancelOpenRuns() {
	open, err := w.plane.Engine.Log.ListRuns(w.Context(), runlog.Filter{Open: true})
	for _, h := range open {
		if err == nil && h.RunID == h.Root {
			err = w.plane.Engine.Cancel(w.Context(), h.RunID, "you")
		}
	}
	if err != nil {
		w.Error(err)
	}
}

// cancelAndRelease cancels a cleanup at its first attempt, and runs the command that the line about the retry advises.
func (w groupWorld) cancelAndRelease(user *topicUser) {
	w.Helper()
	user.onDelete = w.cancelOpenRuns
	_, retrying, _ := strings.Cut(w.onApp(deployAndDelete).Text, "retrying delete")
	line, _, _ := strings.Cut(retrying, "\n")
	w.runAdvised(line, "state rm")
}

func TestTheWayOutOfTheRetriesOfADelete(t *testing.T) {
	for _, c := range cleanupsOfAlerts {
		t.Run(c.name, func(t *testing.T) {
			w, user := newWorldOfUsedTopics(t)
			w.synthIn(c.nested, jobsWith(60), alertsNamed("one"))
			w.expect(0, deployAll)

			c.synth(w)
			w.cancelAndRelease(user)
			w.expect(0, deployAndDelete)
		})
	}
}

func TestARollbackReturnsToAnOldResourceThatWasReleased(t *testing.T) {
	w, user := newWorldOfUsedTopics(t)
	w.synthIn(false, alertsNamed("one"))
	w.expect(0, deployAll)
	before := w.live()

	w.synthIn(false, alertsNamed("two"))
	w.cancelAndRelease(user)
	w.expect(0, "rollback Shop --yes")

	w.wantLive(before...)
	w.synthIn(false, alertsNamed("one"))
	w.expect(0, "diff --all --fail")
}
