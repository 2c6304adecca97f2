package statecmd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// world is an engine over memory, with a stack Web and a stack nested in it. Each has a queue that has drifted.
type world struct {
	*testing.T
	provider.Provider
	objects *memory.Objects
	engine  *run.Engine
	// before sees every call of a store, and makes it. A prefetch may call it after its turn has ended.
	before atomic.Pointer[func(c intercept.Call, do func() error) error]
	// alive: the executions of all runs go on.
	alive bool

	readTakes time.Duration
	delays    map[string]any
	updates   map[string]bool // by token
}

var family = []string{"Web", "Web~Kid"}

const region = "us-east-1"

func newWorld(t *testing.T) *world {
	clk := clocktest.NewFake(time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC))
	base := testworld.New(t)
	w := &world{T: t, objects: base.Objects, delays: map[string]any{}, updates: map[string]bool{}}
	w.heal()
	base.Intercept = func(c intercept.Call, do func() error) error { return (*w.before.Load())(c, do) }
	w.engine = base.Connect(&run.Engine{Clock: clk, Executions: w, Providers: &provider.Registry{Fallback: w}})
	w.engine.States.Clock = clock.Scaled{}
	for _, name := range family {
		sent := map[string]any{"DelaySeconds": "1"}
		rec := &state.Record{StackName: name, Region: region, Resources: map[string]*state.Resource{
			"Queue": {PhysicalID: name, ResourceType: "AWS::SQS::Queue", Properties: sent, ObservedProperties: sent},
		}}
		w.delays[name] = "2"
		if name == "Web" {
			rec.Resources["Kid"] = &state.Resource{PhysicalID: "kid", ResourceType: "AWS::CloudFormation::Stack"}
		}
		_, err := w.engine.States.Save(t.Context(), rec, "")
		w.must(err)
	}
	return w
}

func (w *world) intercept(f func(c intercept.Call, do func() error) error) { w.before.Store(&f) }

func (w *world) heal() { w.intercept(func(_ intercept.Call, do func() error) error { return do() }) }

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) Running(context.Context, string) (bool, error) { return w.alive, nil }
func (*world) HolderAlive(context.Context, string) bool        { return false }

func (w *world) Read(_ context.Context, req provider.Request) (provider.Snapshot, error) {
	w.engine.Clock.(*clocktest.Fake).Advance(w.readTakes)
	return provider.Snapshot{Properties: map[string]any{"DelaySeconds": w.delays[req.PhysicalID]}}, nil
}

func (w *world) Update(_ context.Context, req provider.Request) (provider.Progress, error) {
	w.updates[req.Token] = true
	return provider.Progress{Handle: &provider.Handle{}}, nil
}

func (w *world) Poll(_ context.Context, req provider.Request, _ provider.Handle) (provider.Progress, error) {
	w.delays[req.PhysicalID] = fmt.Sprint(req.Properties["DelaySeconds"])
	return provider.Progress{Done: true}, nil
}

func (w *world) submit(command runlog.Command, asked request.Task, patience int) string {
	return w.submitFor("Web", "", command, asked, patience)
}

func (w *world) submitFor(stack, templateKey string, command runlog.Command, asked request.Task, patience int) string {
	now := w.engine.Clock.Now()
	h, err := w.engine.Submit(w.Context(), request.Request{
		RunID: run.NewRunID(now), Version: request.Version, Command: command, Options: request.Options{Task: &asked, WaitForLock: patience},
		Submitted: request.Submitted{Region: region, CreatedAt: now},
		Stacks:    []request.Stack{{StackRef: addrs.StackRef{Account: "1", Region: region, Name: stack}, StackSubmitted: request.StackSubmitted{TemplateKey: templateKey}}},
	})
	w.must(err)
	return h.RunID
}

// plan invokes the planner function for a run.
func (w *world) plan(action, id string) (next step.Step, err error) {
	payload, err := json.Marshal(run.PlannerInput{Action: action, RunID: id, Decision: 1, Proceed: true})
	w.must(err)

	response, err := w.engine.HandlePlanner(w.Context(), payload)
	if err != nil {
		return next, err
	}
	w.must(json.Unmarshal(response, &next))
	return next, nil
}

// carry takes a few steps of a run as the state machine does.
func (w *world) carry(id string) error {
	next, err := w.plan(run.ActionOpen, id)
	for n := 0; err == nil && next.Kind == step.Wait && n < 5; n++ {
		next, err = w.plan(run.ActionNext, id)
	}
	if err == nil && next.Kind == step.Done {
		_, err = w.plan(run.ActionClose, id)
	}
	return err
}

func (w *world) header(id string) runlog.Header {
	h, err := w.engine.Log.Header(w.Context(), id)
	w.must(err)
	return h
}

// count counts the records of which something is true; one that is gone is nil.
func (w *world) count(is func(*state.Record) bool) (n int) {
	for _, name := range family {
		if rec, _, _ := w.engine.States.Load(w.Context(), name, region); is(rec) {
			n++
		}
	}
	return n
}

func accepted(rec *state.Record) bool {
	return rec.Resources["Queue"].ObservedProperties["DelaySeconds"] == "2"
}

// tidy checks that all runs are closed and no lock is left.
func (w *world) tidy(when string) {
	w.Helper()
	open, err := w.engine.Log.ListRuns(w.Context(), runlog.Filter{Open: true})
	w.must(err)
	for _, name := range family {
		if _, err := w.engine.States.ReadLock(w.Context(), name, region); len(open) > 0 || !state.IsNotFound(err) {
			w.Fatalf("%s: %d runs are open, and of the lock of %s is said: %v", when, len(open), name, err)
		}
	}
}

// dieAfter lets some writes through, loses the answer of the last, and fails every call from then on.
func (w *world) dieAfter(writes int) (died *bool) {
	crash := &testworld.Crash{After: writes}
	w.intercept(crash.Intercept)
	return &crash.Dead
}

// beforeWrite calls f before the nth write from now on.
func (w *world) beforeWrite(n int, f func()) {
	var writes atomic.Int64
	w.intercept(func(c intercept.Call, do func() error) error {
		if c.Writes && writes.Add(1) == int64(n) {
			f()
		}
		return do()
	})
}

func TestKilledAtAnyWriteAllStatesChangeOrNone(t *testing.T) {
	for _, c := range []struct {
		command runlog.Command
		input   string
		changed func(*state.Record) bool
	}{
		{tasks.DriftAccept, `{}`, accepted},
		{tasks.StateRemove, `{"stack":"Web"}`, func(rec *state.Record) bool { return rec == nil }},
		{tasks.StateRemove, `{"stack":"Web","logicalIds":["Kid"]}`, func(rec *state.Record) bool { return rec == nil || rec.StackName == "Web" && len(rec.Resources) == 1 }},
	} {
		for _, settled := range []bool{false, true} {
			for n := 1; ; n++ {
				w, when := newWorld(t), fmt.Sprintf("%s %s, dead at write %d, settled %t", c.command, c.input, n, settled)
				id := w.submit(c.command, request.Task{Input: []byte(c.input)}, 0)
				died := w.dieAfter(n)
				err := w.carry(id)
				if !*died {
					w.must(err)
					t.Logf("%s: it has no such write", when)
					break
				}
				w.heal()
				if settled {
					_, err := w.engine.Settle(functionroles.As(t.Context(), functionroles.Janitor), id)
					w.must(err)
				}
				w.must(w.carry(id))
				h := w.header(id)
				if done := h.Result == runlog.ResultSucceeded; w.count(c.changed) != map[bool]int{true: 2}[done] || !done && !settled {
					t.Fatalf("%s: %s with %d records changed: %v", when, h.Result, w.count(c.changed), h.Diagnostics)
				}
				w.tidy(when)
			}
		}
	}
}

func TestARevertThatIsRepeatedAnywhereSendsEachUpdateUnderOneToken(t *testing.T) {
	for n := 1; ; n++ {
		w := newWorld(t)
		id := w.submit(tasks.DriftRevert, request.Task{}, 0)
		died := w.dieAfter(n)
		_ = w.carry(id)
		w.heal()
		w.must(w.carry(id))
		if h := w.header(id); h.Result != runlog.ResultSucceeded || h.Counts.Updated != 2 || len(w.updates) != 2 || w.delays["Web~Kid"] != "1" {
			t.Fatalf("dead at write %d: %+v after %d updates to %v", n, h, len(w.updates), w.delays)
		}
		w.tidy(fmt.Sprint("dead at write ", n))
		if !*died {
			t.Logf("it has %d writes", n-1)
			return
		}
	}
}

func TestATurnThatContinuesAfterItsRunWasRecoveredChangesNothing(t *testing.T) {
	for n, reached := 1, true; reached; n++ {
		w := newWorld(t)
		id := w.submit(tasks.DriftAccept, request.Task{}, 0)
		reached = false
		w.beforeWrite(n, func() {
			reached = true
			_, err := w.engine.Settle(functionroles.As(t.Context(), functionroles.Janitor), id)
			w.must(err)
		})
		_ = w.carry(id)
		if h := w.header(id); w.count(accepted) != map[runlog.Result]int{runlog.ResultSucceeded: 2}[h.Result] {
			t.Fatalf("settled before write %d: %s with %d records changed", n, h.Result, w.count(accepted))
		}
		w.heal()
		next := w.submit(tasks.DriftAccept, request.Task{}, 0)
		w.must(w.carry(next))
		if w.count(accepted) != 2 {
			t.Fatalf("settled before write %d: the next run says %v", n, w.header(next).Diagnostics)
		}
		w.tidy(fmt.Sprint("settled before write ", n))
	}
}

func TestATaskEndsIfAnotherProcessHasJustClosedItsStacksRuns(t *testing.T) {
	w := newWorld(t)
	id := w.submit(tasks.DriftAccept, request.Task{}, 0)
	w.intercept(func(c intercept.Call, do func() error) error {
		if h, ok := c.Entry.(runlog.Header); ok && h.RunID != id && h.Status == runlog.StatusClosed {
			_ = do() // The other process wins, so the write below is a conflict.
		}
		return do()
	})

	w.must(w.carry(id))

	if got := w.header(id).Result; got != runlog.ResultSucceeded {
		t.Errorf("the result is %q", got)
	}
	w.tidy("at the end")
}

func TestTheLockOfAnotherProcessIsRespected(t *testing.T) {
	w := newWorld(t)
	held, err := w.engine.States.Acquire(t.Context(), "Web~Kid", region, "cdkd", "deploy")
	w.must(err)
	var id string
	for _, c := range []struct {
		command  runlog.Command
		patience int
		want     runlog.Result
	}{{tasks.Drift, 0, runlog.ResultPartial}, {tasks.DriftAccept, 0, runlog.ResultFailed}, {tasks.DriftAccept, 60, ""}} {
		id = w.submit(c.command, request.Task{}, c.patience)
		w.must(w.carry(id))
		if w.header(id).Result != c.want || w.count(accepted) != 0 {
			t.Fatalf("%+v: got the header %+v, want %s and no accepted change", c, w.header(id), c.want)
		}
	}
	w.must(held.Release(t.Context()))
	w.must(w.carry(id))
	if w.count(accepted) != 2 {
		t.Errorf("who has waited has come to %+v", w.header(id))
	}
	w.tidy("at the end")
}

func TestATaskDoesOnlyWhatWasAdmittedAndShown(t *testing.T) {
	for says, c := range map[string]struct {
		command runlog.Command
		asked   request.Task
	}{
		`stack "Webs" is not part of`:       {tasks.StatePull, request.Task{Input: []byte(`{"stack":"Webs"}`)}},
		`stack "Web~a/b" is not part of`:    {tasks.StatePull, request.Task{Input: []byte(`{"stack":"Web~a/b"}`)}},
		"can't be read":                     {tasks.DriftAccept, request.Task{Input: []byte(`{"only":["Queue"]}`)}},
		"Web~Kid has changed since":         {tasks.DriftAccept, request.Task{Seen: map[string]string{"1/us-east-1/Web~Kid": "other"}}},
		"it has changed since it was shown": {tasks.DriftAccept, request.Task{Input: []byte(`{"approved":["other"]}`)}},
	} {
		w := newWorld(t)
		id := w.submit(c.command, c.asked, 0)
		w.must(w.carry(id))
		if h := w.header(id); h.Result == runlog.ResultSucceeded || !strings.Contains(h.Diagnostics[0].Summary, says) || w.count(accepted) != 0 {
			t.Errorf("want %q: %+v", says, h)
		}
		w.tidy(says)
	}
}

func TestALongTaskContinuesInAnotherTurnUnlessItIsCancelled(t *testing.T) {
	const more = 63 // With them, Web fills the pool of reads, and its nested stack has to wait.
	for cancelled, want := range map[bool]int{false: 2, true: 1} {
		w := newWorld(t)
		rec, etag, err := w.engine.States.Load(t.Context(), "Web", region)
		w.must(err)
		for i := range more {
			rec.Resources[fmt.Sprint("More", i)] = rec.Resources["Queue"]
		}
		_, err = w.engine.States.Save(t.Context(), rec, etag)
		w.must(err)

		w.readTakes = 3 * time.Minute
		id := w.submit(tasks.DriftAccept, request.Task{}, 0)
		_, err = w.plan(run.ActionOpen, id)
		w.must(err)
		if cancelled {
			w.must(w.engine.Cancel(t.Context(), runstore.ChildRunID(id, "Web", addrs.StackRef{Account: "1", Region: region}), "ann"))
		}
		w.must(w.carry(id))
		if h := w.header(id); w.count(accepted) != want || h.Counts.Updated != want+more || (h.Result == runlog.ResultFailed) != cancelled {
			t.Errorf("cancelled %t: %+v", cancelled, h)
		}
		w.tidy("at the end")
	}
}
