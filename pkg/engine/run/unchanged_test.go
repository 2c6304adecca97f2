package run_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// only is a deployment of the stack App.
func only(template object) app {
	return app{command: runlog.CommandDeploy, stacks: []appStack{{name: "App", template: template}}}
}

func TestOnlyADeployThatWritesNothingDoesWithoutTheLock(t *testing.T) {
	exporting := func(value string) app {
		return only(with(one("A", topic(object{})), object{"Outputs": object{"Out": object{"Value": value, "Export": object{"Name": "out"}}}}))
	}
	protected := exporting("1")
	protected.stacks[0].protected = true
	for _, c := range []struct {
		name string
		app  app
		// meanwhile is what happens after the deployment has made its plan.
		meanwhile func(*world)
		locks     bool
		result    runlog.Result
	}{
		{"nothing differs", exporting("1"), func(*world) {}, false, runlog.ResultSucceeded},
		{"an output", exporting("2"), func(*world) {}, true, runlog.ResultSucceeded},
		{"its protection", protected, func(*world) {}, true, runlog.ResultSucceeded},
		{"a journal is left", exporting("1"), func(w *world) { w.putJournal("") }, true, runlog.ResultSucceeded},
		{"the index lacks its export", exporting("1"), func(w *world) {
			equal(w, nil, w.states.UpdateExports(w.Context(), region, "App", region, nil), "%v")
		}, true, runlog.ResultSucceeded},
		{"another tool has deployed", exporting("1"), func(w *world) {
			w.edit(func(rec *state.Record) { rec.Resources["A"].Properties = object{"DisplayName": "theirs"} })
		}, true, runlog.ResultSucceeded},
		{"another tool is at work", exporting("1"), func(w *world) { w.lock("App", `{"owner":"them"}`) }, true, runlog.ResultFailed},
	} {
		w := newWorld(t, c.name)
		w.succeeded(w.finish(w.submitApp(exporting("1"))))
		m := w.submitApp(c.app)
		m.open()
		c.meanwhile(w)
		w.faults.names = nil
		w.is(c.result, w.finish(m), noJournal)
		equal(w, c.locks, slices.Contains(w.faults.names, "put "+w.states.LockKey("App", region)), "it has asked for the lock: %v")
	}
}

func TestADeployWithoutChangesSurvivesEveryBrokenCall(t *testing.T) {
	a := only(one("A", topic(object{})))
	for call, struck := 0, true; struck; call += stride(t) {
		w := newWorld(t, "call ", call)
		w.finish(w.submitApp(a))
		m := w.submitApp(a)
		w.faults.strike(breakage{call: w.faults.n + 1 + call/2, after: call%2 == 1})
		w.succeeded(w.finish(m), did(counts{Unchanged: 1}))
		w.sound(w.children(m.runID)["App"].RunID)
		struck = w.faults.struck
	}
}

func TestEachDeployIsInTheHistoryThatCdkdReads(t *testing.T) {
	w := newWorld(t)
	w.engine.Logger = slog.New(slog.NewTextHandler(complaints{t}, nil))
	for range 2 {
		h := w.children(w.deployAll(taker(object{"A": showing("x")})).RunID)["App"]
		history := w.objects.Bodies("")["cdkd/App/"+region+"/deployments/"+h.RunID+".jsonl"]
		equal(t, 1, strings.Count(history, "RUN_FINISHED"), "it tells of %d ends")
	}
}
