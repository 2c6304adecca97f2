package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestACancelledRollbackDoesNotWaitForARecovery(t *testing.T) {
	w, dead := interrupted(t)
	dead.diesIn("Changed", runlog.OpSucceeded)
	dead.stop()     // Its recovery has to wait for the lease of Changed.
	w.strays = true // The state lacks its resources until then.
	w.engine = w.process("process-2")
	rollback := w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}})
	w.faults.meanwhile(w.states.LockKey("App", region), func() { w.cancel(rollback.runID) })
	began := w.clk.Now()

	w.cut(w.finishOnly(rollback))

	equal(t, time.Duration(0), w.clk.Now().Sub(began), "the rollback has waited for %s")
	equal(t, runlog.StatusSettling, w.header(dead.runID).Status, "the interrupted run is %s")
}

// The execution of such a stack has ended, so nothing wakes the deployment when the recovery is done.
func TestADeploymentSoonNoticesTheEndOfARecovery(t *testing.T) {
	w, deployment, stack, _ := waiting(t)
	lastWait := func() time.Duration {
		return time.Duration(deployment.steps[len(deployment.steps)-1].Seconds) * time.Second
	}
	deployment.until(func() bool { return lastWait() > time.Minute })
	stack.until(stack.atItem("A"))
	stack.diesIn("A", runlog.OpSucceeded)
	stack.stop() // Its recovery has to wait for the lease of A.
	w.engine.Holder = "process-2"

	deployment.step()

	equal(t, runlog.StatusSettling, w.header(stack.runID).Status, "the stack's run is %s")
	equal(t, 15*time.Second, lastWait(), "the deployment sleeps for %s")
}

func TestTheRecoveryOfADeploymentDoesNotWaitForStacksThatWereNeverStarted(t *testing.T) {
	w := newWorld(t)
	deployment := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{
		{name: "One", template: one("A", topic(object{}))},
		{name: "Two", template: one("B", topic(object{})), dependsOn: []string{"One"}},
	}})
	deployment.until(func() bool { return len(w.running()) == 2 })
	for _, m := range w.running() {
		m.stop()
	}

	equal(t, time.Duration(0), deployment.buried(), "the recovery has waited for %s")
}

// Only the next wave repeats a request, so a wait that fills the whole slice would delay each attempt by minutes.
func TestAnOperationThatHangsDoesNotDelayTheRetryOfAnother(t *testing.T) {
	w := newWorld(t)
	var attempts []time.Time
	w.cloud.script("create Hanging", script{takes: time.Hour})
	w.cloud.script("create Flaky", script{fails: func(attempt int) *provider.Error {
		attempts = append(attempts, w.clk.Now())
		if attempt > 3 {
			return nil
		}
		return &provider.Error{Kind: provider.KindConflict, Message: "try again"}
	}})

	w.succeeded(w.deploy(resources(object{"Flaky": topic(object{}), "Hanging": topic(object{})})))

	if len(attempts) < 2 {
		t.Fatalf("Flaky was attempted %d times, want a retry", len(attempts))
	}
	for i := 1; i < len(attempts); i++ {
		if pause := attempts[i].Sub(attempts[i-1]); pause > time.Minute {
			t.Errorf("attempt %d has waited for %s", i+1, pause)
		}
	}
}
