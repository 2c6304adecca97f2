package run_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A crash can come at any call of a store, before it takes effect or after. The tests of this file go through all
// of them: they run a stage once to count the calls, and then once for each.

// how a call breaks.
type breakage struct {
	name        string
	after, dies bool
	call        int // its number
}

func breakages() []breakage {
	return []breakage{
		{name: "refused"},
		{name: "answer lost", after: true},
		{name: "process dead before", dies: true},
		{name: "process dead after", after: true, dies: true},
	}
}

// calls are the store calls of a stage without faults.
func (s stage) calls(t *testing.T) []string {
	t.Helper()
	w, m := s.world(t)
	w.finish(m)
	return w.faults.names
}

// breaking plays a test for every call and breakage; a read has no effect to lose. Calls may be left out.
func breaking(t *testing.T, calls []string, out func(k int, name string) bool, play func(t *testing.T, b breakage)) {
	for _, b := range breakages() {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			for k, name := range calls {
				if b.after && !writes(name) || out(k, name) || !sample.Has(t, k, len(calls)) {
					continue
				}
				b.call = k + 1
				play(t, b)
				if t.Failed() {
					t.Fatalf("with call %d of %d broken: %s", b.call, len(calls), name)
				}
			}
		})
	}
}

func none(int, string) bool { return false }

// most calls are left out of a short test.
func most(k int, _ string) bool { return testing.Short() && k%sampled != 0 }

// each plays a test for every stage, too.
func each(t *testing.T, play func(t *testing.T, s stage, b breakage)) {
	for _, s := range stages() {
		t.Run(s.name, func(t *testing.T) {
			breaking(t, s.calls(t), most, func(t *testing.T, b breakage) { play(t, s, b) })
		})
	}
}

func writes(name string) bool {
	for _, verb := range []string{"put ", "delete ", "create ", "update ", "set ", "append "} {
		if strings.HasPrefix(name, verb) {
			return true
		}
	}
	return false
}

// TestARunSucceedsAfterAFailedCallIsRetried: the state machine repeats the call that a fault has ended.
func TestARunSucceedsAfterAFailedCallIsRetried(t *testing.T) {
	sample.Slow(t)
	want := map[string]map[string]string{}
	for _, s := range stages() {
		w, m := s.world(t)
		w.finish(m)
		want[s.name] = leftIn(w)
	}
	each(t, func(t *testing.T, s stage, b breakage) {
		w, m := s.world(t)
		w.faults.strike(b)
		w.finish(m)
		s.check(w, m)
		equal(t, nil, m.failed, "the execution has failed: %v")
		same(w, "what is left", want[s.name], leftIn(w))
	})
}

// TestADeadExecutionIsRecovered: the execution ends with the call that breaks, and the janitor comes.
func TestADeadExecutionIsRecovered(t *testing.T) {
	sample.Slow(t)
	each(t, func(t *testing.T, s stage, b breakage) {
		if !b.dies {
			return
		}
		w, m := s.world(t)
		w.faults.strike(b)
		m.runIntoFault()
		w.deadHolders["process-1"] = true
		w.settle(w.process("janitor"), m.runID)
		s.recovers(w)
	})
}

// TestTheNextRunRecoversADeadOne: nobody comes, until the next run finds the lock.
func TestTheNextRunRecoversADeadOne(t *testing.T) {
	sample.Slow(t)
	each(t, func(t *testing.T, s stage, b breakage) {
		if !b.dies || b.call%3 != 0 {
			return // the ways in which it dies are those of the test above
		}
		w, m := s.world(t)
		w.faults.strike(b)
		m.runIntoFault()
		w.deadHolders["process-1"] = true
		w.engine = w.process("process-2")
		s.recovers(w)
		if h := w.header(m.runID); h.Status == runlog.StatusNew {
			return // it has never had the lock
		}
	})
}

// TestAFailedRecoveryIsRetried: the run dies in the middle, and then every call of the janitor breaks in turn.
func TestAFailedRecoveryIsRetried(t *testing.T) {
	s := stages()[1]
	dead := func(t *testing.T) (*world, *machine) {
		w, m := s.world(t)
		m.until(m.atItem("Reader"))
		m.stop()
		w.deadHolders["process-1"] = true
		*w.faults = faults{}
		return w, m
	}
	w, m := dead(t)
	w.settle(w.process("janitor"), m.runID)
	want := leftIn(w)
	breaking(t, w.faults.names, none, func(t *testing.T, b breakage) {
		w, m := dead(t)
		w.faults.strike(b)
		w.settle(w.process("janitor"), m.runID)
		same(w, "what is left", want, leftIn(w))
	})
}

// runIntoFault runs the execution until the fault strikes, and stops it there.
func (m *machine) runIntoFault() {
	m.w.Helper()
	for range 2000 {
		m.step()
		if m.w.faults.struck || m.ended {
			break
		}
	}
	if !m.w.faults.struck {
		m.w.Fatal("the fault has not struck")
	}
	m.stop()
	m.w.faults.revive()
	m.w.faults.breaks = 0
	m.w.clk.Advance(time.Second)
}

// recovers runs the command again, after a stage that was interrupted, and checks that it leads to where the
// stage would have led.
func (s stage) recovers(w *world) {
	w.Helper()
	w.cloud.scripts = map[string]script{}
	if s.name == "destroy" {
		w.succeeded(w.destroy(), unrecorded, awaits(0), lives(0))
		return
	}
	template, want := before(), []string{"Changed", "Gone", "Reader", "Replaced", "Same"}
	if s.name == "change" {
		template, want = after(), []string{"Changed", "New", "Reader", "Replaced", "Same"}
	}
	w.succeeded(w.deploy(template), recorded(want...), noJournal, awaits(0), lives(5))
	w.succeeded(w.deploy(template), did(counts{Unchanged: 5}))
}

// leftIn is what a run leaves behind. The exports index is not part of it: it is a cache that a run may fail to update.
func leftIn(w *world) map[string]string {
	w.Helper()
	out := map[string]string{}
	for _, key := range []string{w.states.StateKey("App", region), w.states.JournalKey("App", region)} {
		o, err := w.objects.Get(context.Background(), key)
		if err != nil {
			continue
		}
		out[key] = stripped(w.TB, o.Body)
	}
	out["pending"] = fmt.Sprint(w.pending("App"))
	return out
}

// stripped is a JSON file without what differs from run to run: times, run ids, the order in which operations
// end.
func stripped(t testing.TB, body []byte) string {
	t.Helper()
	var v any
	if err := json.Unmarshal(body, &v); err != nil {
		t.Fatal(err)
	}
	strip(v)
	out := must(json.MarshalIndent(v, "", " "))(t)
	return string(out)
}

func logicalID(v any) string {
	m, _ := v.(map[string]any)
	id, _ := m["logicalId"].(string)
	return id
}

func strip(v any) {
	switch v := v.(type) {
	case map[string]any:
		for _, name := range []string{"lastModified", "timestamp", "runId", "since"} {
			delete(v, name)
		}
		for _, x := range v {
			strip(x)
		}
	case []any:
		for _, x := range v {
			strip(x)
		}
		slices.SortStableFunc(v, func(a, b any) int { return strings.Compare(logicalID(a), logicalID(b)) })
	}
}
