package durable

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// beginPoll starts a rollout that reads an object every minute, for at most ten minutes, until a check passes. Each read returns the
// number of reads so far. afterRead runs before each read returns.
func (w *world) beginPoll(check string, afterRead func()) {
	w.order.Functions["get_object"] = spec.Function{ARN: "get_object"}
	w.function = func(string) (string, error) {
		afterRead()
		return fmt.Sprintf("[200, {}, %d]", len(w.calls)), nil
	}
	w.driver(
		"web = dict(agent_id = 1, api_version = 'v1', kind = 'Pod', namespace = 'shop', name = 'web')",
		fmt.Sprintf("if not gather(poll(get_object, %q, web, time.minute, 10 * time.minute)):", check),
		" return failure('com.x.reason.late', 'the poll has timed out')",
	)
	w.begin(own)
}

func TestAPollMakesEachAttemptOnce(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.twice = true
		w.beginPoll("ret[2] >= 4", func() {})
		if s := w.ends("SUCCEEDED", ""); len(w.calls) != 4 || s.FinishedAt.Sub(s.StartedAt) < 3*time.Minute {
			t.Errorf("it made %d attempts in %s", len(w.calls), s.FinishedAt.Sub(s.StartedAt))
		}
	})
}

func TestAPollTimesOutInElapsedTime(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.beginPoll("false", func() { time.Sleep(4 * time.Minute) })
		if s := w.ends("late", "timed out"); len(w.calls) != 2 || s.FinishedAt.Sub(s.StartedAt) != 10*time.Minute {
			t.Errorf("it made %d attempts in %s", len(w.calls), s.FinishedAt.Sub(s.StartedAt))
		}
	})
}

func TestACancellationEndsAPoll(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		w.beginPoll("false", func() {})
		time.Sleep(90 * time.Second)
		w.notify(w.engine.Cancel(w.t.Context(), id, "ann"))
		if s := w.ends("cancelled", "ann"); len(w.calls) != 2 || s.FinishedAt.Sub(s.StartedAt) != 90*time.Second {
			t.Errorf("it made %d attempts in %s", len(w.calls), s.FinishedAt.Sub(s.StartedAt))
		}
	})
}

func TestAnAttemptWhoseResultIsLostIsRepeated(t *testing.T) {
	runInVirtualTime(t, func(w *world) {
		// cut simulates an S3 outage while it is true. The outage begins during the first poll, and lasts until the rollout next advances.
		var cut atomic.Bool
		objects := w.engine.Runs.Objects
		w.engine.Runs.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			if cut.CompareAndSwap(true, c.Writes) {
				return errors.New("cut off")
			}
			return do(objects)
		})
		w.beginPoll("true", func() { cut.Store(len(w.calls) == 1) })
		w.ends("SUCCEEDED", "")
		if len(w.calls) != 2 {
			t.Errorf("the object was read %d times, want 2", len(w.calls))
		}
	})
}
