package statecmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/pace"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const roundTrip = 100 * time.Millisecond

// distantQueues reads queues that have drifted. Each read takes a round trip, and those above the limit are throttled.
type distantQueues struct {
	provider.Provider
	limit *rate.Limiter
}

func (p distantQueues) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	time.Sleep(roundTrip)
	if p.limit != nil && !p.limit.Allow() {
		return provider.Snapshot{}, &provider.Error{Kind: provider.KindThrottled, Message: "slow down"}
	}
	return provider.Snapshot{Properties: map[string]any{"DelaySeconds": "2"}}, nil
}

// addStacks saves the stacks S00, S01 and so on, each with some queues.
func (w *world) addStacks(n, queues int) (names []string) {
	for i := range n {
		rec := &state.Record{StackName: fmt.Sprintf("S%02d", i), Region: region, Resources: map[string]*state.Resource{}}
		for k := range queues {
			sent := map[string]any{"DelaySeconds": "1"}
			rec.Resources[fmt.Sprint("Queue", k)] = &state.Resource{
				PhysicalID: fmt.Sprint(rec.StackName, "-", k), ResourceType: "AWS::SQS::Queue", Properties: sent, ObservedProperties: sent,
			}
		}
		_, err := w.engine.States.Save(w.Context(), rec, "")
		w.must(err)
		names = append(names, rec.StackName)
	}
	return names
}

// submitAll submits a command for some stacks. It waits for locks for up to a minute.
func (w *world) submitAll(command runlog.Command, names []string) string {
	now := w.engine.Clock.Now()
	req := request.Request{
		RunID: run.NewRunID(now), Version: request.Version, Command: command, Options: request.Options{Task: &request.Task{}, WaitForLock: 60},
		Submitted: request.Submitted{Region: region, CreatedAt: now},
	}
	for _, name := range names {
		req.Stacks = append(req.Stacks, request.Stack{StackRef: addrs.StackRef{Account: "1", Region: region, Name: name}})
	}

	h, err := w.engine.Submit(w.Context(), req)
	w.must(err)
	return h.RunID
}

// newDistantWorld returns a world for virtual time, in which each call takes a round trip.
func newDistantWorld(t *testing.T, queues provider.Provider) *world {
	w := newWorld(t)
	w.engine.Clock = clock.Real{}
	w.engine.Providers = &provider.Registry{Fallback: queues}
	w.engine.Objects = ahead.Store{Store: w.engine.Objects}
	w.engine.States.Objects = w.engine.Objects
	w.intercept(func(_ intercept.Call, do func() error) error {
		time.Sleep(roundTrip)
		return do()
	})
	return w
}

func (w *world) succeeded(id string) {
	w.Helper()
	if h := w.header(id); h.Result != runlog.ResultSucceeded {
		w.Fatalf("the run is %q, want success: %v", h.Result, h.Diagnostics)
	}
}

func TestTheRoundTripsOfATaskDoNotGrowWithItsStacks(t *testing.T) {
	for _, command := range []runlog.Command{tasks.Drift, tasks.DriftAccept, tasks.Import} {
		roundTrips := func(stacks int) (n int) {
			synctest.Test(t, func(t *testing.T) {
				w := newDistantWorld(t, distantQueues{})
				names := w.addStacks(stacks, 2)
				id := ""
				if command == tasks.Import {
					id = w.claim(command, "New")
				} else {
					id = w.submitAll(command, names)
				}

				began := time.Now()
				w.must(w.carry(id))
				n = int(time.Since(began) / roundTrip)
				w.succeeded(id)
			})
			return n
		}

		if few, many := roundTrips(2), roundTrips(12); many > few {
			t.Errorf("%s takes %d round trips for 12 stacks, and %d for 2", command, many, few)
		}
	}
}

// checkThrottled checks 400 queues in a service that accepts two reads a second, and returns the run.
func checkThrottled(t *testing.T) (*world, string) {
	buckets := &pace.Buckets{Clock: clock.Real{}}
	w := newDistantWorld(t, buckets.Wrap(distantQueues{limit: rate.NewLimiter(2, 2)}))
	id := w.submitAll(tasks.Drift, w.addStacks(20, 20))
	w.must(w.carry(id))
	return w, id
}

func TestThrottlingDelaysADriftCheckAndLeavesNothingUnchecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id := checkThrottled(t)
		w.succeeded(id)

		stored, err := run.TaskReport(t.Context(), w.engine, id)
		w.must(err)
		var report tasks.DriftReport
		w.must(json.Unmarshal(stored.Body, &report))
		for i, stack := range report.Stacks {
			if want := fmt.Sprintf("S%02d", i); stack.Stack != want {
				t.Errorf("stack %d of the report is %s, want %s", i, stack.Stack, want)
			}
		}
		if got := report.Drifted(); got != 400 {
			t.Errorf("the check has found %d drifted queues, want 400", got)
		}
	})
}

func TestALongDriftCheckReportsItsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id := checkThrottled(t)

		events, err := w.engine.Log.Events(t.Context(), id, "")
		w.must(err)
		reports := slices.DeleteFunc(events, func(e runlog.Event) bool { return e.Type != runlog.TaskProgress })
		if len(reports) < 20 {
			t.Fatalf("a check of several minutes has reported its progress %d times", len(reports))
		}
		for _, e := range reports {
			if !strings.HasSuffix(e.Message, " of 400 resources") {
				t.Errorf("the progress is %q, want it to count all resources", e.Message)
			}
		}
	})
}

// holders returns for each stack who has its lock: "rival", "task" or "-".
func (w *world) holders(names []string) string {
	var list []string
	for _, name := range names {
		switch held, err := w.engine.States.ReadLock(w.Context(), name, region); {
		case state.IsNotFound(err):
			list = append(list, "-")
		case held.Owner == "rival":
			list = append(list, "rival")
		default:
			list = append(list, "task")
		}
	}
	return strings.Join(list, " ")
}

func TestATaskWaitsForALockWithoutTheLaterOnesWhereverItCrashes(t *testing.T) {
	for n := 1; ; n++ {
		w := newWorld(t)
		w.alive = true
		names := w.addStacks(5, 1)
		id := w.submitAll(tasks.DriftAccept, names)

		// The rival takes the third lock after the task has found them all free.
		rivalsStore := &state.Store{Objects: w.objects, Clock: w.engine.Clock}
		rival := sync.OnceValue(func() *state.Lock {
			held, err := rivalsStore.Acquire(t.Context(), names[2], region, "rival", "deploy")
			w.must(err)
			return held
		})
		crash := &testworld.Crash{After: n}
		w.intercept(func(c intercept.Call, do func() error) error {
			if c.Writes && c.Of == rivalsStore.LockKey(names[0], region) {
				rival()
			}
			return crash.Intercept(c, do)
		})
		_, _ = w.plan(run.ActionOpen, id) // It may crash.
		w.heal()
		held := rival()

		if crash.Dead {
			next, err := w.plan(run.ActionOpen, id)
			w.must(err)
			if next.Kind != step.Wait {
				t.Fatalf("dead at write %d: the next step is %s, want a wait", n, next.Kind)
			}
		}
		if got, want := w.holders(names), "task task rival - -"; got != want {
			t.Fatalf("dead at write %d: the locks have the holders %q, want %q", n, got, want)
		}

		w.must(held.Release(t.Context()))
		w.must(w.carry(id))
		w.succeeded(id)
		if got, want := w.holders(names), "- - - - -"; got != want {
			t.Fatalf("dead at write %d: the run has left the holders %q, want %q", n, got, want)
		}
		if !crash.Dead {
			return
		}
	}
}

func TestAWaitingTaskDoesNotTouchTheLaterLocks(t *testing.T) {
	w := newWorld(t)
	names := w.addStacks(3, 1)
	_, err := w.engine.States.Acquire(t.Context(), names[1], region, "rival", "deploy")
	w.must(err)

	w.intercept(func(c intercept.Call, do func() error) error {
		if c.Writes && c.Of == w.engine.States.LockKey(names[2], region) {
			t.Errorf("the task has made a %s of %s", c.Name, c.Of)
		}
		return do()
	})
	w.must(w.carry(w.submitAll(tasks.DriftAccept, names)))
}

func TestOfTwoTasksThatWantTheSameStacksAtOnceOneGetsThemAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newDistantWorld(t, distantQueues{})
		w.alive = true
		names := w.addStacks(12, 1)
		ids := []string{w.submitAll(tasks.DriftAccept, names), w.submitAll(tasks.DriftAccept, names)}

		var turns sync.WaitGroup
		for _, id := range ids {
			turns.Go(func() {
				if _, err := w.plan(run.ActionOpen, id); err != nil {
					t.Error(err)
				}
			})
		}
		turns.Wait()

		if w.header(ids[0]).Result == "" && w.header(ids[1]).Result == "" {
			t.Errorf("both tasks wait, with the locks %s", w.holders(names))
		}
	})
}
