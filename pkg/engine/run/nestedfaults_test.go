package run_test

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// changingLevels has deployed three levels of stacks, and begins to change them all.
func changingLevels(t *testing.T, title ...any) (*world, *machine) {
	w := newWorld(t, title...)
	w.succeeded(w.deployAll(w.levels("1", 0)))
	w.cloud.forget()
	m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{w.levels("2", 0)}})
	*w.faults = faults{}
	return w, m
}

func (w *world) rollBackApp() runlog.Header {
	w.Helper()
	return w.finish(w.submitApp(app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}}))
}

func TestABrokenWriteAboutANestedStackIsRetried(t *testing.T) {
	w, m := changingLevels(t)
	want := w.finish(m).Counts
	others := func(k int, name string) bool {
		return k%min(stride(t), 3) != 0 || !strings.HasPrefix(name, "put op Kid") && !strings.HasPrefix(name, "create ")
	}
	breaking(t, w.faults.names, others, func(t *testing.T, b breakage) {
		if b.dies {
			w, m := changingLevels(t)
			w.faults.strike(b)
			w.succeeded(w.finish(m), did(want), lives(5))
			eachOnce(w)
		}
	})
}

func TestNestedStacksThatHaveDiedTogetherAreRecoveredAndRolledBack(t *testing.T) {
	for _, last := range []string{"create R", "update Reader2", "update Reader1"} {
		w, m := changingLevels(t, last)
		first := w.asLevelsAre()
		for len(w.cloud.steps(last)) == 0 && w.stepAll() {
		}
		for _, x := range w.running() {
			x.stop()
		}
		m.buried()
		w.succeeded(w.rollBackApp(), first)
		w.noJournals()
	}
}

// After a forced unlock, another deploy can create the nested stack before the parent's run has seen that its own attempt has failed.
func TestAFailedCreateDoesNotClaimTheNestedStackOfALaterRun(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{w.levels("1", 2)}})
	theirs := &state.Record{StackName: "App~Kid", Region: "eu-west-1", Outputs: map[string]any{"Out": "theirs"}}
	w.faults.meanwhile("delete cdkd/App~Kid/eu-west-1/lock.json", func() {
		if _, err := w.states.Save(t.Context(), theirs, ""); err != nil {
			t.Error(err)
		}
	})
	w.finish(m)
	same(w, "the parent's state", nil, w.record("App"))
	if rec := w.record("App~Kid"); rec == nil || rec.Outputs["Out"] != "theirs" {
		t.Errorf("the state of the other run's nested stack is %+v", rec)
	}
}

// The parent's state does not list such a nested stack, so no later run would delete its journal.
func TestANestedStackThatHasCreatedNothingLeavesNoJournal(t *testing.T) {
	w := newWorld(t)
	kid, nested := w.nesting(resources(object{"Bad": showing("bad")}), nil, nil)
	s := appStack{name: "App", template: resources(object{"A": showing("a"), "Kid": kid}), nested: nested}
	w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}})), lives(1))
	w.succeeded(w.destroyStacks("App"))
	w.noJournals()
}

func TestARecoveryWritesNoJournalForANestedStackThatWasRolledBack(t *testing.T) {
	w := newWorld(t)
	kid, nested := w.nesting(resources(object{"Inner": showing("inner")}), nil, nil)
	m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", nested: nested, template: resources(object{
		"A": showing("a"), "Kid": with(kid, object{"DependsOn": "A"}), "Bad": with(showing("bad"), object{"DependsOn": "Kid"}),
	})}}})
	w.cloud.script("delete A", script{takes: time.Hour})
	for len(w.cloud.steps("delete A")) == 0 && w.stepAll() {
	}
	for _, x := range w.running() {
		x.stop()
	}
	m.buried()
	equal(t, 1, len(w.cloud.steps("delete Inner")), "the nested stack's resource was deleted %d times")
	if _, _, err := w.states.LoadJournal(t.Context(), "App~Kid", region); !state.IsNotFound(err) {
		t.Errorf("reading the journal of the deleted nested stack returns %v, want that it is not found", err)
	}
}

func TestCancellingAStackCancelsThoseInIt(t *testing.T) {
	w, m := changingLevels(t)
	w.cloud.script("create R", script{takes: time.Hour})
	for len(w.cloud.steps("create R")) == 0 && w.stepAll() {
	}
	w.cancel(w.children(m.runID)["App"].RunID)
	w.failed(w.finish(m))
	w.cut(w.children(m.runID)["App~Kid"])
	empty(t, w.cloud.steps("update Reader2"), "after the cancellation: %v")
}

func TestANestedStackWhoseStartWasLostIsStartedAgain(t *testing.T) {
	w, m := changingLevels(t)
	starts := 0
	m.onItem = func(it step.Item) bool {
		if it.Op == "Kid" {
			starts++
		}
		return starts == 1
	}
	w.succeeded(w.finish(m), lives(5))
	equal(t, 2, starts, "it was started %d times")
}

func TestARollbackInANestedStackKeepsItsSecret(t *testing.T) {
	w := secretWorld(t)
	version := func(key string, r object) appStack {
		s := appStack{name: "App", values: password(firstPassword)}
		inner := with(one("T", topic(object{"DisplayName": ref("P"), "KmsMasterKeyId": key})), object{"Parameters": object{"P": text}})
		r["Kid"], s.nested = w.nesting(inner, object{"P": ref("Password")}, nil)
		s.template = with(hidden(object{}, object{}), resources(r))
		return s
	}
	w.succeeded(w.deployAll(version("one", object{})))
	w.failed(w.deployAll(version("two", object{"Bad": with(showing("x"), object{"DependsOn": "Kid"})})), calls("update T", "create Bad", "update T"))
	same(w, "what is sent back", object{"DisplayName": firstPassword, "KmsMasterKeyId": "one"}, w.cloud.steps("update T")[1].properties)
}

func TestTheCleanupOfANestedStackKeepsItsPlaceAmongOthers(t *testing.T) {
	w := newWorld(t)
	version := func(v string) appStack {
		r := object{"Base" + v: showing("x"), "User" + v: with(showing("x"), object{"DependsOn": "Kid"})}
		s := taker(r)
		kid, nested := w.nesting(one("Inner"+v, showing("x")), nil, nil)
		r["Kid"], s.nested = with(kid, object{"DependsOn": "Base" + v}), nested
		return s
	}
	w.succeeded(w.deployAll(version("1")))
	w.cloud.script("delete User1", script{fails: failsUntil(2, provider.KindUnavailable)})
	w.succeeded(w.deployAll(version("2")),
		calls("create Base2", "create Inner2", "create User2", "delete User1", "delete User1", "delete Inner1", "delete Base1"))
}

func TestNestedStacksSideBySideAreEachRolledBackWithWhatTheyPublish(t *testing.T) {
	w, from := newWorld(t), appStack{name: "Giver", template: publishing(row(), "v")}
	version := func(v string, r object) app {
		s := taker(r)
		s.nested = map[string]request.Nested{}
		for _, id := range []string{"A", "B"} {
			inner := with(one(id+"T", showing(importOf("out"))), object{"Outputs": object{"O": object{"Value": v, "Export": object{"Name": id}}}})
			kid, templates := w.nesting(inner, nil, nil)
			r[id], s.nested[id] = kid, templates["Kid"]
		}
		return app{command: runlog.CommandDeploy, stacks: []appStack{s}, options: request.Options{NoRollback: true}}
	}
	w.succeeded(w.deployAll(from))
	w.succeeded(w.finish(w.submitApp(version("1", object{}))))
	bad := version("2", object{"Bad": with(showing("x"), object{"DependsOn": []any{"A", "B"}})})
	w.failed(w.finish(w.submitApp(bad)))
	w.succeeded(w.rollBackApp())
	exports := w.indexedExports()
	for _, id := range []string{"A", "B"} {
		rec := w.record("App~" + id)
		same(w, "output, export and imports of "+id, []any{"1", "1", 1}, []any{rec.Outputs["O"], exports[id].Value, len(rec.Imports)})
	}
	w.failed(w.finish(w.submitApp(bad)))
	w.succeeded(w.finish(w.submitApp(version("2", object{}))))
	w.noJournals()
}

func TestAStatefulResourceDoesNotMoveIntoANestedStack(t *testing.T) {
	w, r := newWorld(t), object{}
	bucket := object{"Type": "AWS::S3::Bucket"}
	w.succeeded(w.deployAll(taker(object{"Data": bucket})))
	s := taker(r)
	r["Kid"], s.nested = w.nesting(one("Data", bucket), nil, nil)
	w.failed(w.deployAll(s), unbegun, says("without the data"))
}

func TestAParentsRecoveryReleasesTheLockThatItsNestedStackHasLeft(t *testing.T) {
	w := newWorld(t)
	kid, nested := w.nesting(resources(object{"Inner": showing("inner")}), nil, nil)
	m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", nested: nested, template: one("Kid", kid)}}})
	for len(w.cloud.steps("create Inner")) == 0 && w.stepAll() {
	}
	for _, x := range w.running() {
		x.stop()
	}
	w.faults.on = "delete " + w.states.LockKey("App~Kid", region)

	m.buried()

	equal(t, true, w.faults.struck, "the release has failed once: %v")
	if _, err := w.states.ReadLock(t.Context(), "App~Kid", region); !state.IsNotFound(err) {
		t.Errorf("reading the lock of the nested stack returns %v, want that it is not found", err)
	}
}
