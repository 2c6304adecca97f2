package run_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// gate is an Admission whose answers are set.
type gate struct {
	caller  func(execution.UploadRef) (string, error)
	request func(runID string) (request.Request, error)
	cancel  func() (target, by string, err error)
	// asked counts the requests that were made.
	asked int
}

func (g *gate) Caller(ref execution.UploadRef) (string, error) {
	if g.caller != nil {
		return g.caller(ref)
	}
	return caller, nil
}

func (g *gate) Request(_ context.Context, runID string, _ runlog.Command, _ execution.UploadRef) (request.Request, error) {
	g.asked++
	return g.request(runID)
}

func (g *gate) Cancellation(context.Context, string, execution.UploadRef) (string, string, error) {
	return g.cancel()
}

// uploaded is what the execution of an upload begins with.
func uploaded(runID string, command runlog.Command) run.PlannerInput {
	ref := execution.UploadRef{Key: "uploads/me/" + runID + ".json"}
	x := execution.Upload{RunID: runID, Command: command, Upload: ref}
	return run.PlannerInput{Action: run.ActionAdmit, RunID: runID, Command: command, Upload: &ref, Execution: x.Name(), Proceed: true}
}

// admitting is a world with a gate that lets a request for the stack "App" in.
func admitting(t *testing.T, title ...any) (*world, *gate) {
	w := newWorld(t, title...)
	key := w.store(resources(object{"A": topic(object{})}))
	g := &gate{request: func(runID string) (request.Request, error) {
		return request.Request{
			Version: request.Version, RunID: runID, Command: runlog.CommandDeploy,
			Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now()},
			Stacks:    []request.Stack{{StackRef: stackRef("App"), DisplayName: "App", StackSubmitted: request.StackSubmitted{TemplateKey: key}}},
		}, nil
	}}
	w.engine.Admission = g
	return w, g
}

// admitted admits an upload, again and again, and makes its execution where it has a run.
func admitted(w *world, in run.PlannerInput, want step.Kind) *machine {
	w.Helper()
	for range 2 {
		step, err := w.engine.Admit(w.Context(), in)
		if err != nil || step.Kind != want || step.RunID != in.RunID {
			w.Fatalf("%+v, %v, want %s", step, err, want)
		}
	}
	if want != step.Open {
		return nil
	}
	return w.start(in.Execution, in.RunID)
}

// notAdmitted fails unless an upload is refused as none of a run.
func notAdmitted(w *world, in run.PlannerInput) {
	w.Helper()
	if step, err := w.engine.Admit(w.Context(), in); failure(err) != run.ErrorBadRequest {
		w.Errorf("Admit returned %+v, %v, want ErrorBadRequest", step, err)
	}
}

func TestAnAdmittedUploadBecomesARunOnce(t *testing.T) {
	w, g := admitting(t)
	in := uploaded(w.newRunID(), runlog.CommandDeploy)
	m := admitted(w, in, step.Open)
	equal(t, 1, g.asked, "the request was made %d times")
	h := w.header(in.RunID)
	if h.Kind != runlog.KindDeployment || h.Owner != state.Owner(caller, in.RunID) || h.Execution != in.Execution {
		t.Errorf("the header is %+v", h)
	}
	w.succeeded(w.finish(m), recorded("A"))
	admitted(w, in, step.Done) // the message comes again when all is over
	w.sound(in.RunID)
}

func TestAnInvalidUploadIsRefusedWithoutARun(t *testing.T) {
	for name, spoil := range map[string]func(*world, *run.PlannerInput){
		"there is no admission":   func(w *world, _ *run.PlannerInput) { w.engine.Admission = nil },
		"the id is not one":       func(_ *world, in *run.PlannerInput) { in.RunID = "../x" },
		"no upload asks for this": func(_ *world, in *run.PlannerInput) { in.Command = "settle" },
		"there is no upload":      func(_ *world, in *run.PlannerInput) { in.Upload = nil },
		"another execution":       func(_ *world, in *run.PlannerInput) { in.Execution += "-2" },
	} {
		w, g := admitting(t, name)
		in := uploaded(w.newRunID(), runlog.CommandDeploy)
		id := in.RunID
		spoil(w, &in)
		notAdmitted(w, in)
		if _, err := w.log.Header(t.Context(), id); !errors.Is(err, runlog.ErrNotFound) || g.asked != 0 {
			t.Errorf("%s: there is a run: %v", name, err)
		}
	}
}

func TestAnUploadCannotTakeTheIDOfAnotherRun(t *testing.T) {
	for name, other := range map[string]func(*gate, *run.PlannerInput){
		"by another caller": func(g *gate, _ *run.PlannerInput) {
			g.caller = func(execution.UploadRef) (string, error) { return "mallory", nil }
		},
		"for another command": func(_ *gate, in *run.PlannerInput) { *in = uploaded(in.RunID, runlog.CommandDestroy) },
	} {
		w, g := admitting(t, name)
		in := uploaded(w.newRunID(), runlog.CommandDeploy)
		admitted(w, in, step.Open)
		other(g, &in)
		notAdmitted(w, in)
	}
}

// ended checks that the run of an upload has begun once, is closed, and tells this.
func ended(w *world, in run.PlannerInput, result runlog.Result, parts ...string) {
	w.Helper()
	w.sound(in.RunID)
	w.is(result, w.header(in.RunID), says(parts...))
	equal(w, 1, len(w.events(in.RunID, runlog.RunStarted)), "it is told %d times to have begun")
}

func TestARefusedUploadIsARunThatReportsWhy(t *testing.T) {
	why := diag.Errorf("the archive can't be read", "it is not a zip")
	for name, refuse := range map[string]func(*gate){
		"nobody knows who has put it there": func(g *gate) { g.caller = func(execution.UploadRef) (string, error) { return "", why } },
		"its caller may not": func(g *gate) {
			g.request = func(string) (request.Request, error) { return request.Request{}, why }
		},
	} {
		w, g := admitting(t, name)
		refuse(g)
		in := uploaded(w.newRunID(), runlog.CommandDeploy)
		admitted(w, in, step.Refused)
		ended(w, in, runlog.ResultFailed, "the archive can't be read")
	}
}

func TestAnUploadThatCannotBeReadIsRetried(t *testing.T) {
	w, g := admitting(t)
	ask := g.request
	g.request = func(string) (request.Request, error) {
		return request.Request{}, errors.New("the bucket does not answer")
	}
	in := uploaded(w.newRunID(), runlog.CommandDeploy)
	if step, err := w.engine.Admit(t.Context(), in); err == nil {
		t.Fatalf("Admit returned %+v, want an error", step)
	}
	if h := w.header(in.RunID); h.Result != "" || h.Status != runlog.StatusNew {
		t.Errorf("it is %s, %s", h.Status, h.Result)
	}
	g.request = ask
	admitted(w, in, step.Open)
}

// TestAdmissionSurvivesEveryBrokenCall breaks each call that Admit makes of a store, before it, after it, and for good.
func TestAdmissionSurvivesEveryBrokenCall(t *testing.T) {
	w, _ := admitting(t)
	must(w.engine.Admit(t.Context(), uploaded(w.newRunID(), runlog.CommandDeploy)))(t)
	if len(w.faults.names) < 2 {
		t.Fatalf("it makes the calls %v", w.faults.names)
	}
	breaking(t, w.faults.names, none, func(t *testing.T, b breakage) {
		w, _ := admitting(t)
		in := uploaded(w.newRunID(), runlog.CommandDeploy)
		w.faults.strike(b)
		current, err := w.engine.Admit(t.Context(), in)
		w.faults.revive()
		if err == nil && current.Kind != step.Open {
			t.Errorf("Admit returned %+v, want the step that opens the run", current)
		}
		w.succeeded(w.finish(admitted(w, in, step.Open)))
	})
}

func TestAnUploadMayCancelARun(t *testing.T) {
	w, g := admitting(t)
	m := w.submitDeploy(resources(object{"A": topic(object{})}))
	g.cancel = func() (string, string, error) { return m.runID, "ann", nil }
	in := uploaded(w.newRunID(), runlog.CommandCancel)
	admitted(w, in, step.Ended)
	ended(w, in, runlog.ResultSucceeded)
	c, err := w.engine.Cancellation(t.Context(), w.header(m.runID))
	if err != nil || c == nil || c.By != "ann" {
		t.Errorf("the other run: %+v, %v", c, err)
	}
}

func TestAnUploadThatCannotCancelReportsWhy(t *testing.T) {
	for name, prepare := range map[string]func(*world, *gate) string{
		"it has ended": func(w *world, g *gate) string {
			h := w.deploy(resources(object{"A": topic(object{})}))
			g.cancel = func() (string, string, error) { return h.RunID, "ann", nil }
			return h.RunID
		},
		"there is no such run": func(w *world, g *gate) string {
			id := w.newRunID()
			g.cancel = func() (string, string, error) { return id, "ann", nil }
			return id
		},
		"its caller may not": func(_ *world, g *gate) string {
			g.cancel = func() (string, string, error) { return "", "", diag.Errorf("no rule lets ann cancel it", "") }
			return "no rule lets ann"
		},
	} {
		w, g := admitting(t, name)
		why := prepare(w, g)
		in := uploaded(w.newRunID(), runlog.CommandCancel)
		admitted(w, in, step.Refused)
		ended(w, in, runlog.ResultFailed, why)
	}

	w, g := admitting(t)
	g.cancel = func() (string, string, error) { return "", "", errors.New("the bucket does not answer") }
	in := uploaded(w.newRunID(), runlog.CommandCancel)
	if step, err := w.engine.Admit(t.Context(), in); err == nil {
		t.Errorf("Admit returned %+v, want an error", step)
	}
	if h := w.header(in.RunID); h.Result != "" {
		t.Errorf("it has ended as %s", h.Result)
	}
}

func TestAnAdmissionThatOutlivesItsExecutionStartsNoRun(t *testing.T) {
	w, _ := admitting(t)
	in := uploaded(run.NewRunID(w.clk.Now()), runlog.CommandDeploy)
	w.clk.Advance(2 * time.Hour)
	ending := &run.Refusal{Error: "States.Timeout"}
	w.engine.Ending = func(context.Context, string) (*run.Refusal, error) { return ending, nil }
	notAdmitted(w, in)
	if h, err := w.engine.Log.Header(w.Context(), in.RunID); !errors.Is(err, runlog.ErrNotFound) {
		t.Errorf("the run exists: %+v, %v", h, err)
	}
	ending = nil
	admitted(w, in, step.Open)
}
