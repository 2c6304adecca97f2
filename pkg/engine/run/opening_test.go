package run_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARunOpensAtTheFirstCall(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.step()
	if d := cmp.Diff([]step.Kind{step.Wave}, kinds(m)); d != "" || m.tries != 0 || w.header(m.runID).Status != runlog.StatusOpen {
		t.Errorf("after %d tries, steps (-want +got):\n%s", m.tries, d)
	}
}

// TestOfTwoOpensOneIsEnough: while one writes its header, another one opens the run, or the run is settled.
func TestOfTwoOpensOneIsEnough(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(w *world, m *machine)
		kind      step.Kind
		result    runlog.Result
	}{
		"a twin opens it": {func(w *world, m *machine) {
			var current step.Step
			if err := w.call(w.process("process-2").HandlePlanner, m.next, &current); err != nil || current.Kind != step.Wave {
				w.Errorf("the twin answers %+v, %v", current, err)
			}
		}, step.Wave, runlog.ResultSucceeded},
		"it is settled": {func(w *world, m *machine) { w.settle(w.process("process-2"), m.runID) }, step.Refused, runlog.ResultFailed},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			m := w.submitDeploy(before())
			w.faults.meanwhile("update header OPEN", func() { c.meanwhile(w, m) })
			m.step()
			if len(m.steps) != 1 || m.steps[0].Kind != c.kind {
				t.Errorf("it answers %+v, %v", m.steps, m.failed)
			}
			if h := w.finish(m); h.Result != c.result {
				t.Errorf("got %s with the events %s, want %s", h.Result, w.story(h.RunID), c.result)
			}
		})
	}
}

func TestAnOpenThatIsRepeatedRenewsItsLock(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	w.faults.killAt("put cdkd/App/"+region+"/lock.json", true)
	m.step()
	w.faults.revive()
	w.clk.Advance(state.LockTTL / 2)
	m.step()
	lock, err := w.states.ReadLock(t.Context(), "App", region)
	if err != nil || len(m.steps) != 1 {
		t.Fatalf("got the steps %+v and the error %v, want one step", m.steps, err)
	}
	if left := time.UnixMilli(lock.ExpiresAt).Sub(w.clk.Now()); left < state.LockTTL*9/10 {
		t.Errorf("the lock ends in %s", left)
	}
	w.finish(m)
}

// TestADeploymentThatIsRefusedLateClosesTheRunsThatItHasMade: its first try has made the runs of the stacks, and before
// the second one it is cancelled.
func TestADeploymentThatIsRefusedLateClosesTheRunsThatItHasMade(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	w.faults.killAt("put slipway/runs/"+m.runID+"/plan.json", false)
	m.step()
	w.faults.revive()
	made := w.children(m.runID)
	equal(t, 3, len(made), "%d runs were made")
	w.cancel(m.runID)
	w.failed(w.finish(m))
	for name, h := range w.children(m.runID) {
		if h.Status != runlog.StatusClosed || h.Failure == nil {
			t.Errorf("the run of %s is %s", name, h.Status)
		}
	}
}

func TestALoopIsDeployedExpanded(t *testing.T) {
	w := newWorld(t)
	template := object{
		"Transform":  "AWS::LanguageExtensions",
		"Parameters": object{"Names": object{"Type": "CommaDelimitedList", "Default": "One,Two"}},
		"Resources":  object{"Fn::ForEach::L": []any{"X", ref("Names"), object{"T${X}": topic(object{"DisplayName": ref("X")})}}},
	}
	for _, want := range []counts{{Created: 2}, {Unchanged: 2}} {
		w.succeeded(w.deploy(template), did(want), recorded("TOne", "TTwo"))
	}
	equal(t, "Two", w.record("App").Resources["TTwo"].Properties["DisplayName"], "TTwo has %v")
	// What it makes is checked as if it had been written out.
	template["Resources"] = object{"Fn::ForEach::L": []any{"X", ref("Names"), object{"T${X}": topic(object{"DisplayName": ref("Nothing")})}}}
	w.cloud.forget()
	w.failed(w.deploy(template), says("Nothing"), calls())
}

func TestAnExpandedTemplateIsStoredOnce(t *testing.T) {
	w := newWorld(t)
	template := object{
		"Transform": "AWS::LanguageExtensions",
		"Resources": object{"Fn::ForEach::L": []any{"X", []any{"One"}, object{"T${X}": topic(object{})}}},
	}
	for range 2 { // the second run finds it there
		m := w.submitDeploy(template)
		m.step()
		if len(m.steps) != 1 || m.tries != 0 {
			t.Errorf("after %d tries: %+v", m.tries, m.steps)
		}
		w.finish(m)
	}
}

func TestAFirstDeployThatIsRolledBackIsForgottenAtTheNextTryToo(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"A": topic(object{}), "Bad": with(topic(object{}), object{"DependsOn": "A"})}), noRollback)
	w.faults.on = "delete " + w.states.StateKey("App", region)
	w.succeeded(w.rollback(), struck, unrecorded)
}
