package run_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// timeout is a template of one queue.
func timeout(seconds string) object {
	return resources(object{"A": queue(object{"VisibilityTimeout": seconds})})
}

// hasTimeout fails unless the record and the cloud say the same of the queue.
func hasTimeout(w *world, want string) {
	w.Helper()
	is := w.record("App").Resources["A"]
	if is.Properties["VisibilityTimeout"] != want || w.cloud.live[is.PhysicalID].Properties["VisibilityTimeout"] != json.Number(want) {
		w.Errorf("A is recorded as %v and is %v, want %s", is.Properties, w.cloud.live[is.PhysicalID].Properties, want)
	}
	if j := w.journal(); j != nil {
		w.Errorf("the last deploy has succeeded, and there is a rollback journal: %+v", j.Segments)
	}
}

func TestADelayedRecoveryDoesNotOverwriteTheNextDeploy(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	m.until(m.atNext)
	m.stop()
	w.faults.meanwhile("get cdkd/App/eu-west-1/lock.json", func() {
		w.settle(w.process("process-2"), m.runID)
		w.deploy(timeout("2"))
	})
	w.settle(w.engine, m.runID)
	hasTimeout(w, "2")
}

func TestADelayedRecoveryDoesNotRestoreTheJournalThatTheNextDeployHasDeleted(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	m.until(m.atNext)
	m.stop()
	w.faults.meanwhile("get cdkd/App/eu-west-1/rollback-journal.json", func() {
		w.settle(w.process("process-2"), m.runID)
		w.deploy(timeout("2"))
	})
	w.settle(w.engine, m.runID)
	hasTimeout(w, "2")
}

func TestADelayedPlannerDoesNotOverwriteTheNextDeploy(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	m.until(m.atNext)
	w.faults.meanwhile("head cdkd/App/eu-west-1/state.json", func() {
		m.stop()
		w.settle(w.process("process-2"), m.runID)
		w.deploy(timeout("2"))
	})
	if step, err := m.ask(w.engine, m.next.Decision); failure(err) != run.ErrorLockLost {
		t.Errorf("it decides %+v, %v", step, err)
	}
	hasTimeout(w, "2")
}

// TestAFirstStateThatIsSavedLateNamesNothingThatIsGone: the put of a stack's first record is held up until others have
// settled the run and destroyed the stack. Its condition, that there is no record, holds again.
func TestAFirstStateThatIsSavedLateNamesNothingThatIsGone(t *testing.T) {
	for name, next := range map[string]func(w *world){
		"destroyed": func(w *world) { w.destroy() },
		"retained": func(w *world) {
			w.destroy()
			w.cloud.live["kept"] = thing{Type: "AWS::SQS::Queue", LogicalID: "A", Properties: object{}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.cloud.script("create A", script{id: "kept"})
			m := w.submitDeploy(timeout("1"))
			m.until(m.atNext)
			w.faults.meanwhile("put cdkd/App/eu-west-1/state.json", func() {
				m.stop()
				w.settle(w.process("process-2"), m.runID)
				next(w)
			})
			if step, err := m.ask(w.engine, m.next.Decision); !errors.Is(err, runlog.ErrFenced) {
				t.Errorf("it decides %+v, %v", step, err)
			}
			w.accounted()
			rec := w.record("App")
			if _, live := w.cloud.live["kept"]; live != (rec != nil) {
				t.Errorf("the record is %+v", rec)
			}
		})
	}
}

// TestACustomResourceWhoseStackIsGoneIsNotRecordedLate: nobody can read it, and whoever has closed the run has recorded it.
func TestACustomResourceWhoseStackIsGoneIsNotRecordedLate(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f"}}}))
	m.until(m.atNext)
	w.faults.meanwhile("put cdkd/App/eu-west-1/state.json", func() {
		m.stop()
		w.clk.Advance(time.Second)
		w.settle(w.process("process-2"), m.runID)
		w.destroy()
	})
	if step, err := m.ask(w.engine, m.next.Decision); !errors.Is(err, runlog.ErrFenced) {
		t.Errorf("it decides %+v, %v", step, err)
	}
	w.holds(w.header(m.runID), unrecorded, lives(0))
}

// TestACustomResourceStaysInTheStateThatADuplicateInvocationSaved: of two that fold a dead run alike, the second finds its own
// words in the record of the first, who has closed the run by then.
func TestACustomResourceStaysInTheStateThatADuplicateInvocationSaved(t *testing.T) {
	for _, held := range []string{"put cdkd/App/eu-west-1/state.json", "header "} {
		w := newWorld(t)
		m := w.submitDeploy(resources(object{"A": object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f"}}}))
		m.until(m.atNext)
		m.stop()
		twin := func() { w.settle(w.process("process-2"), m.runID) }
		if held == "header " { // the first has saved, and does not know yet whether the run still is its own
			w.faults.meanwhile("put cdkd/App/eu-west-1/state.json", func() { w.faults.meanwhile("header "+m.runID, twin) })
		} else {
			w.faults.meanwhile(held, twin)
		}
		w.settle(w.engine, m.runID)
		if rec := w.record("App"); rec == nil || rec.Resources["A"] == nil {
			t.Errorf("held up before %q, the record is %+v", held, rec)
		}
	}
}

// TestADeletedStateIsRebuiltFromTheExistingResources: another tool removes the record of a run that goes on, and one of
// the two resources in it after the run has looked at them.
func TestADeletedStateIsRebuiltFromTheExistingResources(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{}), "C": with(topic(object{}), object{"DependsOn": []any{"A", "B"}})}))
	m.until(func() bool { return w.header(m.runID).StateETag != "" })
	gone := w.record("App").Resources["A"].PhysicalID
	w.deleteRecord()
	w.faults.meanwhile("put cdkd/App/eu-west-1/state.json", func() { delete(w.cloud.live, gone) })
	w.succeeded(w.finish(m), recorded("B", "C"))
}

// TestARunIsRecoveredWhoseStateWasSavedAndRemoved: a run dies after it has saved the stack's first record and before its
// header says so; somebody frees its lock and destroys the stack. What it had made is gone when it is settled.
func TestARunIsRecoveredWhoseStateWasSavedAndRemoved(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	m.until(m.atNext)
	w.faults.on = "put slipway/runs/" + m.runID + "/decisions/00002.json"
	w.faults.dies = true
	m.step()
	m.stop()
	w.faults.revive()
	if w.record("App") == nil || w.header(m.runID).StateETag != "" {
		t.Fatalf("the record is %+v, the header %+v", w.record("App"), w.header(m.runID))
	}
	w.unlock("App")
	w.finish(w.submit(order{command: runlog.CommandDestroy}))
	w.settle(w.process("janitor"), m.runID)
	if rec := w.record("App"); rec != nil && len(rec.Resources) > 0 {
		t.Errorf("the record names %v", resourceIDs(rec))
	}
}

func TestAnOpenThatIsDelayedLeavesNoLock(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	w.faults.meanwhile("put cdkd/App/eu-west-1/lock.json", func() { w.settle(w.process("process-2"), m.runID) })
	m.step()
	w.sound(m.runID)
	w.failed(w.header(m.runID), lives(0))
}

func TestADeployFromAPlanThatWasNeverMadeIsRefused(t *testing.T) {
	w := newWorld(t)
	o := order{template: timeout("1"), change: func(r *request.Request) { r.PlanRun = "20261129T210000000Z-00000000" }}
	w.failed(w.finish(w.submit(o)), summary("run 20261129T210000000Z-00000000 has no plan"))
}

func TestAResourceThatIsRecordedAfterThePlanKeepsAName(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(timeout("1"))
	m.open()
	theirs := map[string]any{"VisibilityTimeout": "9"}
	w.cloud.live["theirs"] = thing{Type: "AWS::SQS::Queue", LogicalID: "A", Properties: theirs}
	rec := &state.Record{StackName: "App", Region: region, Resources: map[string]*state.Resource{
		"A": {PhysicalID: "theirs", ResourceType: "AWS::SQS::Queue", Properties: theirs},
	}}
	must(w.states.Save(t.Context(), rec, ""))(t)
	w.finish(m)
}

func TestTheRemnantOfAFailedCreateIsDeletedBeforeTheNextCreate(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{id: "the-name", remnant: true, fails: fails(provider.KindFailed)})
	w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
	w.deploy(timeout("1"))
	same(w, "what awaits its cleanup", []string{"the-name"}, w.pending("App"))
	w.cloud.forget()
	w.cloud.script("create A", script{id: "the-name"})
	w.cloud.script("delete A", script{})
	w.succeeded(w.deploy(timeout("1")), did(counts{Created: 1, Deleted: 1}), calls("delete A", "create A"))
	same(w, "what exists", []string{"the-name"}, w.cloud.exists())
}

func TestARollbackDoesNotMissTheRemnantOfAFailedCreation(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"B": topic(object{})}))
	both := resources(object{"A": queue(object{}), "B": topic(object{}), "C": topic(object{"DisplayName": ref("A")})})
	w.cloud.script("create A", script{id: "the-name", remnant: true, fails: fails(provider.KindFailed)})
	w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
	w.deploy(both)
	w.cloud.script("create A", script{})
	w.cloud.script("delete A", script{})
	w.cloud.script("create C", script{fails: fails(provider.KindFailed)})
	w.failed(w.deploy(both), recorded("B"))
}

func TestNoCallOutlivesItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cloud.around = func(ctx context.Context, _ string, _ provider.Request, _ try) (provider.Progress, error) {
			<-ctx.Done()
			return provider.Progress{}, ctx.Err()
		}
		m := w.submitDeploy(timeout("1"))
		m.until(m.atItem("A"))
		began := time.Now()
		if status, err := m.provision(w.engine, "A"); failure(err) != run.ErrorUnavailable {
			t.Errorf("it answers %+v, %v", status, err)
		}
		op, err := w.log.Op(t.Context(), m.runID, "A")
		if err != nil || op.Status != runlog.OpIntent {
			t.Fatalf("the operation is %+v, %v", op, err)
		}
		if took := time.Since(began); took > op.Lease.Until.Sub(op.StartedAt) {
			t.Errorf("the call took %s, its lease was for %s", took, op.Lease.Until.Sub(op.StartedAt))
		}
	})
}

// The next stack under the same keys would continue such a journal, although it may be the stack of another account.
func TestRecoveryLeavesNoJournalForADestroyedStack(t *testing.T) {
	w, m := stages()[1].world(t)
	m.until(m.atItem("Reader"))
	m.stop()
	w.unlock("App")
	w.strays = true // the destroy does not know the resources that the run has not saved yet
	w.destroy()
	clear(w.cloud.live)
	w.settle(w.process("janitor"), m.runID)
	if rec, journal := w.record("App"), w.journal(); rec != nil || journal != nil {
		t.Errorf("the state is %+v, and the journal is %+v", rec, journal)
	}
}
