package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestARunThatHasLostItsLockIsNoticedByWhatItOverwrites(t *testing.T) {
	const said = "has overwritten the state"
	for _, late := range []bool{true, false} {
		w := newWorld(t)
		w.deploy(one("Old", topic(object{})))
		theirs, began := w.objects.Bodies("")[w.states.StateKey("App", region)], w.clk.Now()
		w.clk.Advance(time.Minute)
		w.strays = true // New, whose record is lost
		h := w.deploy(resources(object{"Old": topic(object{}), "New": topic(object{})}))
		if told(h, said) {
			t.Fatalf("got the diagnostics %v, want none that says %q", h.Diagnostics, said)
		}
		lost := w.record("App").Resources["New"].PhysicalID
		w.clk.Advance(time.Minute)
		if !late { // it has begun when ours had ended
			began = w.clk.Now()
			w.edit(func(rec *state.Record) { rec.Outputs = map[string]any{"Theirs": "1"} })
		} else {
			w.putRaw(w.states.StateKey("App", region), theirs[:len(theirs)-2]+`,"conditionVerdicts":{}}`)
		}
		// A run of cdkd in the stack's list of deployments.
		if err := w.states.WriteDeployment(t.Context(), "App", region, nil, state.DeploymentRun{
			RunID: "20261129T210000000Z-0000cdcd", Command: "deploy", CdkdVersion: "0.303.0", Result: "SUCCEEDED",
			StartedAt: state.DeploymentTime(began), FinishedAt: state.DeploymentTime(w.clk.Now().Add(time.Second)),
		}); err != nil {
			t.Fatal(err)
		}
		h = w.deploy(one("Old", topic(object{})))
		if h.Result != runlog.ResultSucceeded || told(h, said) != late || told(h, lost) != late {
			t.Errorf("late %v: %s %v", late, h.Result, h.Diagnostics)
		}
	}
}
