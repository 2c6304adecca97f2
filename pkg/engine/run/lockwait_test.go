package run_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func waits(seconds int) func(*request.Options) {
	return func(o *request.Options) { o.WaitForLock = seconds }
}

// working is a run that has the lock and is in the middle of its work.
func working(w *world) *machine {
	w.Helper()
	m := w.submitDeploy(line())
	m.until(m.atItem("B"))
	return m
}

// waitIn makes a run ask for the lock once.
func (m *machine) waitIn() *machine {
	m.w.Helper()
	m.step()
	if last := m.steps[len(m.steps)-1]; last.Kind != step.Wait || last.Seconds < 1 || last.Seconds > 10 {
		m.w.Fatalf("run %s does not wait: %+v: %s", m.runID, last, m.w.story(m.runID))
	}
	return m
}

func TestRunsThatWaitAreServedInTheOrderInWhichTheyCame(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	var line []*machine
	for range 5 {
		line = append(line, w.submitDeploy(resources(object{"A": topic(object{})}), waits(600)).waitIn())
	}
	line[2].change(600, 5) // too short: its time is over before its turn comes
	line[1].stop()         // dead
	for i, ticket := range w.queued() {
		if !strings.Contains(ticket, line[i].runID) {
			t.Errorf("place %d in the line has %s, want run %s", i, ticket, line[i].runID)
		}
	}
	newcomer := w.finishOnly(w.submitDeploy(resources(object{"A": topic(object{})})))
	if newcomer.Result != runlog.ResultFailed || !strings.Contains(newcomer.Failure.Detail, "runs are waiting for its lock") {
		t.Errorf("a newcomer that does not wait: %s %+v", newcomer.Result, newcomer.Failure)
	}
	w.clk.Advance(10 * time.Second)
	late := w.finishOnly(line[2])
	if late.Result != runlog.ResultFailed || !strings.Contains(late.Failure.Summary, "the time to wait is over") || !strings.Contains(late.Failure.Detail, first.runID) {
		t.Errorf("a run whose time is over: %s %+v", late.Result, late.Failure)
	}
	w.finish(first)
	var order []string
	for _, m := range []*machine{first, line[0], line[3], line[4]} {
		h := w.succeeded(w.header(m.runID))
		order = append(order, h.StartedAt.Format(time.RFC3339Nano))
	}
	if !slices.IsSorted(order) {
		t.Errorf("begun at %v", order)
	}
}

// change gives a waiting run another deadline, as if it had come with it.
func (m *machine) change(from, to int) {
	m.w.Helper()
	for _, key := range []string{"slipway/runs/" + m.runID + "/queue.json", m.ticket()} {
		o, err := m.w.objects.Get(m.w.Context(), key)
		if err != nil {
			m.w.Fatal(err)
		}
		var a struct {
			RunID string    `json:"runId,omitempty"`
			At    time.Time `json:"at"`
			Until time.Time `json:"until"`
		}
		if err := json.Unmarshal(o.Body, &a); err != nil {
			m.w.Fatal(err)
		}
		if got := int(a.Until.Sub(a.At).Seconds()); got != from {
			m.w.Fatalf("it waits for %d s, want %d", got, from)
		}
		a.Until = a.At.Add(time.Duration(to) * time.Second)
		m.w.put(key, a)
	}
}

func (m *machine) ticket() string {
	m.w.Helper()
	for _, key := range m.w.queued() {
		if strings.Contains(key, m.runID) {
			return key
		}
	}
	m.w.Fatalf("run %s has no ticket", m.runID)
	return ""
}

func TestARunDoesNotOvertakeWaitingRuns(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	second := w.submitDeploy(line(), waits(600)).waitIn()
	w.finishOnly(first)
	// The lock is free, and the second has not looked again.
	refused := w.finishOnly(w.submitDeploy(line()))
	if refused.Result != runlog.ResultFailed || !strings.Contains(refused.Failure.Detail, "1 run is waiting for its lock") {
		t.Errorf("got %s with %+v, want a failure that mentions the waiting run", refused.Result, refused.Failure)
	}
	third := w.submitDeploy(line(), waits(600)).waitIn()
	if got := w.events(third.runID, runlog.WaitingForLock); len(got) != 1 || got[0].Message != "place 2 in the line" {
		t.Errorf("told: %+v", got)
	}
	if h := w.finish(third); h.Result != runlog.ResultSucceeded || w.header(second.runID).Result != runlog.ResultSucceeded {
		t.Errorf("the waiting runs ended as %s and %s, want both to succeed", w.header(second.runID).Result, h.Result)
	}
}

func TestAForeignHolderIsWaitedForToo(t *testing.T) {
	w := newWorld(t)
	w.lock("App", fmt.Sprintf(`{"owner": "cdkd@host:1", "timestamp": %d, "expiresAt": %d, "operation": "deploy"}`, w.clk.Now().UnixMilli(), w.clk.Now().Add(time.Hour).UnixMilli()))
	m := w.submitDeploy(line(), waits(600)).waitIn()
	if got := w.events(m.runID, runlog.WaitingForLock); len(got) != 1 || got[0].Message != "the lock is held by cdkd@host:1 for deploy; place 1 in the line" {
		t.Errorf("told: %+v", got)
	}
	m.step()
	w.unlock("App")
	w.succeeded(w.finish(m))
	equal(t, 1, len(w.events(m.runID, runlog.WaitingForLock)), "told %d times")
}

func TestTheWaitForALockTimesOut(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	begun := w.clk.Now()
	m := w.submitDeploy(line(), waits(60))
	w.failed(w.finishOnly(m), because("", "is locked by "+caller+" (run "+first.runID+")"))
	if took := w.clk.Now().Sub(begun); took < 60*time.Second || took > 75*time.Second {
		t.Errorf("it has waited for %s", took)
	}
	var seconds []int
	for _, s := range m.steps {
		if s.Kind == step.Wait {
			seconds = append(seconds, s.Seconds)
		}
	}
	if d := cmp.Diff([]int{1, 1, 2, 3, 5, 5, 5}, seconds[:7]); d != "" || slices.Max(seconds) != 10 {
		t.Errorf("waits %v", seconds)
	}
	w.finish(first)
}

func TestARunThatWaitsIsCancelled(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	m := w.submitDeploy(line(), waits(600)).waitIn()
	w.cancel(m.runID)
	if h := w.finishOnly(m); h.Failure == nil || h.Failure.Summary != cancelledByYou || len(w.queued()) > 0 {
		t.Errorf("%+v, tickets %v", h.Failure, w.queued())
	}
	w.finish(first)
}

func TestARunThatDiesInTheLockQueueIsRecovered(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	m := w.submitDeploy(line(), waits(600)).waitIn()
	m.buried()
	w.succeeded(w.finish(first))
}

func TestStacksOfADeploymentWaitForTheirLocks(t *testing.T) {
	w := newWorld(t)
	w.lock("Two", fmt.Sprintf(`{"owner": "cdkd@host:1", "timestamp": %d, "expiresAt": %d}`, w.clk.Now().UnixMilli(), w.clk.Now().Add(time.Hour).UnixMilli()))
	a := chain()
	a.options.WaitForLock = 600
	m := w.submitApp(a)
	waited := func() bool {
		c, ok := w.children(m.runID)["Two"]
		return ok && len(w.events(c.RunID, runlog.WaitingForLock)) > 0
	}
	for i := 0; !waited(); i++ {
		w.stepAll()
		if i > 500 {
			t.Fatalf("it does not wait: %s", w.story(m.runID))
		}
	}
	w.unlock("Two")
	w.succeeded(w.finish(m))
}

// answered: the planner has answered for the first time.
func (m *machine) answered() bool { return len(m.steps) > 0 }

// TestABrokenCallInTheLockQueue breaks every store call of two runs that wait, one after the other, in turn: both always get
// the lock, one after the other, and nothing is left.
func TestABrokenCallInTheLockQueue(t *testing.T) {
	sample.Slow(t)
	serve := func(t *testing.T, b breakage) (w *world, second, third *machine) {
		w = newWorld(t)
		first := working(w)
		*w.faults = faults{breaks: b.call, after: b.after, dies: b.dies}
		second = w.submitDeploy(line(), waits(600))
		second.until(second.answered)
		w.finishOnly(first)
		third = w.submitDeploy(line(), waits(600))
		third.until(third.answered)
		w.finish(second)
		return w, second, third
	}
	w, _, _ := serve(t, breakage{})
	breaking(t, w.faults.names, most, func(t *testing.T, b breakage) {
		w, second, third := serve(t, b)
		for _, m := range []*machine{second, third} {
			w.succeeded(w.header(m.runID))
			w.sound(m.runID)
		}
		if w.header(third.runID).StartedAt.Before(w.header(second.runID).FinishedAt) {
			t.Error("the third has overtaken the second")
		}
	})
}
