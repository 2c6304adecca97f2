package run_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func kindsOf(steps []step.Step) (kinds []step.Kind) {
	for _, s := range steps {
		kinds = append(kinds, s.Kind)
	}
	return kinds
}

func TestTheOnlyStackOfADeploymentNeedsNoExecutionAndOnlyWavesNeedInvocations(t *testing.T) {
	w := newWorld(t)
	a := only(resources(object{"A": showing("x"), "B": showing("y")}))
	a.stacks[0].assets = []string{"code"}
	m := w.submitApp(a)
	root := w.succeeded(w.finish(m), did(counts{Created: 2}))
	same(t, "the steps of the first deploy", []step.Kind{step.Wave, step.Wave, step.Ended}, kindsOf(m.steps))
	equal(t, 1, len(w.machines), "there were %d executions")
	equal(t, root.Execution, w.children(root.RunID)["App"].Execution, "the stack's execution is %s")
	equal(t, 1, len(w.events(root.RunID, runlog.StackFinished)), "the stack's end is reported %d times")

	m = w.submitApp(only(a.stacks[0].template))
	w.succeeded(w.finish(m), did(counts{Unchanged: 2}))
	same(t, "the steps without changes", []step.Kind{step.Ended}, kindsOf(m.steps))
}

func TestSeveralStacksHaveExecutionsOfTheirOwn(t *testing.T) {
	w := newWorld(t)
	a := only(one("A", showing("x")))
	a.stacks = append(a.stacks, appStack{name: "Other", template: one("B", showing("y"))})
	w.succeeded(w.finish(w.submitApp(a)), did(counts{Created: 2}))
	equal(t, 3, len(w.machines), "there were %d executions")
}

func TestTheOnlyStackIsPlannedAgainOnlyIfItsStateHasChanged(t *testing.T) {
	reading := func(name string) app {
		template := resources(object{"A": showing(ref("Name")), "B": showing(name)})
		template["Parameters"] = object{"Name": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "name"}}
		return only(template)
	}
	for want, stateChanges := range map[string]bool{"planned": false, "later": true} {
		w := newWorld(t, want)
		w.ssm["name"] = "first"
		w.succeeded(w.finish(w.submitApp(reading("one"))))
		w.ssm["name"] = "planned"
		w.faults.meanwhile("put "+w.states.LockKey("App", region), func() {
			w.ssm["name"] = "later"
			if stateChanges {
				w.edit(func(rec *state.Record) { rec.Resources["B"].Properties = object{"DisplayName": "two"} })
			}
		})
		h := w.succeeded(w.finish(w.submitApp(reading("two"))))
		equal(w, want, w.record("App").Resources["A"].Properties["DisplayName"], "A shows %v")
		equal(w, stateChanges, h.Counts.Unchanged == 1, "B needed no update: %v")
	}
}

func TestAStepThatBeginsLateGetsAnInvocationOfItsOwn(t *testing.T) {
	w := newWorld(t)
	w.faults.onCall = func(int) { w.clk.Advance(3 * time.Second) }
	m := w.submitApp(only(one("A", showing("x"))))
	w.succeeded(w.finish(m), did(counts{Created: 1}))
	want := []step.Kind{step.Next, step.Open, step.Next, step.Wave, step.Done, step.Ended}
	same(t, "the steps", want, kindsOf(m.steps))
}

func TestAnInlineRunContinuesInSuccessorsAndThenEndsItsDeployment(t *testing.T) {
	w := newWorld(t)
	w.engine.History = 60
	a := only(after())
	a.stacks[0].assets = []string{"one", "two", "three"}
	m := w.submitApp(a)
	w.succeeded(w.finish(m), did(counts{Created: 5}))
	if !slices.Contains(kindsOf(m.steps), step.Continue) {
		t.Errorf("there was no successor: %v", kindsOf(m.steps))
	}
}

// inlineStage deploys before, and submits a deployment that changes it, or that changes nothing.
func inlineStage(t testing.TB, template object) (*world, *machine) {
	w := newWorld(t)
	w.deploy(before())
	w.cloud.forget()
	a := only(template)
	a.options.ForceStatefulRecreation = true
	m := w.submitApp(a)
	*w.faults = faults{}
	return w, m
}

func TestARepeatedInvocationPassesThroughTheSameSteps(t *testing.T) {
	for _, template := range []object{before(), after()} {
		once, m := inlineStage(t, template)
		want := once.succeeded(once.finish(m))
		twice, again := inlineStage(t, template)
		again.twice = true
		twice.succeeded(twice.finish(again), did(want.Counts))
		same(t, "effects", once.cloud.effects(), twice.cloud.effects())
	}
}

func TestConsecutiveStepsSurviveEveryBrokenCall(t *testing.T) {
	sample.Slow(t)
	for name, template := range map[string]object{"unchanged": before(), "changed": after()} {
		t.Run(name, func(t *testing.T) {
			clean, m := inlineStage(t, template)
			want := clean.finish(m)
			breaking(t, clean.faults.names, most, func(t *testing.T, b breakage) {
				w, m := inlineStage(t, template)
				w.faults.strike(b)
				w.succeeded(w.finish(m), did(want.Counts))
				same(t, "effects", clean.cloud.effects(), w.cloud.effects())
			})
		})
	}
}

func TestTheDeathOfASharedExecutionEndsBothRunsWithOneResult(t *testing.T) {
	clean, m := inlineStage(t, after())
	clean.finish(m)
	onlyWrites := func(k int, name string) bool { return most(k, name) || !writes(name) }
	breaking(t, clean.faults.names, onlyWrites, func(t *testing.T, b breakage) {
		if !b.dies {
			return
		}
		w, m := inlineStage(t, after())
		w.faults.strike(b)
		for !w.faults.struck && !m.ended {
			m.step()
		}
		m.settle(errBroken)
		root, stack := w.header(m.runID), w.children(m.runID)["App"]
		if len(w.cloud.effects()) > 0 && root.Result != stack.Result {
			t.Errorf("the deployment is %s, and its stack is %s", root.Result, stack.Result)
		}
		if stack.Epoch > 1 && stack.Result == runlog.ResultFailed && !strings.Contains(stack.Failure.Detail, "Runtime.ExitError") {
			t.Errorf("the stack's failure lacks the cause: %+v", stack.Failure)
		}
	})
}

func TestAnInlineRunIsAliveAsLongAsItsDeploymentsExecution(t *testing.T) {
	w, m := inlineStage(t, after())
	m.step()
	same(t, "the dead runs", []runlog.Header(nil), must(w.engine.Dead(t.Context()))(t))
	other := w.submitApp(only(before()))
	for !other.ended {
		other.step()
	}
	if h := w.header(other.runID); !strings.Contains(h.Failure.Summary, "is locked") {
		t.Errorf("a second deploy has failed with %+v", h.Failure)
	}
	w.succeeded(w.finish(m))
}

// takenOver is a run log in which a deployment's header can't record a decision.
type takenOver struct{ runlog.Store }

func (s takenOver) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	if h.Kind == runlog.KindDeployment && h.Decision > 0 {
		return runlog.Header{}, runlog.ErrConflict
	}
	return s.Store.UpdateHeader(ctx, h)
}

func TestADeploymentThatCannotRecordItsDecisionDoesNotRepeatItForever(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(only(one("A", showing("x"))))
	w.engine.Log = takenOver{w.engine.Log}
	for range 5 {
		s, err := m.plan()
		if err != nil {
			if !strings.Contains(err.Error(), "its deployment can't record that") {
				t.Errorf("the planner has failed for another reason: %v", err)
			}
			return
		}
		m.follow(s)
		for len(m.items) > 0 {
			m.step()
		}
	}
	t.Error("the planner has not failed")
}

// An execution keeps its definition during an upgrade. Those of release 0.2.0 request each step by itself.
func TestTheRunOfAnOldStateMachineIsRecoveredAsInterrupted(t *testing.T) {
	for action, advance := range map[string]func(*machine){
		run.ActionOpen: func(*machine) {},
		run.ActionNext: func(m *machine) { m.until(m.atNext) },
	} {
		w := newWorld(t, action)
		m := w.submitDeploy(line())
		advance(m)

		m.next.Proceed = false
		m.step()

		equal(w, run.ErrorBadRequest, failure(m.failed), "the execution has failed with %q")
		h := w.failed(w.header(m.runID))
		equal(w, "interrupted", h.Failure.Code, "the code of the failure is %q")
		w.succeeded(w.deploy(line()), recorded("A", "B", "C"), lives(3))
	}
}

func TestAnOldStateMachineCanNeitherAdmitNorCloseARun(t *testing.T) {
	w, _ := admitting(t)
	m := w.submitDeploy(line())
	m.untilClose()

	for _, in := range []run.PlannerInput{uploaded(w.newRunID(), runlog.CommandDeploy), m.next} {
		in.Proceed = false
		err := w.call(w.engine.HandlePlanner, in, &step.Step{})
		equal(t, run.ErrorBadRequest, failure(err), in.Action+" has failed with %q")
	}

	// The run's work was done, so its recovery ends it with its true result.
	m.settle(errBroken)
	w.succeeded(w.header(m.runID))
}
