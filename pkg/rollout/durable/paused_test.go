package durable

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// oneDead is a fake run.Executions in which the process named "dead" has exited and all other processes are alive.
type oneDead struct{ run.Executions }

func (oneDead) HolderAlive(_ context.Context, holder string) bool { return holder != "dead" }

func TestARolloutIsPausedOnlyIfItsProcessHasEnded(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.engine.Runs.Executions = oneDead{w.engine.Runs.Executions}
		for holder, want := range map[string]bool{"dead": true, "alive": false, "": false} {
			_, err := w.engine.Runs.Objects.Put(t.Context(), openKey(w.order.ID), []byte(`{"holder":"`+holder+`"}`), objectstore.Condition{})
			w.must(err)
			if paused, err := w.engine.Paused(t.Context(), w.order.ID); paused != want || err != nil {
				t.Errorf("with the holder %q, Paused returns %t, %v", holder, paused, err)
			}
		}
	})
}

func TestARolloutThatWaitsForADecisionIsPausedOnlyOnceItHasOne(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.begin(approval)
		synctest.Wait()
		objects := w.engine.Runs.Objects
		running, err := objects.Get(t.Context(), openKey(id))
		w.must(err)
		_, err = objects.Put(t.Context(), openKey(id), []byte(`{"holder":"dead"}`), objectstore.Condition{})
		w.must(err)
		w.engine.Runs.Executions = oneDead{w.engine.Runs.Executions}

		if paused, err := w.engine.Paused(t.Context(), id); paused || err != nil {
			t.Errorf("before the decision, Paused returns %t, %v", paused, err)
		}
		_, err = write(t.Context(), w.engine, decisionKey(id, "reply-1"), &spec.Decision{Reply: "reply-1", Result: overtaken}, "")
		w.must(err)
		if paused, err := w.engine.Paused(t.Context(), id); !paused || err != nil {
			t.Errorf("after the decision, Paused returns %t, %v", paused, err)
		}

		_, err = objects.Put(t.Context(), openKey(id), running.Body, objectstore.Condition{})
		w.notify(err)
		w.ends("PARTIAL", "")
	})
}
