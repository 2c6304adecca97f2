package run_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// intruders are what another tool may do to the record in the middle of a run; was is the record from before it.
var intruders = map[string]func(w *world, was *state.Record){
	"an old copy": func(w *world, was *state.Record) { w.rewrite(was) },
	"an old copy with an edit": func(w *world, was *state.Record) {
		edited := *was
		edited.Resources = map[string]*state.Resource{}
		for id, r := range was.Resources {
			same := *r
			same.ObservedProperties = map[string]any{"DisplayName": "seen"}
			edited.Resources[id] = &same
		}
		w.rewrite(&edited)
	},
	"no record":       func(w *world, _ *state.Record) { w.deleteRecord() },
	"an empty record": func(w *world, was *state.Record) { empty := *was; empty.Resources = nil; w.rewrite(&empty) },
}

// TestACreatedResourceStaysInTheStateWhateverOthersWrite lets another tool write at every point of a run, of its rollback
// and of its settling.
func TestACreatedResourceStaysInTheStateWhateverOthersWrite(t *testing.T) {
	sample.Slow(t)
	for name, intrude := range intruders {
		for _, course := range []string{"success", "rollback", "dead"} {
			t.Run(name+"/"+course, func(t *testing.T) {
				for at := 0; ; at += stride(t) {
					if !intrudeAt(t, at, course, intrude) {
						if at < 8 {
							t.Errorf("the run has only %d points", at)
						}
						return
					}
					if t.Failed() {
						t.Fatalf("at point %d", at)
					}
				}
			})
		}
	}
}

// intrudeAt runs a change during which another tool writes after at calls. It reports whether the run was that long.
func intrudeAt(t *testing.T, at int, course string, intrude func(*world, *state.Record)) bool {
	t.Helper()
	w := newWorld(t)
	w.strays = true // what was there before the run may be lost
	w.deploy(before())
	was, old := w.record("App"), w.cloud.exists()
	template := after()
	if course == "rollback" {
		template["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": []any{"New", "Replaced", "Changed", "Reader"}})
	}
	m := w.submitDeploy(template)
	if !m.proceed(at) {
		return false
	}
	intrude(w, was)
	if course == "dead" {
		m.buried()
	} else {
		w.finish(m)
	}
	w.accounted(old...)
	return true
}

// TestAnOldCopyOfTheStateChangesNothingInTheEnd: an unconditional write of what stood before the run.
func TestAnOldCopyOfTheStateChangesNothingInTheEnd(t *testing.T) {
	for at := 0; ; at++ {
		w := newWorld(t, at)
		w.deploy(before())
		was := w.record("App")
		m := w.submitDeploy(after())
		if !m.proceed(at) {
			if at < 8 {
				t.Errorf("the run has only %d points", at)
			}
			return
		}
		opened := w.header(m.runID).Status != runlog.StatusNew
		w.rewrite(was)
		w.succeeded(w.finish(m))
		if again := w.deploy(after()); opened && (again.Result != runlog.ResultSucceeded || again.Counts.Unchanged != 5) {
			t.Errorf("point %d: the next deploy has %+v: %s", at, again.Counts, w.story(again.RunID))
		}
	}
}

// meanwhile runs a deploy of after() up to its second wave, where New has been made and folded.
func meanwhile(t *testing.T) (*world, *machine) {
	t.Helper()
	w := newWorld(t)
	w.deploy(before())
	m := w.submitDeploy(after())
	m.until(m.atItem("Gone"))
	return w, m
}

func TestAResourceThatAnotherToolDeletedLeavesTheState(t *testing.T) {
	w, m := meanwhile(t)
	w.edit(func(rec *state.Record) {
		delete(w.cloud.live, rec.Resources["New"].PhysicalID)
		delete(rec.Resources, "New")
	})
	h := w.finish(m)
	if w.record("App").Resources["New"] != nil {
		t.Errorf("New is still recorded: %s", w.story(h.RunID))
	}
}

// TestNoUpdateIsSentForAResourceWithoutAPhysicalID takes a resource's record away before the run comes to its update.
func TestNoUpdateIsSentForAResourceWithoutAPhysicalID(t *testing.T) {
	refused := 0
	for at := 0; ; at++ {
		w := newWorld(t, at)
		w.strays = true
		w.deploy(before())
		m := w.submitDeploy(after(), noRollback)
		if !m.proceed(at) {
			break
		}
		w.edit(func(rec *state.Record) { delete(rec.Resources, "Changed") })
		h := w.finish(m)
		for _, c := range w.cloud.steps("update Changed") {
			if c.physicalID == "" {
				t.Errorf("point %d: an update was called without a physical id: %s", at, w.story(h.RunID))
			}
		}
		if h.Failure != nil && strings.Contains(w.story(h.RunID), "removed it from the state") {
			refused++
		}
	}
	if refused == 0 {
		t.Error("nobody was told that the record is gone")
	}
}

func TestTheResourceOfAnotherToolIsKeptAndOurDuplicateIsDeleted(t *testing.T) {
	for _, theirsLives := range []bool{true, false} {
		t.Run(fmt.Sprint(theirsLives), func(t *testing.T) {
			w, m := meanwhile(t)
			ours := w.record("App").Resources["New"].PhysicalID
			if theirsLives {
				w.cloud.live["theirs"] = thing{Type: "AWS::SQS::Queue"}
			}
			w.edit(func(rec *state.Record) {
				rec.Resources["New"] = &state.Resource{PhysicalID: "theirs", ResourceType: "AWS::SQS::Queue", Properties: map[string]any{}}
			})
			h := w.finish(m)
			if !about(h, "New") {
				t.Error("nobody is told")
			}
			want, pending := ours, []string(nil)
			if theirsLives {
				want, pending = "theirs", []string{ours}
			}
			equal(t, want, w.record("App").Resources["New"].PhysicalID, "%s is recorded")
			same(w, "what waits for its cleanup", pending, w.pending("App"))
		})
	}
}

func TestALaterUpdateByAnotherToolIsBelievedWhereTheServiceConfirmsIt(t *testing.T) {
	for _, live := range []string{"theirs", "two"} {
		t.Run(live, func(t *testing.T) {
			w, m := meanwhile(t)
			w.edit(func(rec *state.Record) {
				r := rec.Resources["Changed"]
				r.Properties = map[string]any{"DisplayName": "theirs"}
				w.cloud.live[r.PhysicalID] = thing{Type: r.ResourceType, LogicalID: "Changed", Properties: object{"DisplayName": live}}
			})
			w.finish(m)
			equal(t, live, w.record("App").Resources["Changed"].Properties["DisplayName"], "the record says %v")
		})
	}
}

func TestAReadThatFailsIsRepeatedAndNothingIsGuessed(t *testing.T) {
	w, m := meanwhile(t)
	left := 2
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		if left > 0 {
			left--
			return &provider.Error{Kind: provider.KindThrottled, Message: "slow down"}
		}
		return nil
	}
	w.edit(func(rec *state.Record) {
		delete(w.cloud.live, rec.Resources["New"].PhysicalID)
		delete(rec.Resources, "New")
	})
	w.finish(m)
	if left != 0 || w.record("App").Resources["New"] != nil {
		t.Errorf("%d reads are left, the record has %v", left, resourceIDs(w.record("App")))
	}
}

func TestADeadRunWhoseWorkWasDoneEndsWithItsTrueResult(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	m := w.submitDeploy(after())
	m.untilClose()
	m.stop()
	janitor := w.process("janitor")
	w.settle(janitor, m.runID)
	w.settle(janitor, m.runID)
	h := w.header(m.runID)
	if h.Result != runlog.ResultSucceeded || h.Failure != nil || w.journal() != nil {
		t.Errorf("got %s with %+v, want success without a rollback journal: %s", h.Result, h.Failure, w.story(m.runID))
	}
	if got := fmt.Sprint(w.record("App").Outputs["Id"]); !strings.HasPrefix(got, "Replaced") {
		t.Errorf("the outputs have %v", w.record("App").Outputs)
	}
}
