package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnUnrelatedExecutionCannotChangeARun(t *testing.T) {
	w := newWorld(t)
	for _, stack := range []string{"App", strings.Repeat("a-very-long-name-", 6)} {
		m := w.submit(order{stack: stack, template: one("A", topic(object{}))})
		m.until(func() bool { return len(m.items) > 0 })
		before := w.header(m.runID)
		for _, name := range []string{"intruder", "intruder-deploy-" + m.runID, "App-x-deploy-" + m.runID, stack + "-deploy-" + run.NewRunID(w.clk.Now())} {
			for _, in := range []run.PlannerInput{
				{Action: run.ActionOpen}, {Action: run.ActionNext, Decision: before.Decision + 1}, {Action: run.ActionNext, Decision: 99}, {Action: run.ActionClose},
			} {
				in.RunID, in.Execution = m.runID, name
				in.Proceed = true
				if err := w.call(w.engine.HandlePlanner, in, &struct{}{}); failure(err) != run.ErrorBadRequest {
					t.Errorf("%s by %s: %v", in.Action, name, err)
				}
			}
			var s run.Settled
			in := run.SettleInput{Action: run.ActionSettle, RunID: m.runID, Asked: &run.SettleOrder{RunID: m.runID, Dead: name}}
			if err := w.call(w.engine.HandleJanitor, in, &s); err != nil || !s.Settled {
				t.Errorf("settling for %s: %+v, %v", name, s, err)
			}
		}
		equal(t, before.Version, w.header(m.runID).Version, "the header has changed: it is version %d")
		w.succeeded(w.finish(m))
	}
}

func TestTheExecutionOfARunIsRecovered(t *testing.T) {
	w := newWorld(t)
	m := w.submit(order{template: before()})
	m.until(func() bool { return len(m.items) > 0 })
	m.stop()
	var s run.Settled
	in := run.SettleInput{Action: run.ActionSettle, RunID: m.runID, Asked: &run.SettleOrder{RunID: m.runID, Dead: m.name}}
	if err := w.call(w.engine.HandleJanitor, in, &s); err != nil {
		t.Fatal(err)
	}
	if h := w.header(m.runID); h.Status == runlog.StatusOpen {
		t.Errorf("the run is %s", h.Status)
	}
	// What has made no run has left nothing to settle.
	in.RunID = run.NewRunID(w.clk.Now())
	if err := w.call(w.engine.HandleJanitor, in, &s); err != nil || !s.Settled {
		t.Errorf("the janitor returned %+v, %v, want the run to be recovered", s, err)
	}
}
