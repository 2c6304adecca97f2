package run_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const cancelledByYou = "the run was cancelled by you@desk"

// canceller is an engine in the process of somebody who cancels: no fault strikes it.
func (w *world) canceller() *run.Engine {
	return &run.Engine{Objects: w.objects, Log: w.log, States: w.states, Clock: w.clk, Commands: commands.All{}}
}

func (w *world) cancel(runID string) {
	w.Helper()
	if err := w.canceller().Cancel(w.Context(), runID, "you@desk"); err != nil {
		w.Fatalf("cancelling run %s: %v", runID, err)
	}
}

// cancelAhead cancels a run just before the nth call of a store, and tells whether it was refused, because the run had ended.
func (w *world) cancelAhead(n int, m *machine, refused *bool) {
	w.faults.onCall = func(now int) {
		if now != n {
			return
		}
		err := w.canceller().Cancel(w.Context(), m.runID, "you@desk")
		*refused = err != nil
		if err != nil && !errors.Is(err, run.ErrEnded) {
			w.Error(err)
		}
	}
}

// line is a template of resources that follow one another: A, B, C.
func line() object {
	return resources(object{
		"A": topic(object{}), "B": with(topic(object{}), object{"DependsOn": "A"}), "C": with(topic(object{}), object{"DependsOn": "B"}),
	})
}

func TestARunThatIsCancelledBeforeItOpensTouchesNothing(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(line())
	w.cancel(m.runID)
	h := w.cut(w.finish(m), calls(), unrecorded)
	if next := h.Diagnostics[0].Next; !strings.Contains(next, "Nothing was changed") {
		t.Errorf("what to do next: %q", next)
	}
}

func TestACancelledDeployFinishesWhatIsInFlightAndCanBeResumed(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create B", script{takes: time.Minute})
	m := w.submitDeploy(line())
	m.until(m.atItem("B"))
	m.step()
	w.cancel(m.runID)
	w.cut(w.finish(m), recorded("A", "B"), journaled(state.ReasonInterrupted, 2))
	equal(t, 0, len(w.journal().Segments[0].FailedOperations), "%d operations have failed")
	empty(t, w.events(m.runID, runlog.RollbackStarted), "a cancelled run has rolled back: %+v")
	w.succeeded(w.deploy(line()), did(counts{Created: 1, Unchanged: 2}), noJournal)
	same(w, "calls", map[string]int{"create A": 1, "create B": 1, "create C": 1}, w.cloud.effects())
}

func TestAFailureOfACancelledRunIsNotRolledBack(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create B", script{takes: time.Minute, fails: fails(provider.KindInvalid)})
	m := w.submitDeploy(line())
	m.until(m.atItem("B"))
	m.step()
	w.cancel(m.runID)
	w.cut(w.finish(m), did(counts{Created: 1, Failed: 1, Skipped: 1}))
	empty(t, w.cloud.steps("delete"), "deleted: %+v")
}

func TestAnAttemptThatWasDueIsNotBegunByACancelledRun(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindThrottled)})
	m := w.submitDeploy(line())
	m.until(m.atItem("A"))
	m.step()
	w.cancel(m.runID)
	w.cut(w.finish(m))
	equal(t, 1, w.cloud.effects()["create A"], "A was attempted %d times")
}

func TestARollbackThatIsCancelledStopsAndKeepsItsJournal(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create C", script{fails: fails(provider.KindInvalid)})
	m := w.submitDeploy(line())
	m.until(m.atItem("B.undo"))
	w.cancel(m.runID)
	w.cut(w.finish(m), recorded("A"), journaled(state.ReasonRollingBack, 2))
}

func TestACleanupThatIsCancelledIsLeftToTheNextDeploy(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"A": topic(object{}), "Gone": topic(object{}), "Too": with(topic(object{}), object{"DependsOn": "Gone"})}))
	next := resources(object{"A": topic(object{"DisplayName": "two"})})
	m := w.submitDeploy(next)
	m.until(m.atItem("Too"))
	w.cancel(m.runID)
	w.cut(w.finish(m), recorded("A", "Gone"), journaled(state.ReasonInterrupted, 2))
	w.succeeded(w.deploy(next), did(counts{Deleted: 1, Unchanged: 1}))
}

func TestACancelledDestroyKeepsTheStateOfWhatIsLeft(t *testing.T) {
	w := newWorld(t)
	w.deploy(line())
	m := w.submit(order{command: runlog.CommandDestroy})
	m.until(m.atItem("C"))
	w.cancel(m.runID)
	w.cut(w.finish(m), recorded("A", "B"), noJournal)
	w.succeeded(w.destroy(), unrecorded)
}

func TestTheFirstCallerToCancelIsRecorded(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(line())
	m.until(m.atItem("A"))
	w.cancel(m.runID)
	w.clk.Advance(time.Second)
	if err := w.canceller().Cancel(t.Context(), m.runID, "another@desk"); err != nil {
		t.Fatal(err)
	}
	w.cut(w.finish(m))
}

func TestAFinishedRunCannotBeCancelled(t *testing.T) {
	w := newWorld(t)
	if err := w.canceller().Cancel(t.Context(), "nobody", "you@desk"); !errors.Is(err, runlog.ErrNotFound) {
		t.Errorf("an unknown run: %v", err)
	}
	tooLate := func(m *machine, why string) {
		t.Helper()
		if err := w.canceller().Cancel(t.Context(), m.runID, "you@desk"); !errors.Is(err, run.ErrEnded) || !strings.Contains(err.Error(), why) {
			t.Errorf("%v, want that %s", err, why)
		}
	}
	m := w.submitDeploy(line())
	m.untilClose()
	tooLate(m, "its work is done")
	w.succeeded(w.finish(m))
	tooLate(m, "SUCCEEDED")
	dead := w.submitDeploy(resources(object{"A": topic(object{}), "New": topic(object{})}))
	dead.until(dead.atItem("New"))
	dead.stop()
	w.faults.killAt("update header SETTLING FAILED", false)
	if _, err := w.settleOnce(w.engine, dead.runID); err == nil {
		t.Fatal("the janitor has not died")
	}
	w.cancel(dead.runID) // A recovery may wait for hours, so it is not too late.
	w.settle(w.process("process-2"), dead.runID)
	w.cut(w.header(dead.runID))
}

// TestACancellationAtAnyMoment cancels at every store call of every stage: before, in and after waves, while it rolls
// back, cleans up and closes. The run always ends soundly, either cancelled or as if nobody had said anything, and the
// command can be run again.
func TestACancellationAtAnyMoment(t *testing.T) {
	sample.Slow(t)
	for _, s := range stages() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			calls := len(s.calls(t))
			ends := map[string]int{}
			for k := range calls {
				// Every sample has the first and the last call, because the check below needs a cancellation in time and one that is too late.
				if k > 0 && k < calls-1 && (most(k, "") || !sample.Has(t, k, calls)) {
					continue
				}
				w, m := s.world(t)
				m.twice = k%2 == 0
				refused := false
				w.cancelAhead(k+1, m, &refused)
				h := w.finish(m)
				switch {
				case h.Failure != nil && h.Failure.Summary == cancelledByYou:
					ends["cancelled"]++
					w.cut(h)
					if refused {
						t.Error("the cancellation was refused, and it has worked")
					}
				case refused:
					ends["refused"]++
				default:
					ends["too late"]++
				}
				s.checkEnd(w, m)
				s.recovers(w)
				if t.Failed() {
					t.Fatalf("cancelled ahead of call %d of %d: %s", k+1, calls, w.story(m.runID))
				}
			}
			if ends["cancelled"] == 0 || ends["too late"]+ends["refused"] == 0 {
				t.Errorf("how the runs have ended: %v", ends)
			}
		})
	}
}

// checkEnd checks what holds at the end of a stage however it has ended.
func (s stage) checkEnd(w *world, m *machine) {
	w.Helper()
	w.sound(m.runID)
	equal(w, nil, m.failed, "the execution has failed: %v")
	for step, n := range w.cloud.effects() {
		if n != 1 && strings.HasPrefix(step, "create ") {
			w.Errorf("%s was made %d times", step, n)
		}
	}
}

// TestABrokenCallOfACancelledRun breaks every store call after a cancellation in turn.
func TestABrokenCallOfACancelledRun(t *testing.T) {
	begin := func(t *testing.T) (*world, *machine) {
		w := newWorld(t)
		w.cloud.script("create B", script{takes: time.Minute})
		m := w.submitDeploy(line())
		m.until(m.atItem("B"))
		w.cancel(m.runID)
		*w.faults = faults{}
		return w, m
	}
	w, m := begin(t)
	w.finish(m)
	want := leftIn(w)
	breaking(t, w.faults.names, none, func(t *testing.T, b breakage) {
		w, m := begin(t)
		w.faults.strike(b)
		w.cut(w.finish(m))
		same(w, "what is left", want, leftIn(w))
	})
}

func TestADeploymentThatIsCancelledStartsNoMoreStacks(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create B", script{takes: time.Minute})
	a := chain()
	a.stacks[1].template["Resources"].(object)["After"] = with(topic(object{}), object{"DependsOn": "B"})
	m := w.submitApp(a)
	for len(w.cloud.steps("create B")) == 0 && w.stepAll() {
		continue
	}
	w.cancel(m.runID)
	w.cut(w.finish(m))
	got := map[string]string{}
	for name, c := range w.children(m.runID) {
		got[name] = string(c.Result)
		if c.Failure != nil {
			got[name] += ": " + c.Failure.Summary
		}
	}
	want := map[string]string{"One": "SUCCEEDED", "Two": "FAILED: " + cancelledByYou, "Three": "FAILED: the run was not begun"}
	same(w, "stacks", want, got)
	equal(t, 2, len(w.events(m.runID, runlog.StackStarted)), "%d stacks were started")
	w.cloud.scripts = map[string]script{}
	w.succeeded(w.finish(w.submitApp(a)), did(counts{Created: 2, Unchanged: 2}))
}

func TestADeploymentIsCancelledBeforeItOpens(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	w.cancel(m.runID)
	w.cut(w.finish(m))
	if len(w.children(m.runID)) > 0 || len(w.published) > 0 {
		t.Errorf("children %v, published %v", slices.Sorted(maps.Keys(w.children(m.runID))), w.published)
	}
}

// TestACancelledDeploymentAtAnyMoment cancels a deployment of three stacks at every tenth store call.
func TestACancelledDeploymentAtAnyMoment(t *testing.T) {
	sample.Slow(t)
	count := newWorld(t)
	count.finish(count.submitApp(chain()))
	for k := 1; k < len(count.faults.names); k += 10 {
		w := newWorld(t)
		m := w.submitApp(chain())
		w.cancelAhead(k, m, new(bool))
		h := w.finish(m)
		all := h.Result == runlog.ResultSucceeded
		for name, c := range w.children(m.runID) {
			if all && c.Result != runlog.ResultSucceeded {
				t.Errorf("the deployment SUCCEEDED, and stack %s is %s", name, c.Result)
			}
		}
		if !all {
			w.cut(h)
		}
		w.succeeded(w.finish(w.submitApp(chain())))
		if t.Failed() {
			t.Fatalf("cancelled ahead of call %d: %s", k, w.story(m.runID))
		}
	}
}
