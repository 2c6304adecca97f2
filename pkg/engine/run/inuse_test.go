package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The versions of an app whose resource A is used from outside.
var (
	holdingA   = resources(object{"A": topic(object{"TopicName": "one"}), "B": topic(object{})})
	replacingA = resources(object{"A": topic(object{"TopicName": "two"}), "B": topic(object{})})
	removingA  = one("B", topic(object{}))
)

func newWorldInUse(t *testing.T) *world {
	w := newWorld(t)
	w.succeeded(w.deploy(holdingA))
	w.cloud.script("delete A", script{fails: fails(provider.KindDependencyViolation)})
	return w
}

// deletesOfA returns how often a command has tried to delete A. The command must not succeed.
func (w *world) deletesOfA(command func() runlog.Header) int {
	w.Helper()
	before := len(w.cloud.steps("delete A"))
	if h := command(); h.Result == runlog.ResultSucceeded {
		w.Errorf("run %s has succeeded although A is in use", h.RunID)
	}
	return len(w.cloud.steps("delete A")) - before
}

func TestADeployAttemptsADeleteOnceIfItHasUsedUpItsRetries(t *testing.T) {
	for name, next := range map[string]object{"replaced": replacingA, "removed": removingA} {
		t.Run(name, func(t *testing.T) {
			w := newWorldInUse(t)
			deploy := func() runlog.Header { return w.partial(w.deploy(next), advises("`slipway state rm ")) }

			if got := w.deletesOfA(deploy); got < 5 {
				t.Errorf("the first deploy has made %d attempts, want all retries", got)
			}
			same(w, "the attempts of the second deploy", 1, w.deletesOfA(deploy))
			same(w, "the attempts of the third deploy", 1, w.deletesOfA(deploy))

			w.cloud.script("delete A", script{fails: failsUntil(3, provider.KindThrottled)})
			w.succeeded(w.deploy(next), awaits(0))
		})
	}
}

func TestADestroyWaitsAgainForAResourceInUse(t *testing.T) {
	w := newWorldInUse(t)
	w.partial(w.deploy(removingA))

	if got := w.deletesOfA(w.destroy); got < 5 {
		t.Errorf("the destroy has made %d attempts, want all retries", got)
	}
}

func TestAResourceThatReturnsToTheTemplateGetsAllRetriesAgain(t *testing.T) {
	w := newWorldInUse(t)
	w.partial(w.deploy(removingA))
	w.succeeded(w.deploy(holdingA))

	if got := w.deletesOfA(func() runlog.Header { return w.deploy(removingA) }); got < 5 {
		t.Errorf("the deploy has made %d attempts, want all retries", got)
	}
}

func TestOnlyTheFirstRetryOfACleanupNamesTheWayOut(t *testing.T) {
	w := newWorldInUse(t)
	h := w.partial(w.deploy(removingA))

	var advised []int
	for _, e := range w.events(h.RunID, runlog.OpRetry) {
		if strings.Contains(e.Message, "`slipway state rm ") {
			advised = append(advised, e.Attempt)
		}
	}
	same(w, "the attempts with advice", []int{1}, advised)
}

// pausedAfter runs a deploy that removes A until it pauses after some attempts.
func (w *world) pausedAfter(attempts int) *machine {
	m := w.submitDeploy(removingA)
	m.until(func() bool {
		return len(w.cloud.steps("delete A")) == attempts && m.steps[len(m.steps)-1].Kind == step.Wait
	})
	return m
}

func TestThePauseBeforeARetryEndsAtACancellation(t *testing.T) {
	w := newWorldInUse(t)
	m := w.pausedAfter(4)

	w.cancel(m.runID)
	w.cut(w.finish(m))

	longer := slices.IndexFunc(m.steps, func(s step.Step) bool { return time.Duration(s.Seconds)*time.Second > 3*time.Second })
	same(w, "the first step that could not notice a cancellation in time", -1, longer)
	same(w, "the attempts", 4, len(w.cloud.steps("delete A")))
}

func TestACancellationWakesAControlPlaneThatPausesBeforeARetry(t *testing.T) {
	for _, cancelledFirst := range []bool{false, true} {
		w := newWorldInUse(t)
		var woken []string
		w.engine.Wake = func(_ context.Context, token string) error {
			woken = append(woken, token)
			return nil
		}
		m := w.pausedAfter(4)
		same(w, "whether it waits with a task token", true, m.steps[len(m.steps)-1].Park)

		cancel := func() { equal(t, nil, w.engine.Cancel(t.Context(), m.runID, "you"), "cancelling: %v") }
		park := func() {
			in := run.PlannerInput{Action: run.ActionPark, RunID: m.runID, Execution: m.name, Token: "token"}
			equal(t, nil, w.call(w.engine.HandlePlanner, in, &struct{}{}), "parking: %v")
		}
		first, second := park, cancel
		if cancelledFirst {
			first, second = cancel, park
		}

		first()
		empty(t, woken, "woken too early: %v")
		second()
		same(w, "woken", []string{"token"}, woken)
	}
}
