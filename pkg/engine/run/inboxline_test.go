package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// announce stores the trigger's notice of an upload to an inbox, and returns the input that its execution begins with.
func (w *world) announce(runID, key, sequencer string) run.PlannerInput {
	in := uploaded(runID, runlog.CommandDeploy)
	in.Upload.Key, in.Upload.Sequencer = key, sequencer
	notice := inboxnotice.Notice{Execution: execution.Upload{RunID: runID, Command: in.Command, Upload: *in.Upload}}
	equal(w, nil, inboxnotice.Write(w.Context(), w.objects, notice), "storing the notice: %v")
	return in
}

func TestUploadsOfOneKeyAreDeployedInTheirOrder(t *testing.T) {
	w, _ := admitting(t)
	w.cloud.script("create A", script{takes: time.Minute})
	first := admitted(w, w.announce(w.newRunID(), "inbox/web/app.zip", "0055AED6DCD90281E5"), step.Open)
	first.open()
	second := admitted(w, w.announce(w.newRunID(), "inbox/web/app.zip", "0055AED6DCD90281E6"), step.Open)
	other := admitted(w, w.announce(w.newRunID(), "inbox/web/other.zip", "0055AED6DCD90281E7"), step.Open)
	other.open() // It deploys the same stack, so it must not take the lock before the first one.
	if last := other.steps[len(other.steps)-1]; last.Kind == step.Wait {
		t.Errorf("another key waits: %+v", last)
	}
	for range 3 {
		second.step()
		if last := second.steps[len(second.steps)-1]; last.Kind != step.Wait {
			t.Fatalf("the second upload does not wait for the first: %+v", last)
		}
	}
	// One that is told of late, and one that is told of as another run.
	late := w.announce(w.newRunID(), "inbox/web/app.zip", "0055AED6DCD90281")
	admitted(w, late, step.Done)
	again := w.announce(w.newRunID(), "inbox/web/app.zip", "0055AED6DCD90281E6")
	admitted(w, again, step.Done)
	for _, in := range []run.PlannerInput{late, again} {
		w.partial(w.header(in.RunID), says("was skipped", second.runID))
	}
	w.succeeded(w.finish(first))
	w.succeeded(w.finish(second))
	a, b := w.header(first.runID), w.header(second.runID)
	if b.StartedAt.Before(a.FinishedAt) {
		t.Errorf("the second began at %s, and the first ended at %s", b.StartedAt, a.FinishedAt)
	}
}

func TestAnUploadDoesNotWaitForOneThatHasDied(t *testing.T) {
	w, _ := admitting(t)
	first := admitted(w, w.announce(w.newRunID(), "inbox/web/app.zip", "01"), step.Open)
	first.open()
	first.stop()
	second := admitted(w, w.announce(w.newRunID(), "inbox/web/app.zip", "02"), step.Open)
	w.succeeded(w.finish(second))
	if h := w.header(first.runID); h.Status != runlog.StatusClosed {
		t.Errorf("the dead run is %s", h.Status)
	}
}

func TestAPlaceBehindAnotherUploadSurvivesBrokenCalls(t *testing.T) {
	for k := 1; k <= 12; k++ {
		for _, after := range []bool{false, true} {
			w, _ := admitting(t)
			admitted(w, w.announce(w.newRunID(), "inbox/web/app.zip", "01"), step.Open)
			in := w.announce(w.newRunID(), "inbox/web/app.zip", "02")
			w.faults.breaks, w.faults.after = w.faults.n+k, after
			_, broken := w.engine.Admit(t.Context(), in)
			w.faults.revive()
			w.faults.breaks = 0
			if current, err := w.engine.Admit(t.Context(), in); err != nil || current.Kind != step.Open {
				t.Fatalf("call %d, %v: %+v, %v", k, broken, current, err)
			}
			if req, err := w.engine.Request(t.Context(), in.RunID); err != nil || req.After == "" {
				t.Errorf("call %d, %v: after %q, %v", k, broken, req.After, err)
			}
		}
	}
}
