package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAPlanKeepsItsWarningsWhenItsMacrosFail(t *testing.T) {
	w := newMacroWorld(t)
	w.deploy(one("Old", topic(object{})))
	key := w.states.StateKey("App", region)
	stale := w.objects.Bodies("")[key]
	began := w.clk.Now()
	w.clk.Advance(time.Minute)
	w.strays = true // The state loses the entry of New.
	w.deploy(resources(object{"Old": topic(object{}), "New": topic(object{})}))
	w.clk.Advance(time.Minute)

	// A run of cdkd overwrites the state, which the next plan warns about.
	w.putRaw(key, stale[:len(stale)-2]+`,"conditionVerdicts":{}}`)
	err := w.states.WriteDeployment(t.Context(), "App", region, nil, state.DeploymentRun{
		RunID: "20261129T210000000Z-0000cdcd", Command: "deploy", CdkdVersion: "0.303.0", Result: "SUCCEEDED",
		StartedAt: state.DeploymentTime(began), FinishedAt: state.DeploymentTime(w.clk.Now().Add(time.Second)),
	})
	if err != nil {
		t.Fatal(err)
	}

	w.failure = "Transform 1::Queues failed with: boom"
	w.failed(w.deploy(queuesOf("A")), says("the macros have failed"), says("has overwritten the state"))
}
