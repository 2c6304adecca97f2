package remote_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// submitWithProtocol sends a command for the stack of webApp as a command line of the given protocol does. It returns the run's ID.
func (w *world) submitWithProtocol(protocol int, command runlog.Command) string {
	w.Helper()
	s := admission.NewSubmission(run.NewRunID(time.Now()), command)
	s.Protocol = protocol
	s.Stacks = []admission.Stack{{ID: "web", Name: "web-app"}}

	x := execution.Upload{RunID: s.RunID, Command: command, Upload: execution.UploadRef{Key: admission.SubmissionKey(ann, s.RunID)}}
	w.bucket.Store(x.Upload.Key, toJSON(w, s))
	input, err := x.Input()
	if err != nil {
		w.Fatal(err)
	}
	if err := w.StartExecution(w.ctx, x.Name(), input); err != nil {
		w.Fatal(err)
	}
	return s.RunID
}

func TestACommandLineBeforeRelease090IsRefused(t *testing.T) {
	w := newWorld(t)
	for _, command := range []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, tasks.StateList} {
		for _, protocol := range []int{0, 7} {
			id := w.submitWithProtocol(protocol, command)

			w.failed(id, "the command line is too old")
			if next := w.header(id).Diagnostics[0].Next; !strings.Contains(next, "0.9.0 or later") {
				t.Errorf("the advice for %s with protocol %d is %q, want the release to install", command, protocol, next)
			}
		}
	}
}

func TestACommandLineOfRelease090IsAccepted(t *testing.T) {
	w := newWorld(t)
	for _, command := range []runlog.Command{runlog.CommandDestroy, tasks.StateList} {
		if h := w.header(w.submitWithProtocol(8, command)); h.Result != runlog.ResultSucceeded {
			t.Errorf("%s has ended as %s: %v", command, h.Result, h.Diagnostics)
		}
	}
}

// The control planes of all releases reject keys that they don't know, so a cancellation must never gain one.
func TestACancellationHasTheKeysOfTheFirstRelease(t *testing.T) {
	w := newWorld(t)
	const unknownRun = "20270101T000000000Z-00000000"

	err := w.as(ann).Cancel(w.ctx, unknownRun, "ann")

	if err == nil || !strings.Contains(err.Error(), "there is no run") {
		t.Errorf("got %v, want the control plane to look for the run", err)
	}
	body, _ := w.bucket.Body(w.bucket.Keys()[0])
	_, rest, _ := bytes.Cut(body, []byte(`"command"`))
	if want := `:"cancel","options":{},"caller":"ann","run":"` + unknownRun + `"}` + "\n"; string(rest) != want {
		t.Errorf("the submission is %s, want it to end with %s", body, want)
	}
}
