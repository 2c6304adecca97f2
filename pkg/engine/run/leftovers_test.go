package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestLeftoversWithOneNameAreDistinguishedByType(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{id: "one-name"})
	w.deploy(one("A", topic(object{})))
	w.cloud.script("delete A", script{fails: fails(provider.KindFailed)})
	// The queue has the name of the topic that can't be removed, and can't be removed either.
	for i, r := range []object{queue(object{}), topic(object{"FifoTopic": true}), queue(object{"FifoQueue": true})} {
		w.cloud.script("create A", script{id: []string{"one-name", "other", "third"}[i]})
		w.partial(w.deploy(one("A", r)))
	}
	types := map[string]int{}
	sidecar := w.sidecar()
	for _, old := range sidecar.Cleanup {
		if old.Resource.PhysicalID == "one-name" {
			types[old.Resource.ResourceType]++
		}
	}
	if types["AWS::SNS::Topic"] != 1 || types["AWS::SQS::Queue"] != 1 {
		t.Fatalf("of the name are to be removed: %v", types)
	}
	w.cloud.script("delete A", script{})
	w.cloud.forget()
	w.succeeded(w.deploy(one("A", queue(object{"FifoQueue": true}))))
	equal(t, 3, len(w.cloud.steps("delete A")), "%d leftovers were removed")
	empty(t, w.pending("App"), "%v is still to be removed")
}

// TestAnOldResourceIsDeletedBeforeItsNameIsReused: a rename whose cleanup was cancelled is reverted. The old resource still has
// the name, so it is used again, or deleted first if it does not fit.
func TestAnOldResourceIsDeletedBeforeItsNameIsReused(t *testing.T) {
	named := func(name string) object {
		name, fifo := strings.CutSuffix(name, " as FIFO")
		if fifo {
			return one("A", topic(object{"TopicName": name, "FifoTopic": true}))
		}
		return one("A", topic(object{"TopicName": name}))
	}
	for name, want := range map[string][]string{
		"first":         {"delete A"},
		"first as FIFO": {"delete A", "create A", "delete A"}, // its old half, then what is recorded now
		"third":         {"create A", "delete A", "delete A"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.deploy(named("first"))
			m := w.submitDeploy(named("second"))
			m.until(func() bool { return len(w.cloud.steps("create A")) == 2 && m.atNext() })
			w.cancel(m.runID)
			w.cut(w.finish(m))
			if left := w.pending("App"); len(left) != 1 {
				t.Fatalf("waiting for their cleanup: %v", left)
			}
			w.cloud.forget()
			w.succeeded(w.deploy(named(name)))
			same(w, "calls", want, stepsOf(w))
		})
	}
}
