package run_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// with adds members to a resource.
func with(r object, members object) object {
	maps.Copy(r, members)
	return r
}

func TestARollbackPutsEverythingBack(t *testing.T) {
	w := newWorld(t)
	old, next := mixed()
	w.deploy(old)
	back := w.asNowWithOrphan("Kept")
	h := w.failed(w.deploy(next), because("Bad", ""), back)
	same(w, "begun rollbacks", 1, len(w.events(h.RunID, runlog.RollbackStarted)))
	is := w.record("App")
	same(w, "used generations of a name", 1, is.Resources["Replaced"].NameGenerationHigh)
	same(w, "names that are used up", map[string]int{"Created": 0, "User": 0}, is.RetiredNameGenerations)
	same[any](w, "what Updated has", "one", w.cloud.live[is.Resources["Updated"].PhysicalID].Properties["DisplayName"])
	w.succeeded(w.deploy(old), did(counts{Unchanged: 6}))
}

// TestTheRollbackOfACreateDoesNotAdoptARemnant: what an earlier failure has left under the same name was removed before.
func TestTheRollbackOfACreateDoesNotAdoptARemnant(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindFailed), remnant: true})
	w.cloud.script("delete A", script{fails: fails(provider.KindAccessDenied)})
	w.deploy(one("A", topic(object{})), noRollback)
	equal(t, 1, len(w.pending("App")), "%d resources wait for their cleanup")
	w.cloud.script("create A", script{})
	w.cloud.script("delete A", script{})
	bad := with(topic(object{}), object{"DependsOn": "A"})
	w.failed(w.deploy(resources(object{"A": topic(object{}), "Bad": bad})), recorded(), awaits(0), lives(0))
}

func TestARetainedCreationIsRememberedAsAnOrphan(t *testing.T) {
	w := newWorld(t)
	h := w.deploy(resources(object{
		"Data": with(topic(object{}), object{"DeletionPolicy": "Retain"}),
		"Soft": with(topic(object{}), object{"DeletionPolicy": "RetainExceptOnCreate"}),
		"Bad":  with(topic(object{}), object{"DependsOn": []any{"Data", "Soft"}}),
	}))
	w.failed(h, recorded(), orphans("Data"))
	orphan := w.record("App").Orphans[0]
	same(w, "what exists", []string{orphan.Resource.PhysicalID}, w.cloud.exists())
	if orphan.OrphanedAt == 0 {
		t.Error("nobody knows since when it is one")
	}
}

func TestEveryRetainedCreationIsRememberedOnce(t *testing.T) {
	w := newWorld(t)
	retained := resources(object{
		"One": data(object{"DisplayName": "one"}), "Two": data(object{"DisplayName": "two"}),
		"Bad": with(topic(object{}), object{"DependsOn": []any{"One", "Two"}}),
	})
	for range 2 { // the second deploy takes them back, and fails as well
		w.deploy(retained)
		var names []string
		for _, o := range w.record("App").Orphans {
			names = append(names, o.LogicalID)
		}
		for id := range w.record("App").Resources {
			names = append(names, id)
		}
		same(w, "remembered", []string{"One", "Two"}, sorted(names))
	}
}

func TestAFirstDeployThatIsRevertedLeavesNothing(t *testing.T) {
	w := newWorld(t)
	w.failed(w.deploy(resources(object{"A": topic(object{}), "Bad": with(topic(object{}), object{"DependsOn": "A"})})), unrecorded, noJournal, lives(0))
}

func TestARollbackThatFailsKeepsItsJournal(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	calls := 0
	w.cloud.script("update A", script{fails: func(attempt int) *provider.Error {
		if calls++; calls > 1 {
			return fails(provider.KindAccessDenied)(attempt)
		}
		return nil
	}})
	h := w.deploy(resources(object{
		"A": topic(object{"DisplayName": "two"}), "B": topic(object{}), "Bad": with(topic(object{}), object{"DependsOn": []any{"A", "B"}}),
	}))
	w.failed(h, journaled(state.ReasonRollingBack, 2), recorded("A"), warns("A", "could not revert")) // what could be undone has been
	w.cloud.script("create Bad", script{})
	w.succeeded(w.deploy(one("A", topic(object{"DisplayName": "two"}))), noJournal)
}

func TestAPartialUpdateIsRolledBackFromWhatWasAttempted(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	w.cloud.forget()
	w.cloud.script("update A", script{fails: failsFirst()})
	h := w.failed(w.deploy(one("A", topic(object{"DisplayName": "two"}))), calls("update A", "update A"))
	if back := w.cloud.calls[1]; back.previous["DisplayName"] != "two" || back.properties["DisplayName"] != "one" {
		t.Errorf("it is taken back from %v to %v", back.previous, back.properties)
	}
	empty(t, h.Diagnostics, "a clean rollback says %v")
}

func TestAnUpdateThatWasPlannedAsAReplacementIsNotRevertedByADeletion(t *testing.T) {
	w := newWorld(t)
	// Sub has to be replaced if Place gets another id, which it does not: it only reads the new Dead.
	template := func(subnet string, fifo bool, extra object) object {
		r := object{
			"Place": association(subnet), "Dead": topic(object{"FifoTopic": fifo}),
			"Sub": object{"Type": "AWS::SNS::Subscription", "Properties": object{
				"TopicArn": "arn:aws:sns:eu-west-1:1:t", "Protocol": "sqs", "Endpoint": ref("Place"),
				"RedrivePolicy": object{"deadLetterTargetArn": att("Dead", "TopicArn")},
			}},
		}
		maps.Copy(r, extra)
		return resources(r)
	}
	w.cloud.script("create Place", script{id: "the-place"})
	w.deploy(template("subnet-1", false, nil))
	live := w.cloud.exists()
	h := w.deploy(template("subnet-2", true, object{"Bad": with(topic(object{}), object{"DependsOn": "Sub"})}))
	var planned struct {
		Plan struct {
			Operations []struct{ ID, Action string }
		}
	}
	if o, err := w.objects.Get(t.Context(), "slipway/runs/"+h.RunID+"/plan.json"); err != nil || json.Unmarshal(o.Body, &planned) != nil {
		t.Fatal(err)
	}
	replaces := false
	for _, op := range planned.Plan.Operations {
		replaces = replaces || op.ID == "Sub" && op.Action == "replace"
	}
	if !replaces || h.Result != runlog.ResultFailed || len(w.cloud.steps("update Sub")) != 2 {
		t.Fatalf("planned as a replacement: %v, %v: %s", replaces, stepsOf(w), w.story(h.RunID))
	}
	same(w, "what exists", live, w.cloud.exists())
}

func TestWithoutRollbackTheNextDeployContinues(t *testing.T) {
	w := newWorld(t)
	template := resources(object{"A": topic(object{}), "Bad": with(topic(object{"DisplayName": "x"}), object{"DependsOn": "A"}), "Last": queue(object{"KmsMasterKeyId": ref("Bad")})})
	w.failed(w.deploy(template, noRollback), did(counts{Created: 1, Failed: 1, Skipped: 1}))
	w.cloud.script("create Bad", script{})
	w.succeeded(w.deploy(template), did(counts{Created: 2, Unchanged: 1}), noJournal)
}

// shape replaces every value of a JSON document by its kind, and lists by their first item's shape.
func shape(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for k, x := range v {
			switch k {
			case "properties", "attemptedProperties", "attributes", "observedProperties", "previousState":
				out[k] = "object"
			default:
				out[k] = shape(x)
			}
		}
		return out
	case []any:
		out := []any{}
		for _, x := range v {
			out = append(out, shape(x))
		}
		return out
	case string:
		return "string"
	case bool:
		return "bool"
	case float64:
		return "number"
	}
	return nil
}

func TestAReplacementIsOneUpdateInTheJournal(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	original := w.record("App").Resources["Replaced"].PhysicalID
	m := w.submitDeploy(after())
	m.until(m.atItem("Replaced.old"))
	m.step()
	m.stop()
	w.settle(w.engine, m.runID)
	j := w.journal()
	if j == nil {
		t.Fatal("there is no journal")
	}
	if slices.Contains(w.cloud.exists(), original) {
		t.Fatalf("the old resource %s exists, want it deleted before the run stopped", original)
	}
	same(w, "the number of segments", 1, len(j.Segments))
	ops := slices.DeleteFunc(j.Segments[0].Operations, func(op state.CompletedOperation) bool { return op.LogicalID != "Replaced" })
	if len(ops) != 1 || ops[0].ChangeType != state.ChangeUpdate || ops[0].PreviousState == nil {
		t.Fatalf("the journal has %+v for the replaced resource, want one update with a previous state", ops)
	}
	same(w, "the previous physical ID", original, ops[0].PreviousState.PhysicalID)
	same(w, "the new physical ID", w.record("App").Resources["Replaced"].PhysicalID, ops[0].PhysicalID)
}
