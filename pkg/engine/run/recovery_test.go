package run_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// interrupted is a deploy of before() that stands in the middle of its first wave.
func interrupted(t *testing.T) (*world, *machine) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.until(m.atItem("Changed"))
	return w, m
}

func TestRecoveryRejectsLateWrites(t *testing.T) {
	w, m := interrupted(t)
	m.buried()
	w.cloud.forget()
	if _, err := m.provision(w.engine, "Changed"); failure(err) != run.ErrorFenced {
		t.Errorf("a late provisioner: %v", err)
	}
	if current := must(m.ask(w.engine, 2))(t); current.Kind != step.Refused {
		t.Errorf("a late planner is told %+v", current)
	}
	h := w.failed(w.header(m.runID), because("", ""), calls())
	equal(t, 2, h.Epoch, "the epoch is %d")
	if planned := len(before()["Resources"].(object)); h.Counts.Skipped == 0 || h.Counts.Skipped+h.Counts.Created != planned {
		t.Errorf("of %d resources %+v are told", planned, h.Counts)
	}
	w.sound(m.runID)
}

func TestALateResultIsRefusedAndTheJanitorFindsItByItsToken(t *testing.T) {
	w, m := interrupted(t)
	janitor := w.process("janitor")
	// The provisioner has made its call; before it records the result, its run is settled.
	w.cloud.script("create Changed", script{before: func() {
		w.cloud.script("create Changed", script{})
		w.deadHolders["process-1"] = true
		m.stop()
		w.settle(janitor, m.runID)
	}})
	if _, err := m.provision(w.engine, "Changed"); failure(err) != run.ErrorFenced {
		t.Errorf("the late result: %v", err)
	}
	equal(t, 1, w.cloud.effects()["create Changed"], "it was created under %d tokens")
	w.sound(m.runID)
}

func TestRecoveryWaitsOutALivingProvisioner(t *testing.T) {
	for _, alive := range []bool{true, false} {
		t.Run(fmt.Sprintf("alive %v", alive), func(t *testing.T) {
			w, m := interrupted(t)
			// Its process stops after the intent, and nobody knows for how long.
			m.diesIn("Changed", runlog.OpSucceeded)
			m.stop()
			w.deadHolders["process-1"] = !alive
			waited := w.settle(w.process("janitor"), m.runID)
			if alive != (waited > 5*time.Second) {
				t.Errorf("it has waited %s", waited)
			}
			equal(t, 1, w.cloud.effects()["create Changed"], "it was created under %d tokens")
		})
	}
}

func TestRecoveryFollowsSlowWorkToItsEnd(t *testing.T) {
	w := newWorld(t)
	all := object{}
	for i := range 30 {
		all[name(i)] = topic(object{})
		w.cloud.script("create "+name(i), script{takes: time.Duration(i) * time.Minute})
	}
	m := w.submitDeploy(resources(all))
	m.until(m.atNext)
	m.stop()
	began := w.clk.Now()
	w.settle(w.process("janitor"), m.runID)
	equal(t, 30, len(w.record("App").Resources), "%d of 30 are recorded")
	if took := w.clk.Now().Sub(began); took > 4*time.Hour {
		t.Errorf("half an hour of work was followed for %s", took)
	}
	eachOnce(w)
}

func TestConcurrentRecoveryInManyProcesses(t *testing.T) {
	for _, s := range stages() {
		t.Run(s.name, func(t *testing.T) {
			for after := range 12 {
				w, m := s.world(t)
				m.proceed(2 + 2*after)
				m.stop()
				w.deadHolders["process-1"] = true
				var wg sync.WaitGroup
				for i := range 5 {
					wg.Go(func() {
						for range 50 {
							s, err := w.settleOnce(w.process(fmt.Sprint("janitor-", i)), m.runID)
							if err == nil && s.Settled {
								return
							}
							// The settle machine tries every failure again; of two that save at a time one may be told that it was fenced.
							if name := failure(err); err != nil && name != run.ErrorUnavailable && name != run.ErrorFenced {
								t.Errorf("janitor: %v", err)
							}
							w.clk.Advance(time.Second)
						}
						t.Error("a janitor does not come to an end")
					})
				}
				wg.Wait()
				w.sound(m.runID)
				most := 1
				if s.name == "roll back" {
					most = 2 // there and back
				}
				for step, n := range w.cloud.effects() {
					if n > most {
						t.Errorf("%s was carried out %d times", step, n)
					}
				}
			}
		})
	}
}

// TestRecoveryWhileTheRunIsAlive: the janitor was called although the run lives, at any moment of it.
func TestRecoveryWhileTheRunIsAlive(t *testing.T) {
	for _, s := range stages() {
		t.Run(s.name, func(t *testing.T) {
			for after := 0; after < 40; after += stride(t) {
				w, m := s.world(t)
				m.proceed(after)
				_, _ = w.settleOnce(w.process("janitor"), m.runID)
				w.finish(m)
				w.settle(w.process("janitor"), m.runID)
			}
		})
	}
}

func TestARecoveredDeployLeavesAJournal(t *testing.T) {
	w, m := stages()[1].world(t)
	m.until(m.atItem("Reader"))
	w.deadHolders["process-1"] = true
	m.buried()
	w.failed(w.header(m.runID), journaled(state.ReasonInterrupted, 3), awaits(1)) // the old half of Replaced
	seg := w.journal().Segments[0]
	if seg.RunID != m.runID || seg.InitialDeploy || seg.FailedOperations != nil {
		t.Errorf("got the segment %+v, want one of this run that is not a first deploy and has no failed operations", seg)
	}
	got := map[string]string{}
	for _, op := range seg.Operations {
		got[op.LogicalID] = op.ChangeType
	}
	same(w, "operations", map[string]string{"Changed": "UPDATE", "New": "CREATE", "Replaced": "UPDATE"}, got)
}

func TestARunThatNeverBeganIsRecovered(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.stop()
	w.settle(w.engine, m.runID)
	var current step.Step
	if err := w.call(w.engine.HandlePlanner, run.PlannerInput{Action: run.ActionOpen, RunID: m.runID, Proceed: true}, &current); err != nil || current.Kind != step.Refused {
		t.Errorf("a late Open answers %+v, %v", current, err)
	}
	w.sound(m.runID)
}

// TestRecoveryWhileTheRunOpens: Open holds the lock and plans when its run is settled and closed.
func TestRecoveryWhileTheRunOpens(t *testing.T) {
	for _, at := range []string{"put cdkd/App/eu-west-1/lock.json", "set head", "plan.json", "update header OPEN"} {
		w := newWorld(t, at)
		m := w.submitDeploy(before())
		w.faults.meanwhile(at, func() { w.settle(w.process("janitor"), m.runID) })
		w.failed(w.finish(m), lives(0))
		w.succeeded(w.deploy(before()))
	}
}

func TestALiveRunKeepsOthersOut(t *testing.T) {
	w, m := interrupted(t)
	second := w.submitDeploy(after())
	w.failed(w.finishOnly(second), summary("stack App is locked"))
	w.succeeded(w.finish(m))
}

func TestARunWaitsForItsPredecessorToBeRecovered(t *testing.T) {
	w, m := interrupted(t)
	m.diesIn("Changed", runlog.OpSucceeded)
	m.stop() // its provisioner may still be at work for the time of its lease
	w.engine = w.process("process-2")
	second := w.submitDeploy(before())
	w.succeeded(w.finish(second))
	if !slices.Contains(kinds(second), step.Wait) {
		t.Error("it has not waited")
	}
	w.sound(m.runID)
}

func TestALockOfAnotherToolIsRespected(t *testing.T) {
	for name, body := range map[string]string{
		"cdkd's":                         `{"owner":"golden@vm:1","timestamp":1,"expiresAt":2,"operation":"deploy"}`,
		"broken":                         `{`,
		"one of a run that nobody knows": `{"owner":"me@host:slipway:gone","timestamp":1,"expiresAt":2}`,
	} {
		w := newWorld(t, name)
		w.lock("App", body)
		w.failed(w.deploy(before()), lives(0))
		equal(w, body, w.objects.Bodies("")[w.states.LockKey("App", region)], "the lock is now %q")
	}
}

func TestALostLockStopsTheRun(t *testing.T) {
	w, m := interrupted(t)
	w.unlock("App")
	must(w.states.Acquire(context.Background(), "App", region, "golden@vm:1", "deploy"))(t)
	m.until(m.atNext)
	_, err := m.plan()
	equal(t, run.ErrorLockLost, failure(err), "it has failed with %s")
	m.stop()
	saved := must(w.states.ETag(t.Context(), "App", region))(t)
	equal(t, false, must(w.settleOnce(w.engine, m.runID))(t).Settled, "the recovery has ended without the lock: %v")
	equal(t, saved, must(w.states.ETag(t.Context(), "App", region))(t), "the state was written without the lock, as %s")
	equal(t, "golden@vm:1", must(w.states.ReadLock(t.Context(), "App", region))(t).Owner, "the new holder's lock is that of %s")
	w.unlock("App")
	w.settle(w.engine, m.runID)
	w.failed(w.header(m.runID))
	equal(t, true, w.header(m.runID).LockLost, "the header records the lost lock: %v")
}

func TestARunOfAControlPlaneFirstRecoversAPredecessorThatWasUnlocked(t *testing.T) {
	w, m := interrupted(t)
	m.diesIn("Changed", runlog.OpSucceeded)
	m.stop()
	w.unlock("App")
	w.clk.Advance(time.Hour)
	w.engine = w.process("process-2")
	w.engine.Wake = func(context.Context, string) error { return nil }
	second := w.submitDeploy(before())
	second.until(second.atNext)
	equal(t, runlog.StatusClosed, w.header(m.runID).Status, "the predecessor is %s when its successor has a plan")
}

func TestARecoveredRollbackKeepsWhatItHasNotReverted(t *testing.T) {
	w, m := stages()[2].world(t)
	m.until(m.atItem("Replaced.undo"))
	w.deadHolders["process-1"] = true
	m.buried()
	w.failed(w.header(m.runID), journaled(state.ReasonRollingBack, 3))
	w.succeeded(w.deploy(after()))
}

func TestARollbackOperationIsRecovered(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	w.cloud.script("update Reader", script{fails: failsFirst()})
	m := w.submitDeploy(after())
	m.until(m.atItem("Replaced.undo"))
	m.diesIn("Replaced.undo", runlog.OpSucceeded)
	w.deadHolders["process-1"] = true
	m.buried()
	if got := w.record("App").Resources["Replaced"]; got == nil || got.Properties["FifoTopic"] != nil {
		t.Errorf("the old half was not taken up again: %+v", got)
	}
	equal(t, 1, w.cloud.effects()["delete Replaced"], "the new half was deleted under %d tokens")
}

// TestAProcessRecoversNothingThatItIsStillWorkingOn: an execution is stopped, and what it had begun goes on in the process that
// settles it. Whoever made the call again now could meet its effect after others have taken it back.
func TestAProcessRecoversNothingThatItIsStillWorkingOn(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{})}))
	m.until(m.atItem("A"))
	settle := func() run.Settled { return must(w.settleOnce(w.engine, m.runID))(t) }
	w.cloud.script("create A", script{before: func() {
		w.cloud.script("create A", script{})
		m.stop()
		if s := settle(); s.Settled || s.Seconds != 1 || len(w.cloud.exists()) != 0 {
			t.Errorf("while the call is under way: %+v, %v", s, w.cloud.exists())
		}
	}})
	if _, err := m.provision(w.engine, "A"); failure(err) != run.ErrorFenced {
		t.Errorf("its result is taken: %v", err)
	}
	if s := settle(); !s.Settled {
		t.Errorf("after the call: %+v", s)
	}
	w.sound(m.runID)
}

func TestARunWithoutItsLockIsRecoveredWhereItsStateHasMoved(t *testing.T) {
	const own = "999999999999"
	w, m := stages()[1].world(t)
	m.until(m.atItem("Reader"))
	w.deadHolders["process-1"] = true
	w.unlock("App")
	// A run of the bucket's own account moves the stack, and saves its own under the same keys.
	// Its list of open runs lags, so it does not see the run.
	w.engine.States.Account, w.states.Account, w.strays = own, own, true
	ref := addrs.StackRef{Account: own, Region: region, Name: "App"}
	lagging := &memory.RunLog{}
	h := must(lagging.CreateRun(t.Context(), runlog.Header{RunID: "mover", Stack: ref, Owner: state.Owner("me", "mover")}))(t)
	must(w.states.Acquire(t.Context(), "App", region, h.Owner, "deploy"))(t)
	must(stackstate.Mover{Bucket: stackstate.New(w.states, w.log), Log: lagging}.MakeRoom(t.Context(), h, ref, account))(t)
	must(w.states.SaveWithSidecar(t.Context(), state.Save{
		Record: &state.Record{StackName: "App", Region: region, Resources: map[string]*state.Resource{}, Outputs: map[string]any{}},
		Next:   state.Generation{Account: own},
	}))(t)
	m.stop()
	w.settle(w.engine, m.runID)
	equal(t, 0, len(w.record("App").Resources), "the stack of the own account has %d resources")
	moved, _, err := w.states.OfAccount(account).Load(t.Context(), "App", region)
	if err != nil || moved.Resources["New"] == nil {
		t.Errorf("the moved state lacks what the run has created: %v", err)
	}
}
