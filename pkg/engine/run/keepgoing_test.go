package run_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// apart is a resource A, and B with C that depends on it.
func apart() object {
	return resources(object{"A": topic(object{}), "B": topic(object{}), "C": with(topic(object{}), object{"DependsOn": "B"})})
}

func TestADeployBeginsNothingMoreOnceSomethingHasFailed(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(apart(), noRollback))
	same(w, "calls", []string{"create A", "create B"}, sorted(stepsOf(w)))
}

func TestADestroyContinuesWhereItCan(t *testing.T) {
	w := newWorld(t)
	w.deploy(apart())
	w.cloud.forget()
	w.cloud.script("delete A", script{fails: fails(provider.KindInvalid)})
	w.partial(w.destroy())
	same(w, "calls", []string{"delete A", "delete B", "delete C"}, sorted(stepsOf(w)))
}

func TestARollbackContinuesWhereItCan(t *testing.T) {
	w := newWorld(t)
	template := apart()
	template["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": []any{"A", "C"}})
	w.cloud.script("delete A", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(template), recorded("A"))
	same(w, "calls", []string{"create A", "create B", "create Bad", "create C", "delete A", "delete B", "delete C"}, sorted(stepsOf(w)))
}

func TestTheEventsOfARunAreStoredNextToTheState(t *testing.T) {
	w := newWorld(t)
	var logged strings.Builder
	w.engine.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	h := w.deploy(apart())
	index, _, err := w.states.LoadDeployments(t.Context(), "App", region)
	if err != nil || len(index.Runs) != 1 || index.Runs[0].RunID != h.RunID || index.Runs[0].Result != "SUCCEEDED" {
		t.Fatalf("got the index %+v, %v, want only this run, as SUCCEEDED", index, err)
	}
	events, err := w.states.LoadDeploymentEvents(t.Context(), "App", region, h.RunID)
	if err != nil || len(events) != 8 || logged.Len() != 0 {
		t.Errorf("%d events, %v, logged %q", len(events), err, logged.String())
	}
	// A run ends well without it.
	w.faults.on, w.faults.dies = "put cdkd/App/"+region+"/deployments/", false
	if h = w.destroy(); h.Result != runlog.ResultSucceeded || !w.faults.struck || !strings.Contains(logged.String(), "could not be written next to the state") {
		t.Errorf("struck %v, logged %q: %s", w.faults.struck, logged.String(), w.story(h.RunID))
	}
}

func TestARunIsReadAgainBeforeItIsDeclaredDead(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(apart())
	m.until(m.atNext)
	m.stop()
	equal(t, 1, len(must(w.engine.Dead(t.Context()))(t)), "%d runs are dead")
	w.faults.meanwhile("header "+m.runID, func() { w.settle(w.process("process-2"), m.runID) })
	equal(t, 0, len(must(w.engine.Dead(t.Context()))(t)), "%d runs are dead")
}

func TestARunThatBeginsDuringTheCheckIsNotDead(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(apart())
	begins := w.machines
	w.machines = map[string]*machine{} // nobody has started its execution yet
	w.faults.meanwhile("header "+m.runID, func() {
		w.machines = begins
		m.until(m.atNext)
	})
	equal(t, 0, len(must(w.engine.Dead(t.Context()))(t)), "%d runs are dead")
}

func TestARequestedRunHasFiveMinutesToBegin(t *testing.T) {
	w := newWorld(t)
	w.submitDeploy(apart()).stop()
	for _, c := range []struct {
		after time.Duration
		dead  int
	}{{5 * time.Minute, 0}, {time.Nanosecond, 1}} {
		w.clk.Advance(c.after)
		if dead, err := w.engine.Dead(t.Context()); err != nil || len(dead) != c.dead {
			t.Errorf("%s later: %+v, %v", c.after, dead, err)
		}
	}
}
