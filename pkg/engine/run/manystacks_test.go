package run_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fanOut is an app whose readers import a value from the stack Base.
func fanOut(value string, readers int) app {
	base := with(one("A", showing("base")), object{"Outputs": object{"Out": object{"Value": value, "Export": object{"Name": "out"}}}})
	a := app{command: runlog.CommandDeploy, stacks: []appStack{{name: "Base", template: base}}}
	for i := range readers {
		a.stacks = append(a.stacks, appStack{
			name: fmt.Sprint("Reader", i), template: one(fmt.Sprint("R", i), showing(importOf("out"))), dependsOn: []string{"Base"},
		})
	}
	return a
}

func TestUnchangedStacksNeedNoExecutionAndAreReadOnce(t *testing.T) {
	const readers = 10
	w := newWorld(t)
	w.succeeded(w.finish(w.submitApp(fanOut("1", readers))))
	executions := len(w.machines)
	var mu sync.Mutex
	reads := map[string]int{}
	w.engine.Objects = ahead.Store{Store: intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name == "get" && !strings.HasPrefix(c.Of, "slipway/runs/") {
			mu.Lock()
			reads[c.Of]++
			mu.Unlock()
		}
		return do(w.objects)
	})}
	w.engine.States.Objects = w.engine.Objects
	root := w.finish(w.submitApp(fanOut("1", readers)))
	equal(t, 1, reads[w.states.StateKey("Base", region)], "the state of Base was read %d times")
	for key, n := range reads {
		equal(t, 1, n, key+" was read %d times")
	}
	w.succeeded(root, did(counts{Unchanged: readers + 1}))
	equal(t, executions+1, len(w.machines), "there were %d executions")
	equal(t, readers+1, len(w.events(root.RunID, runlog.StackFinished)), "%d stacks have reported their end")
	for _, child := range w.children(root.RunID) {
		w.succeeded(child, did(counts{Unchanged: 1}))
		w.sound(child.RunID)
	}
}

func TestAnUnchangedStackKeepsItsPlaceInTheDeployment(t *testing.T) {
	for _, c := range []struct {
		name       string
		prepare    func(*world, *app)
		executions int
		want       map[string]runlog.Result
	}{
		{"its dependency changes", func(_ *world, a *app) { a.stacks[0].template["Resources"] = object{"A": showing("new")} }, 2,
			map[string]runlog.Result{"Base": runlog.ResultSucceeded, "Reader0": runlog.ResultSucceeded, "Reader1": runlog.ResultSucceeded}},
		{"its dependency is locked", func(w *world, _ *app) { w.lock("Base", `{"owner":"them"}`) }, 2,
			map[string]runlog.Result{"Base": runlog.ResultFailed, "Reader0": runlog.ResultFailed, "Reader1": runlog.ResultFailed}},
		{"it is locked", func(w *world, _ *app) { w.lock("Reader1", `{"owner":"them"}`) }, 2,
			map[string]runlog.Result{"Base": runlog.ResultSucceeded, "Reader0": runlog.ResultSucceeded, "Reader1": runlog.ResultFailed}},
	} {
		w := newWorld(t, c.name)
		w.succeeded(w.finish(w.submitApp(fanOut("1", 2))))
		before := len(w.machines)
		a := fanOut("1", 2)
		c.prepare(w, &a)
		children := w.children(w.finish(w.submitApp(a)).RunID)
		for name, want := range c.want {
			equal(w, want, children[name].Result, name+" has ended as %s")
		}
		equal(w, c.executions, len(w.machines)-before, "there were %d executions")
	}
}

func TestUnchangedStacksSurviveEveryBrokenCall(t *testing.T) {
	for call, struck := 0, true; struck; call += stride(t) {
		w := newWorld(t, "call ", call)
		w.finish(w.submitApp(fanOut("1", 1)))
		m := w.submitApp(fanOut("1", 1))
		w.faults.strike(breakage{call: w.faults.n + 1 + call/2, after: call%2 == 1})
		w.succeeded(w.finish(m), did(counts{Unchanged: 2}))
		w.sound(m.runID)
		struck = w.faults.struck
	}
}

func TestIndependentStacksArePlannedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		requests := w.timeRequests()
		a := fanOut("1", 12)
		a.command, a.of = runlog.CommandPlan, runlog.CommandDeploy
		w.succeeded(w.finish(w.submitApp(a)))
		// In a large app, only the plan itself looks for a state of the first format.
		requests.together(t, "get .*/Reader0/state.json", "get .*/Reader11/state.json")
		requests.together(t, "get .*/Base/"+region+"/state.json", "get .*/Reader11/"+region+"/state.json")
	})
}

func TestAStackSeesAnEarlierStackThatItDoesNotDeclare(t *testing.T) {
	w := newWorld(t)
	a := fanOut("1", 1)
	a.stacks[1].dependsOn = nil
	w.succeeded(w.finish(w.submitApp(a)), did(counts{Created: 2}))
}

func TestAStackIsDeployedAfterALaterStackThatItReads(t *testing.T) {
	for _, read := range []object{importOf("out"), {"Fn::GetStackOutput": object{"StackName": "Base", "OutputName": "Out"}}} {
		w := newWorld(t, read)
		for _, value := range []string{"1", "2"} {
			a := fanOut(value, 0)
			reader := appStack{name: "Reader", template: one("R", showing(read)), dependsOn: []string{"First"}}
			a.stacks = []appStack{{name: "First", template: one("F", showing("x"))}, reader, a.stacks[0]}
			w.succeeded(w.finish(w.submitApp(a)))
			equal(w, value, w.record("Reader").Resources["R"].Properties["DisplayName"], "the reader has %v")
		}
	}
}

func TestStacksThatReadEachOtherKeepTheirDeclaredOrder(t *testing.T) {
	w := newWorld(t)
	stack := func(name, value, other string) appStack {
		var read any = "nothing"
		if other != "" {
			read = object{"Fn::GetStackOutput": object{"StackName": other, "OutputName": "Out"}}
		}
		return appStack{name: name, template: with(one(name, showing(read)), object{"Outputs": object{"Out": object{"Value": value}}})}
	}
	deploy := func(stacks ...appStack) runlog.Header {
		return w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: stacks}))
	}
	w.failed(deploy(stack("A", "a1", "B"), stack("B", "b1", "A")), says("has no output Out"), unbegun)
	w.succeeded(deploy(stack("A", "a1", ""), stack("B", "b1", "A")))
	w.succeeded(deploy(stack("A", "a2", "B"), stack("B", "b2", "A")))
	equal(t, "b1", w.record("A").Resources["A"].Properties["DisplayName"], "A has %v")
	equal(t, "a2", w.record("B").Resources["B"].Properties["DisplayName"], "B has %v")
	w.succeeded(w.destroyStacks("A", "B"), lives(0))
}
