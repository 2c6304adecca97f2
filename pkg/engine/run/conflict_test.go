package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// during runs a change of before() to after(), and fn after the provisioner of op has done its work.
func during(t *testing.T, op string, fn func(w *world)) (*world, runlog.Header) {
	t.Helper()
	w := newWorld(t)
	w.deploy(before())
	m := w.submitDeploy(after())
	m.until(m.atItem(op))
	m.step()
	fn(w)
	return w, w.finish(m)
}

func TestEntriesThatAnotherToolAddsAreKept(t *testing.T) {
	w, h := during(t, "Changed", func(w *world) {
		w.cloud.live["theirs"] = thing{Type: "AWS::SNS::Topic"}
		w.edit(func(rec *state.Record) {
			rec.Resources["Theirs"] = &state.Resource{PhysicalID: "theirs", ResourceType: "AWS::SNS::Topic", Properties: map[string]any{}}
		})
	})
	w.succeeded(h, recorded("Changed", "New", "Reader", "Replaced", "Same", "Theirs"))
}

func TestAnUpdateWinsOverAnEditOfTheSameResource(t *testing.T) {
	w, h := during(t, "Changed", func(w *world) {
		w.edit(func(rec *state.Record) {
			rec.Resources["Changed"].ObservedProperties = map[string]any{"DisplayName": "drifted"}
		})
	})
	w.succeeded(h, warns("Changed"))
	equal(t, "two", w.record("App").Resources["Changed"].Properties["DisplayName"], "the record says %v, which is not what was sent")
}

func TestAnEditDoesNotStopAReplacement(t *testing.T) {
	w, h := during(t, "Replaced", func(w *world) {
		w.edit(func(rec *state.Record) {
			rec.Resources["Replaced"].ObservedProperties = map[string]any{"DisplayName": "drifted"}
		})
	})
	w.succeeded(h, warns("Replaced"), awaits(0))
}

// TestAnEditBeforeTheEndIsWarnedOf: after the last decision, whether the run closes itself or is settled.
func TestAnEditBeforeTheEndIsWarnedOf(t *testing.T) {
	for _, dies := range []bool{false, true} {
		w := newWorld(t, dies)
		w.deploy(before())
		m := w.submitDeploy(after())
		m.untilClose()
		w.edit(func(rec *state.Record) {
			rec.Resources["Changed"].ObservedProperties = map[string]any{"DisplayName": "drifted"}
		})
		if dies {
			m.buried()
		}
		w.succeeded(w.finish(m), warns("Changed"))
	}
}

func TestANewResourceBesideAForeignOneIsNotLost(t *testing.T) {
	w, h := during(t, "New", func(w *world) {
		w.cloud.live["theirs"] = thing{Type: "AWS::SQS::Queue"}
		w.edit(func(rec *state.Record) {
			rec.Resources["New"] = &state.Resource{PhysicalID: "theirs", ResourceType: "AWS::SQS::Queue", Properties: map[string]any{}}
		})
	})
	w.holds(h, warns("New"), awaits(1))
	equal(t, "theirs", w.record("App").Resources["New"].PhysicalID, "recorded is %s")
	w.deploy(after())
	empty(t, w.pending("App"), "pending %v")
}

// Providers tell a create from an update by the physical ID. With one, they skip the check of the name, or address the other resource.
func TestACreateDoesNotGetTheIDOfAForeignResource(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(line())
	w.cloud.script("create B", script{fails: func(attempt int) *provider.Error {
		if attempt > 1 {
			return nil
		}
		return &provider.Error{Kind: provider.KindThrottled}
	}})
	m.until(m.atItem("B"))
	m.step()
	w.cloud.live["theirs"] = thing{Type: "AWS::SNS::Topic"}
	w.edit(func(rec *state.Record) {
		rec.Resources["B"] = &state.Resource{PhysicalID: "theirs", ResourceType: "AWS::SNS::Topic", Properties: map[string]any{}}
	})
	w.finish(m)
	creates := w.cloud.steps("create B")
	equal(t, 2, len(creates), "B was attempted %d times")
	for _, c := range creates {
		equal(t, "", c.physicalID, "a create was sent with the ID %q")
	}
	same(w, "resources that exist", len(w.record("App").Resources)+len(w.pending("App")), len(w.cloud.exists()))
}

func TestARollbackLeavesAForeignResourceAlone(t *testing.T) {
	for _, c := range []struct{ id, policy string }{{"New", "Delete"}, {"New", "Retain"}, {"Replaced", "Delete"}} {
		w := newWorld(t, c)
		w.deploy(before())
		next := after()
		declared := next["Resources"].(object)
		declared["Bad"] = with(topic(object{}), object{"DependsOn": []any{"New", "Replaced"}})
		typ := with(declared[c.id].(object), object{"DeletionPolicy": c.policy})["Type"].(string)
		m := w.submitDeploy(next)
		m.until(m.atItem(c.id))
		m.step()
		w.cloud.live["theirs"] = thing{Type: typ}
		w.edit(func(rec *state.Record) {
			rec.Resources[c.id] = &state.Resource{PhysicalID: "theirs", ResourceType: typ, Properties: map[string]any{}}
		})
		w.failed(w.finish(m), because("Bad", ""))
		rec := w.record("App")
		if _, exists := w.cloud.live["theirs"]; !exists || rec.Resources[c.id] == nil || rec.Resources[c.id].PhysicalID != "theirs" {
			t.Errorf("%+v: the other tool's resource exists: %t, and the state has %+v", c, exists, rec.Resources[c.id])
		}
		same(w, "resources that exist", len(rec.Resources)+len(rec.Orphans)+len(w.pending("App")), len(w.cloud.exists()))
	}
}

func TestAResourceThatAnotherToolHasTakenOutOfTheStateComesBack(t *testing.T) {
	w, h := during(t, "Changed", func(w *world) {
		w.edit(func(rec *state.Record) { delete(rec.Resources, "Changed") })
	})
	w.succeeded(h, warns("Changed"), recorded("Changed", "New", "Reader", "Replaced", "Same"))
}

func TestADeletionLeavesAForeignResourceInTheState(t *testing.T) {
	w, h := during(t, "Gone", func(w *world) {
		w.cloud.live["theirs"] = thing{Type: "AWS::SQS::Queue"}
		w.edit(func(rec *state.Record) { rec.Resources["Gone"].PhysicalID = "theirs" })
	})
	if got := w.record("App").Resources["Gone"]; got == nil || got.PhysicalID != "theirs" {
		t.Errorf("got %s with the entry %+v, want the other tool's resource", h.Result, got)
	}
}

// TestAWriteBetweenLoadAndSaveIsNotOverwritten: at every save of the record by the planner.
func TestAWriteBetweenLoadAndSaveIsNotOverwritten(t *testing.T) {
	for _, at := range []int{1, 2, 3} {
		w := newWorld(t)
		w.deploy(before())
		m := w.submitDeploy(after())
		seen := 0
		var arm func()
		arm = func() {
			w.faults.meanwhile("put "+w.states.StateKey("App", region), func() {
				if seen++; seen < at {
					arm()
					return
				}
				w.edit(func(rec *state.Record) { rec.Resources["Same"].Metadata = map[string]any{"mark": "theirs"} })
			})
		}
		arm()
		h := w.finish(m)
		if seen < at {
			break
		}
		if h.Result != runlog.ResultSucceeded || w.record("App").Resources["Same"].Metadata["mark"] != "theirs" {
			t.Errorf("save %d: %s, %+v", at, h.Result, w.record("App").Resources["Same"])
		}
	}
}

func TestUnknownFieldsOfAStateSurvive(t *testing.T) {
	w := newWorld(t)
	w.putRecord("App", `"outputs":{},"lastModified":1,"future":{"a":[1]},"resources":{"P":{"physicalId":"P-0","resourceType":"AWS::SNS::Topic",`+
		`"properties":{"DisplayName":"one"},"attributes":{},"provisionedBy":"sdk","metadata":{"m":1},"future":"b"}}`)
	w.cloud.live["P-0"] = thing{Type: "AWS::SNS::Topic", LogicalID: "P"}
	w.succeeded(w.deploy(one("P", topic(object{"DisplayName": "two"}))))
	got := w.record("App")
	if string(got.Extra["future"]) == "" || string(got.Resources["P"].Extra["future"]) != `"b"` || got.Resources["P"].Metadata == nil {
		t.Errorf("got the extra fields %+v and the entry %+v, want the unknown fields and the metadata to be kept", got.Extra, got.Resources["P"])
	}
	equal(t, "two", got.Resources["P"].Properties["DisplayName"], "P has %v")
}
