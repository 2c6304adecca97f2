package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestAnUnsupportedChangeIsRefusedBeforeAnyChange(t *testing.T) {
	for name, next := range map[string]object{
		"an update":     queue(object{"DelaySeconds": 1}),
		"a replacement": queue(object{"DelaySeconds": 1, "FifoQueue": true}),
	} {
		w := newWorld(t, name)
		w.cloud.lacks = "DelaySeconds"
		w.deploy(resources(object{"A": queue(object{}), "B": topic(object{})}))
		w.cloud.forget()
		w.failed(w.deploy(resources(object{"A": next, "B": topic(object{"DisplayName": "b"})})), says("nobody can set DelaySeconds"), calls())
	}
}

func TestTheRouteOfAResourceStaysWithItsType(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"A": queue(object{}), "B": topic(object{})}))
	w.editUnderSidecar(func(rec *state.Record) {
		for _, r := range rec.Resources {
			r.ProvisionedBy = string(provider.RouteCloudControl)
		}
	})
	clear(w.cloud.routes)
	m := w.submitDeploy(resources(object{"A": object{"Type": "AWS::S3::Bucket"}, "B": topic(object{"DisplayName": "b"})}))
	m.open() // the plan alone
	want := map[string]provider.Route{"AWS::S3::Bucket": "", "AWS::SNS::Topic": provider.RouteCloudControl}
	same(w, "asked for", want, w.cloud.routes)
	w.finish(m)
}

// TestARunWhoseTicketWasTakenKeepsItsPlace: somebody has removed it by mistake.
func TestARunWhoseTicketWasTakenKeepsItsPlace(t *testing.T) {
	w := newWorld(t)
	first := working(w)
	second := w.submitDeploy(line(), waits(600)).waitIn()
	third := w.submitDeploy(line(), waits(600)).waitIn()
	w.finishOnly(first)
	infos, err := w.objects.List(t.Context(), w.states.QueuePrefix("App", region), objectstore.Bounds{})
	if err != nil || len(infos) != 2 {
		t.Fatalf("%d wait, %v", len(infos), err)
	}
	if err := w.objects.Delete(t.Context(), infos[0].Key, objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	second.step()
	if last := second.steps[len(second.steps)-1]; last.Kind != step.Ended {
		t.Errorf("the second run answers %+v", last)
	}
	w.succeeded(w.finish(third))
}

// TestADeadDeploymentIsRecoveredAfterTheRunsOfItsStacks: one of them still runs, then it is dead as well.
func TestADeadDeploymentIsRecoveredAfterTheRunsOfItsStacks(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	child := func() *machine { return w.machines[w.children(m.runID)["One"].Execution] }
	m.until(func() bool { return child() != nil })
	child().until(child().atItem("A"))
	m.stop()
	janitor := w.process("janitor")
	ask := func() run.Settled { return must(w.settleOnce(janitor, m.runID))(t) }
	if s := ask(); s.Settled || s.Seconds != 10 || w.header(child().runID).Status != runlog.StatusOpen {
		t.Errorf("while the run of a stack goes on: %+v", s)
	}
	// It dies in the middle of a call, and whoever makes that may still be at work.
	child().diesIn("A", runlog.OpSucceeded)
	child().stop()
	if s := ask(); s.Settled || s.Seconds < 1 || w.header(child().runID).Status != runlog.StatusSettling {
		t.Errorf("while a call may be under way: %+v", s)
	}
	w.deadHolders["process-1"] = true
	if s := ask(); !s.Settled {
		t.Errorf("with everybody dead: %+v", s)
	}
	for _, h := range w.children(m.runID) {
		w.sound(h.RunID)
		if h.Result != runlog.ResultFailed {
			t.Errorf("the run of %s is %s", h.Stack.Name, h.Result)
		}
	}
	w.sound(m.runID)
	w.failed(w.header(m.runID), because("", ""))
}

func TestADeadDeploymentWhoseWorkWasDoneEndsWithItsTrueResult(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain()).slowly()
	for !m.atClose() {
		w.stepAll()
	}
	m.buried()
	if h := w.header(m.runID); h.Result != runlog.ResultSucceeded || h.Counts.Created != 3 || h.Failure != nil {
		t.Errorf("got %s with %+v and the failure %+v, want success with 3 creates", h.Result, h.Counts, h.Failure)
	}
}

func TestTheSecondOfTwoRecoveriesDoesNothing(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(before())
	m.until(m.atNext)
	m.stop()
	w.faults.meanwhile("get "+w.states.StateKey("App", region), func() { w.settle(w.process("process-3"), m.runID) })
	if s, err := w.settleOnce(w.process("process-2"), m.runID); err != nil || !s.Settled {
		t.Errorf("the janitor returned %+v, %v, want the run to be recovered", s, err)
	}
	w.sound(m.runID)
}
