package statecmd_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// claim asks for the one log group for a new stack, by an import or by a push.
func (w *world) claim(command runlog.Command, stack string) string {
	key, err := runstore.KeepTemplate(w.Context(), w.objects, []byte(`{"Resources":{"Logs":{"Type":"AWS::Logs::LogGroup"}}}`), "template")
	w.must(err)
	var in any = tasks.ImportInput{Resources: map[string]tasks.Selector{"Logs": {Name: "logs"}}}
	if command == tasks.StatePush {
		in = tasks.PushInput{Stack: stack, Record: []byte(`{"version":8,"stackName":"` + stack + `","outputs":{},
			"resources":{"Logs":{"physicalId":"logs","resourceType":"AWS::Logs::LogGroup","properties":{}}}}`)}
	}
	raw, err := json.Marshal(in)
	w.must(err)
	return w.submitFor(stack, key, command, request.Task{Input: raw}, 0)
}

// oneOwner checks that of the runs for the stacks A and B one has got the log group, and that they have left nothing.
func (w *world) oneOwner(when, a, b string) {
	w.Helper()
	_, _, errA := w.engine.States.Load(w.Context(), "A", region)
	_, _, errB := w.engine.States.Load(w.Context(), "B", region)
	won := func(id string) bool { return w.header(id).Result == runlog.ResultSucceeded }
	if won(a) == won(b) || won(a) != (errA == nil) || won(b) != (errB == nil) {
		w.Fatalf("%s: A: %v %v, B: %v %v", when, errA, w.header(a).Diagnostics, errB, w.header(b).Diagnostics)
	}
	w.tidy(when)
	w.ownersFree(when)
}

func (w *world) ownersFree(when string) {
	if _, err := w.engine.States.ReadLock(w.Context(), "_owners", "global"); !state.IsNotFound(err) {
		w.Fatalf("%s: the lock of all stacks is left: %v", when, err)
	}
}

func TestOfTwoStacksThatTakeAResourceAtOnceOneGetsIt(t *testing.T) {
	for _, rival := range []runlog.Command{tasks.Import, tasks.StatePush} {
		for n, reached := 1, true; reached; n++ {
			w, when := newWorld(t), fmt.Sprintf("%s before write %d of an import", rival, n)
			a, b := w.claim(tasks.Import, "A"), w.claim(rival, "B")
			w.alive, reached = true, false
			w.beforeWrite(n, func() {
				reached = true
				w.must(w.carry(b))
			})
			w.must(w.carry(a))
			w.heal()
			w.must(w.carry(b))
			w.oneOwner(when, a, b)
			if said := fmt.Sprint(w.header(a).Diagnostics, w.header(b).Diagnostics); !strings.Contains(said, "two owners") && !strings.Contains(said, "belongs to A/Logs") {
				t.Fatalf("%s: got the diagnostics %s, want them to name the other owner", when, said)
			}
		}
	}
}

func TestAnImportThatHasDiedIsRecoveredBeforeAnotherLooksForOwners(t *testing.T) {
	for n, died := 1, new(true); *died; n++ {
		w := newWorld(t)
		a, b := w.claim(tasks.Import, "A"), w.claim(tasks.Import, "B")
		died = w.dieAfter(n)
		_ = w.carry(a)
		w.heal()
		w.must(w.carry(b))
		_, err := w.engine.Settle(t.Context(), a)
		w.must(err)
		w.oneOwner(fmt.Sprint("dead at write ", n), a, b)
	}
}

func TestAnImportThatWaitsKeepsNoOtherWaiting(t *testing.T) {
	w := newWorld(t)
	_, err := w.engine.States.Acquire(t.Context(), "Web~Kid", region, "cdkd", "deploy")
	w.must(err)
	key, err := runstore.KeepTemplate(t.Context(), w.objects, []byte(`{"Resources":{"Kid":{"Type":"AWS::CloudFormation::Stack"}}}`), "template")
	w.must(err)
	id := w.submitFor("Web", key, tasks.Import, request.Task{}, 60)
	if next, err := w.plan(run.ActionOpen, id); err != nil || next.Kind != step.Wait {
		t.Fatalf("Open returned %+v, %v with the diagnostics %v, want a wait", next, err, w.header(id).Diagnostics)
	}
	w.ownersFree("between two turns")
}

func TestTheWaitForTheOwnersLockTimesOut(t *testing.T) {
	w := newWorld(t)
	_, err := w.engine.States.Acquire(t.Context(), "_owners", "global", "another plane", "import")
	w.must(err)
	id := w.claim(tasks.Import, "A")
	w.engine.Clock.(*clocktest.Fake).Advance(5 * time.Minute)
	w.must(w.carry(id))
	if !strings.Contains(fmt.Sprint(w.header(id).Diagnostics), "slipway force-unlock _owners") {
		t.Errorf("got the header %+v, want the advice to force-unlock _owners", w.header(id))
	}
}

func TestADeployOwnsTheResourcesThatItHasNotSavedYet(t *testing.T) {
	for _, op := range []runlog.Op{
		{Status: runlog.OpRunning, PhysicalID: "logs"},
		{Status: runlog.OpSucceeded, After: runlog.EntryOf(`{"physicalId":"logs","resourceType":"AWS::Logs::LogGroup","properties":{}}`)},
	} {
		for _, command := range []runlog.Command{tasks.Import, tasks.StatePush} {
			w := newWorld(t)
			w.alive = true
			_, err := w.engine.Log.CreateRun(t.Context(), runlog.Header{
				RunID: "first", Kind: runlog.KindStack, Status: runlog.StatusOpen, Stack: addrs.StackRef{Account: "1", Region: region, Name: "New"},
			})
			w.must(err)
			op.OpID, op.LogicalID, op.Action, op.Type = "Theirs", "Theirs", "create", "AWS::Logs::LogGroup"
			_, err = w.engine.Log.PutOp(t.Context(), "first", runlog.StatusOpen, op)
			w.must(err)
			id := w.claim(command, "A")
			w.must(w.carry(id))
			if h := w.header(id); h.Result != runlog.ResultFailed || !strings.Contains(fmt.Sprint(h.Diagnostics), "Theirs (by run first)") {
				t.Errorf("%s of what is %s: %s %v", command, op.Status, h.Result, h.Diagnostics)
			}
		}
	}
}
