package run_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rollback runs a rollback of the stack "App" to its end.
func (w *world) rollback(options ...func(*request.Options)) runlog.Header {
	w.Helper()
	o := order{command: runlog.CommandRollback}
	for _, fn := range options {
		fn(&o.options)
	}
	return w.finish(w.submit(o))
}

func revertFailed(o *request.Options) { o.RevertFailed = true }
func force(o *request.Options)        { o.Force = true }

func orphan(ids ...string) func(*request.Options) {
	return func(o *request.Options) { o.Orphans = ids }
}

// mixed is a template, and one that changes everything about it before it fails.
func mixed() (old, next object) {
	old = resources(object{
		"Updated": with(topic(object{"DisplayName": "one"}), object{"UpdateReplacePolicy": "Retain"}), "Replaced": topic(object{}), "Policy": with(topic(object{}), object{"UpdateReplacePolicy": "Retain"}), "Gone": topic(object{}),
		"Reader": queue(object{"KmsMasterKeyId": ref("Replaced")}),
		"Kept":   with(topic(object{}), object{"UpdateReplacePolicy": "Retain"}),
	})
	next = resources(object{
		"Updated": topic(object{"DisplayName": "two"}), "Replaced": topic(object{"FifoTopic": true}),
		"Policy":  with(topic(object{}), object{"DeletionPolicy": "Retain"}),
		"Reader":  queue(object{"KmsMasterKeyId": ref("Replaced")}),
		"Kept":    with(topic(object{"FifoTopic": true}), object{"UpdateReplacePolicy": "Retain"}),
		"Created": topic(object{}), "User": queue(object{"KmsMasterKeyId": ref("Created")}),
		"Bad": with(topic(object{}), object{"DependsOn": []any{"Updated", "Replaced", "Policy", "Kept", "User", "Reader"}}),
	})
	return old, next
}

// halfDone is a world in which a deploy without rollback has changed everything about a stack and failed, with the version
// before that, and what is to be so when it has been taken back.
func halfDone(t *testing.T) (w *world, old object, back so) {
	w = newWorld(t)
	w.strays = true // the old half of Kept, as long as there are two
	old, next := mixed()
	w.deploy(old)
	back = w.asNowWithOrphan("Kept")
	w.failed(w.deploy(next, noRollback))
	w.cloud.forget()
	return w, old, back
}

// asNowWithOrphan is asNow for a rollback that retains the replacement of one resource.
func (w *world) asNowWithOrphan(id string) so {
	was, live := w.record("App"), w.cloud.exists()
	return func(w *world, _ runlog.Header) string {
		is := w.record("App")
		if len(is.Orphans) != 1 || is.Orphans[0].LogicalID != id {
			return fmt.Sprintf("the orphans are %v, want the replacement of %s", is.Orphans, id)
		}
		want := slices.Sorted(slices.Values(append(slices.Clone(live), is.Orphans[0].Resource.PhysicalID)))
		is.Orphans = nil
		return unlike("what exists", want, w.cloud.exists()) + unlike("the record", was, is, exceptUsedNames)
	}
}

func TestARollbackReplaysWhatADeployWithoutRollbackHasLeft(t *testing.T) {
	w, old, back := halfDone(t)
	h := w.succeeded(w.rollback(), back, noJournal)
	same(w, "diagnostics", 0, len(h.Diagnostics))
	steps := stepsOf(w)
	if slices.Index(steps, "delete User") > slices.Index(steps, "delete Created") || slices.Index(steps, "update Reader") > slices.Index(steps, "delete Replaced") {
		t.Errorf("dependents come late: %v", steps)
	}
	w.accounted()
	w.succeeded(w.deploy(old), did(counts{Unchanged: 6}))
}

func TestARollbackOfAFirstDeployLeavesNothing(t *testing.T) {
	w := newWorld(t)
	template := resources(object{"A": topic(object{}), "Bad": with(topic(object{}), object{"DependsOn": "A"})})
	w.deploy(template, noRollback)
	w.deploy(template, noRollback) // a second segment, which has only failed
	w.succeeded(w.rollback(), unrecorded, noJournal, lives(0))
}

func TestThereIsNothingToRollBackWithoutAJournal(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	back := w.asNow()
	w.succeeded(w.rollback(), back)
}

func TestSeveralFailedRunsAreRevertedFromTheNewestOn(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	back := w.asNow()
	bad := with(topic(object{}), object{"DependsOn": "A"})
	w.deploy(resources(object{"A": topic(object{"DisplayName": "two"}), "Bad": bad}), noRollback)
	w.deploy(resources(object{"A": topic(object{"DisplayName": "three", "FifoTopic": true}), "Bad": bad}), noRollback)
	w.cloud.forget()
	w.succeeded(w.rollback(), back, calls("delete A", "update A"))
}

func TestARollbackThatStopsHalfwayIsRepeated(t *testing.T) {
	w, _, back := halfDone(t)
	w.cloud.script("delete User", script{fails: fails(provider.KindAccessDenied)})
	// What User uses stays with it, and nothing else does.
	w.partial(w.rollback(), recorded("Created", "Gone", "Kept", "Policy", "Reader", "Replaced", "Updated", "User"))
	same(w, "segments", 1, len(w.journal().Segments))
	w.cloud.script("delete User", script{})
	w.cloud.forget()
	w.succeeded(w.rollback(), back, calls("delete User", "delete Created"))
	w.accounted()
}

func TestADeadRollbackIsRecoveredAndRepeated(t *testing.T) {
	for _, at := range []string{"User.undo", "Created.undo", "Replaced.undo", "Updated.undo"} {
		t.Run(at, func(t *testing.T) {
			w, _, back := halfDone(t)
			m := w.submit(order{command: runlog.CommandRollback})
			m.until(m.atItem(at))
			m.step()
			m.buried()
			w.succeeded(w.rollback(), back, noJournal)
			w.accounted()
		})
	}
}

// TestACancelledRollbackIsResumed cancels a rollback at every one of its calls; the next one finishes it.
func TestACancelledRollbackIsResumed(t *testing.T) {
	cancelled := 0
	for k := 0; ; k += stride(t) {
		w, _, back := halfDone(t)
		m := w.submit(order{command: runlog.CommandRollback})
		ahead := w.faults.n + k + 1
		w.cancelAhead(ahead, m, new(bool))
		h := w.finish(m)
		if w.faults.n < ahead {
			break
		}
		if h.Failure != nil && h.Failure.Summary == cancelledByYou {
			cancelled++
			equal(t, 1, len(w.journal().Segments), "there are %d segments in the journal")
			h = w.succeeded(w.rollback())
		}
		w.holds(h, back, noJournal)
		w.accounted()
		if t.Failed() {
			t.Fatalf("ahead of call %d", k+1)
		}
	}
	if cancelled < 10 {
		t.Errorf("%d rollbacks were cancelled", cancelled)
	}
}

func TestAnOldResourceThatIsGoneIsRecreated(t *testing.T) {
	for _, c := range []struct {
		name      string
		old, next object
		template  func(r object) object
		steps     []string
	}{
		{
			"side by side", topic(object{"TopicName": "one"}), topic(object{"TopicName": "two"}),
			func(r object) object {
				return resources(object{"A": r, "B": queue(object{"KmsMasterKeyId": ref("A")})})
			},
			[]string{"create A", "update B", "delete A"},
		},
		{
			"one after the other", association("subnet-1"), association("subnet-2"),
			func(r object) object { return one("A", r) },
			[]string{"delete A", "create A"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.deploy(c.template(c.old))
			props := w.record("App").Resources["A"].Properties
			with := func(r object) object {
				t := c.template(r)
				maps.Copy(t["Resources"].(object), object{"Bad": object{"Type": "AWS::SNS::Topic", "DependsOn": "A"}})
				return t
			}
			w.deploy(with(c.next), noRollback)
			// As cdkd does: the old half has been deleted at once.
			for _, id := range w.pending("App") {
				delete(w.cloud.live, id)
			}
			w.cloud.forget()
			w.succeeded(w.rollback())
			same(w, "steps", c.steps, stepsOf(w))
			same(w, "A", props, w.record("App").Resources["A"].Properties)
		})
	}
}

func TestFailedOperationsAreRevertedOnRequest(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	w.cloud.script("update A", script{fails: failsFirst()})
	w.cloud.script("create B", script{fails: fails(provider.KindInvalid), remnant: true})
	w.cloud.script("delete B", script{fails: failsFirst()})
	w.deploy(resources(object{"A": topic(object{"DisplayName": "two"}), "B": topic(object{})}), noRollback)
	if len(w.pending("App")) != 1 {
		t.Fatalf("pending %v", w.pending("App"))
	}
	w.cloud.forget()
	w.succeeded(w.rollback(revertFailed), noJournal, awaits(0))
	updates := w.cloud.steps("update A")
	if len(updates) != 1 || updates[0].previous["DisplayName"] != "two" || updates[0].properties["DisplayName"] != "one" {
		t.Errorf("A is taken back by %+v", updates)
	}
}

func TestFailedOperationsAreNotRevertedByDefault(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	w.cloud.script("update A", script{fails: failsFirst()})
	w.deploy(one("A", topic(object{"DisplayName": "two"})), noRollback)
	w.cloud.forget()
	w.succeeded(w.rollback(), calls(), noJournal)
}

func TestAnOrphanIsLeftInAWS(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("U", topic(object{"DisplayName": "one"})))
	w.deploy(resources(object{
		"A": topic(object{}), "U": topic(object{"DisplayName": "two"}), "Bad": with(topic(object{}), object{"DependsOn": []any{"A", "U"}}),
	}), noRollback)
	if h := w.rollback(orphan("Nobody")); h.Result != runlog.ResultFailed || w.journal() == nil {
		t.Errorf("an unknown name: %s", w.story(h.RunID))
	}
	h := w.rollback(orphan("A", "U"))
	rec := w.record("App")
	if h.Result != runlog.ResultSucceeded || w.journal() != nil || rec.Resources["A"] != nil || len(rec.Orphans) != 1 || rec.Orphans[0].LogicalID != "A" {
		t.Fatalf("the state is %+v, want a successful rollback that leaves A as the only orphan: %s", rec, w.story(h.RunID))
	}
	if rec.Resources["U"].Properties["DisplayName"] != "two" {
		t.Error("U was undone")
	}
}

// segmentOf returns the segment of a deploy that has failed after all others of the test.
func segmentOf(operations string) string {
	return `{"runId":"r","timestamp":4102444800000,"reason":"no-rollback-failure","initialDeploy":false,"operations":[` + operations + `]}`
}

func TestADeletionIsNotReverted(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	w.putJournal(segmentOf(`{"logicalId":"D","changeType":"DELETE","resourceType":"AWS::SNS::Topic","physicalId":"d"}`))
	w.partial(w.rollback(), warns("D"), noJournal)
}

func TestAnotherResourceUnderTheNameIsLeftAlone(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
	back := w.asNow()
	w.putJournal(segmentOf(`{"logicalId":"A","changeType":"CREATE","resourceType":"AWS::SNS::Topic","physicalId":"another"},` +
		`{"logicalId":"B","changeType":"UPDATE","resourceType":"AWS::SNS::Topic","physicalId":"another","previousState":{"physicalId":"another","resourceType":"AWS::SNS::Topic","properties":{"DisplayName":"x"}}}`))
	w.partial(w.rollback(), warns("A"), warns("B"), back)
}

func TestAValueThatIsNotKeptIsNotSent(t *testing.T) {
	entry := func(w *world) string {
		id := w.record("App").Resources["A"].PhysicalID
		return segmentOf(`{"logicalId":"A","changeType":"UPDATE","resourceType":"AWS::SNS::Topic","physicalId":"` + id +
			`","previousState":{"physicalId":"` + id + `","resourceType":"AWS::SNS::Topic","properties":{"DisplayName":"***"}}}`)
	}
	w := newWorld(t)
	w.deploy(one("A", topic(object{"DisplayName": "one"})))
	w.putJournal(entry(w))
	w.cloud.forget()
	h := w.rollback()
	fail := w.events(h.RunID, runlog.OpFail)
	if h.Result != runlog.ResultPartial || len(w.cloud.calls) != 0 || w.journal() == nil || len(fail) != 1 || !strings.Contains(fail[0].Error.Message, "Properties.DisplayName") {
		t.Fatalf("the result is %s, want a partial rollback that sends nothing and names DisplayName: %s", h.Result, w.story(h.RunID))
	}
	w.partial(w.rollback(force), calls(), noJournal)
}

func TestAJournalOfANewerFormatIsRefused(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	w.putRaw(w.states.JournalKey("App", region), `{"journalVersion":2,"stackName":"App","region":"`+region+`","segments":[]}`)
	h := w.rollback()
	if h.Result != runlog.ResultFailed || !h.Diagnostics.HasErrors() {
		t.Errorf("the result is %s, want a failure with an error: %s", h.Result, w.story(h.RunID))
	}
	if _, err := w.objects.Get(t.Context(), w.states.JournalKey("App", region)); err != nil {
		t.Error(err)
	}
}
