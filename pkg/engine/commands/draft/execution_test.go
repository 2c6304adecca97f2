package draft_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testworld"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxCalls limits the invocations of one execution, so that an endless wait fails the test.
const maxCalls = 500

// Running implements run.Executions.
func (w *world) Running(_ context.Context, name string) (bool, error) { return w.running[name], nil }

// HolderAlive implements run.Executions.
func (*world) HolderAlive(context.Context, string) bool { return false }

// crashAfter kills the process after its nth write from now on, to a store or to CloudFormation.
func (w *world) crashAfter(n int) {
	w.crash = &testworld.Crash{After: n}
	w.Intercept = w.crash.Intercept
	w.cfn.Intercept = w.crash.Intercept
}

// atEveryWrite crashes the run that start submits, once after each of its writes, and then calls check. Each case has a new world.
// A sampled test takes only some of the writes.
func atEveryWrite(t *testing.T, start func(*world) runlog.Header, check func(*world, runlog.Header)) {
	t.Helper()
	play := func(t *testing.T, n int) (*world, runlog.Header) {
		w := newWorld(t)
		h := start(w)
		w.crashAfter(n)
		return w, w.finish(h)
	}
	undisturbed, h := play(t, 0)
	undisturbed.succeeded(h)
	writes := undisturbed.crash.Writes
	for n := 1; n <= writes; n++ {
		if !sample.Has(t, n-1, writes) {
			continue
		}
		t.Run(fmt.Sprint("write ", n), func(t *testing.T) {
			w, h := play(t, n)
			if w.crash.Writes < n {
				t.Fatalf("the run has made %d writes, want it to reach the crash", w.crash.Writes)
			}
			w.crashAfter(0)
			check(w, h)
		})
	}
}

// invoke calls a function as Lambda does. It returns false if the execution dies.
func (w *world) invoke(f functionroles.Function, handler func(context.Context, []byte) ([]byte, error), in, out any) bool {
	w.Helper()
	ctx := functionroles.As(w.Context(), f)
	response, err := handler(ctx, w.encode(in))
	if w.crash.Dead && w.retries {
		w.crash.Dead = false
		response, err = handler(ctx, w.encode(in))
	}
	if w.crash.Dead {
		return false
	}
	w.must(err)
	w.must(json.Unmarshal(response, out))
	return true
}

// finish executes a run until it ends or crashes, and returns its header.
func (w *world) finish(h runlog.Header) runlog.Header {
	w.Helper()
	w.execute(h.Execution, h.RunID)
	h, err := w.Log.Header(w.Context(), h.RunID)
	w.must(err)
	return h
}

// execute makes the invocations of run.asl.json, one at a time.
func (w *world) execute(name, runID string) {
	w.Helper()
	w.running[name] = true
	defer delete(w.running, name)
	in := run.PlannerInput{Action: run.ActionOpen, RunID: runID, Execution: name, Proceed: true}
	for range maxCalls {
		var current step.Step
		if !w.invoke(functionroles.Planner, w.engine.HandlePlanner, in, &current) {
			w.dead = append(w.dead, run.SettleInput{Action: run.ActionSettle, RunID: in.RunID, Asked: &run.SettleOrder{Dead: name}})
			return
		}
		in = run.PlannerInput{Action: run.ActionNext, RunID: current.RunID, Decision: current.Decision, Execution: name, Proceed: true}
		switch current.Kind {
		case step.Ended, step.Refused:
			return
		case step.Open:
			in.Action = run.ActionOpen
			in.Decision = 0
		case step.Done:
			in.Action = run.ActionClose
			in.Decision = 0
		case step.Wait:
			w.clock.Advance(time.Duration(current.Seconds) * time.Second)
		case step.Wave:
			w.executeWave(current)
		}
	}
	w.Fatalf("execution %s still runs after %d invocations, want it to end", name, maxCalls)
}

func (w *world) executeWave(step step.Step) {
	w.Helper()
	for _, it := range step.Items {
		if it.Kind == "stack" {
			w.execute(it.Execution, it.ChildRun)
			continue
		}
		in := run.ProvisionInput{RunID: step.RunID, Wave: step.Wave, Epoch: step.Epoch, Slice: step.Slice, Op: it.Op}
		w.invoke(functionroles.Provisioner, w.engine.HandleProvisioner, in, new(run.OperationStatus))
	}
}

// recoverDead makes the invocations of settle.asl.json for each execution that has died.
func (w *world) recoverDead() {
	w.Helper()
	for _, in := range w.dead {
		var s run.Settled
		for calls := 0; !s.Settled; calls++ {
			if calls == maxCalls {
				w.Fatalf("run %s is open after %d invocations of the janitor, want it recovered", in.RunID, calls)
			}
			w.invoke(functionroles.Janitor, w.engine.HandleJanitor, in, &s)
			w.clock.Advance(time.Duration(s.Seconds) * time.Second)
			in = run.SettleInput{Action: run.ActionSettle, RunID: s.RunID}
		}
	}
	w.dead = nil
}
