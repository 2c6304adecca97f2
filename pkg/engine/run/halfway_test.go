package run_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// halfUpdated is a stack whose update fails after the service has taken over a part of it.
func halfUpdated(t *testing.T) (w *world, old, next object) {
	w = newWorld(t)
	old = one("A", topic(object{"DisplayName": "one", "SignatureVersion": "1"}))
	next = one("A", topic(object{"DisplayName": "two", "SignatureVersion": "2"}))
	w.deploy(old)
	w.cloud.script("update A", script{fails: fails(provider.KindInvalid), leaves: object{"DisplayName": "two", "SignatureVersion": "1"}})
	return w, old, next
}

func TestAnUpdateThatFailsHalfwayIsRecordedAsFarAsItHasCome(t *testing.T) {
	w, old, next := halfUpdated(t)
	w.failed(w.deploy(next, noRollback))
	same(w, "the record", map[string]any{"DisplayName": "two", "SignatureVersion": "1"}, w.record("App").Resources["A"].Properties)
	w.cloud.script("update A", script{})
	w.succeeded(w.deploy(old), did(counts{Updated: 1}))
	id := w.record("App").Resources["A"].PhysicalID
	same(w, "what is live", object{"DisplayName": "one", "SignatureVersion": "1"}, w.cloud.live[id].Properties)
}

func TestARunThatEndsBetweenTwoAttemptsRecordsTheProgressOfAnUpdate(t *testing.T) {
	for _, cancelled := range []bool{false, true} {
		w, _, next := halfUpdated(t)
		half := object{"DisplayName": "two", "SignatureVersion": "1"}
		w.cloud.script("update A", script{fails: fails(provider.KindUnavailable), leaves: half})
		m := w.submitDeploy(next)
		m.until(m.atNext)
		if cancelled {
			w.cancel(m.runID)
			w.finish(m)
		} else {
			m.buried()
		}
		same(w, "the record", half, w.record("App").Resources["A"].Properties)
	}
}

func TestAFailedUpdateWhoseResourceCannotBeReadIsSentAgain(t *testing.T) {
	for name, fail := range map[string]func(w *world, next object){
		"its last attempt fails": func(w *world, next object) { w.failed(w.deploy(next, noRollback)) },
		"its rollback fails too": func(w *world, next object) { w.failed(w.deploy(next)) },
		"its run ends between two attempts": func(w *world, next object) {
			w.cloud.script("update A", script{fails: fails(provider.KindUnavailable), leaves: object{"DisplayName": "two", "SignatureVersion": "1"}})
			m := w.submitDeploy(next)
			m.until(m.atNext)
			m.buried()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, old, next := halfUpdated(t)
			readable := w.cloud.unread
			w.cloud.unread = func(context.Context, provider.Request) *provider.Error { return fails(provider.KindThrottled)(1) }
			fail(w, next)
			same(w, "the unsettled properties", []string{"DisplayName", "SignatureVersion"}, w.record("App").Resources["A"].UnsettledProperties)
			w.cloud.unread = readable
			w.cloud.script("update A", script{})
			w.succeeded(w.deploy(old), did(counts{Updated: 1}))
			same(w, "what is live", object{"DisplayName": "one", "SignatureVersion": "1"}, w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties)
			w.succeeded(w.deploy(old), did(counts{Unchanged: 1}))
		})
	}
}

func TestAFailedUpdateOfAResourceThatIsGoneOrHasNoReadLeavesItsEntry(t *testing.T) {
	for _, kind := range []provider.Kind{provider.KindNotFound, provider.KindUnsupported} {
		w, _, next := halfUpdated(t)
		before := w.record("App").Resources["A"]
		w.cloud.unread = func(context.Context, provider.Request) *provider.Error { return fails(kind)(1) }
		w.failed(w.deploy(next, noRollback))
		same(w, "the entry", before, w.record("App").Resources["A"])
	}
}

func TestAnUpdateThatFailsHalfwayIsRolledBack(t *testing.T) {
	w, _, next := halfUpdated(t)
	back, id := w.asNow(), w.record("App").Resources["A"].PhysicalID
	// The rollback's own update goes through.
	w.cloud.script("update A", script{leaves: object{"DisplayName": "two", "SignatureVersion": "1"}, fails: failsFirst()})
	w.failed(w.deploy(next), back)
	same(w, "what is live", object{"DisplayName": "one", "SignatureVersion": "1"}, w.cloud.live[id].Properties)
}

// TestADeleteThatIsAppliedLateDoesNotRemoveANewerResource: somebody frees the lock of a destroy in the middle of it,
// destroys the stack and deploys it again; then the first destroy is settled. What has its old name now is another one.
func TestADeleteThatIsAppliedLateDoesNotRemoveANewerResource(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{id: "named"})
	w.deploy(one("A", topic(object{})))
	m := w.submit(order{command: runlog.CommandDestroy})
	m.until(m.atItem("A"))
	m.step()
	m.stop()
	if _, live := w.cloud.live["named"]; live {
		t.Fatal("the destroy has deleted nothing")
	}
	w.unlock("App")
	other := w.submit(order{command: runlog.CommandDestroy})
	w.deadHolders["process-1"] = false
	w.finish(other)
	w.succeeded(w.deploy(one("A", topic(object{}))))
	w.settle(w.process("janitor"), m.runID)
	if rec := w.record("App"); rec == nil || rec.Resources["A"] == nil {
		t.Errorf("the record is %+v", rec)
	}
}
