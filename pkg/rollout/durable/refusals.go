package durable

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A step that is refused or rejected has no run, and the rollout function may not write audit records. So the rollout submits a run that
// has already failed, and the planner closes and records it. That run claims no stack, and the step fails without waiting for it.
//
// A refusal enters the replay log in the same write as the step's failure, and stays there until its run exists. A crash therefore
// neither loses nor repeats a record. Refusals come only from the host's own checks, and never from the events that a driver reports.

// maxLaunches limits how often a refusal's run is started, so that a failing planner does not keep the rollout from ending. The janitor's
// sweep then closes and records the run.
const maxLaunches = 3

// refusal is a refused step, as its run has to record it.
type refusal struct {
	Run     string          `json:"run"`
	Command runlog.Command  `json:"command"`
	Audit   *runlog.Audit   `json:"audit,omitempty"`
	Why     diag.Diagnostic `json:"why"`
	At      time.Time       `json:"at"`
	// Call is the number of calls that the program had completed.
	Call int `json:"call,omitempty"`
	// Launches counts the turns that have started the run.
	Launches int `json:"launches,omitempty"`
}

// noteRefusal adds a refusal to the replay log, unless that has one for the same run. If r has no run, it gets a new ID.
func (t *turn) noteRefusal(r refusal) {
	if t.order.Legacy { // The state machine of release 0.2.0 can't execute a run beside another.
		return
	}
	if slices.ContainsFunc(t.j.Refusals, func(noted refusal) bool { return noted.Run == r.Run }) {
		return
	}

	if r.Run == "" {
		r.Run = t.newRunID()
	}
	r.At = t.now()
	r.Call = len(t.j.Entries)
	t.j.Refusals = append(t.j.Refusals, r)
}

func (t *turn) newRunID() string { return state.DeploymentRunID(t.now(), uint32(t.random())) }

// isDenial reports whether an admission rule has caused a failure. Without a control plane, the same reason means missing credentials.
func (t *turn) isDenial(failed *spec.Failure) bool {
	return failed.Code() == codes.NotAllowed && t.order.Origin.Upload != ""
}

// noteRefusedJob notes a job that has failed with err before its run was submitted, if a rule has refused it or if an event has announced
// its run. runID is "" if the job has no run yet.
func (t *turn) noteRefusedJob(j job, runID string, err error) {
	failed, ok := errors.AsType[*spec.Failure](err)
	if !ok {
		return
	}

	w := j.work
	if j.preview {
		if !w.Returning { // A step goes on without its plan, but a revert does not.
			return
		}
		w.Command = w.Of
		runID = ""
	}
	if runID != "" || t.isDenial(failed) {
		t.noteRefusal(refusal{Run: runID, Command: w.Command, Audit: t.auditOfWork(w), Why: whyRefused(failed)})
	}
}

// denialOf returns why a rule has refused the current call with err, unless that is noted already. A call has one record, because the
// rollout ends at its first refusal.
func (t *turn) denialOf(err error) (why diag.Diagnostic, denied bool) {
	failed, ok := errors.AsType[*spec.Failure](err)
	if !ok || !t.isDenial(failed) || slices.ContainsFunc(t.j.Refusals, func(r refusal) bool { return r.Call == len(t.j.Entries) }) {
		return why, false
	}
	return whyRefused(failed), true
}

// noteDeniedWork notes the current call if err says that a rule has refused its work on stacks.
func (t *turn) noteDeniedWork(w Work, err error) {
	why, denied := t.denialOf(err)
	if !denied {
		return
	}

	r := refusal{Command: audit.RolloutStep, Audit: t.auditOfWork(w), Why: why}
	if w.Changes() {
		r.Command = w.Command
	}
	t.noteRefusal(r)
}

// noteDeniedCall notes the current call if err says that a rule has refused its function or its address. The record names the stacks of
// the call's environment, or else of the current step's. If that is not known either, it names all of the rollout's stacks.
func (t *turn) noteDeniedCall(environment string, err error) {
	why, denied := t.denialOf(err)
	if !denied {
		return
	}

	if environment == "" && t.summary.Step != nil {
		environment = t.summary.Step.Environment
	}
	stacks := t.stacksIn(environment)
	if len(stacks) == 0 {
		stacks = t.stacksIn("")
	}
	t.noteRefusal(refusal{Command: audit.RolloutStep, Audit: t.auditOf(stacks), Why: why})
}

func whyRefused(failed *spec.Failure) diag.Diagnostic {
	why := diag.Diagnostic{
		Severity: diag.Error, Code: failed.Code(), Summary: "the rollout's step has not begun", Detail: texts.Fit(failed.Message, maxEventText),
	}.Advising(failed.Advised)
	switch why.Code {
	case codes.NotAllowed:
		why.Code = codes.NotAdmitted
	case codes.Superseded:
		why.Severity = diag.Warning
	}
	return why
}

// noteRejections notes the approval requests that have been rejected since its last call.
func (t *turn) noteRejections(ctx context.Context) error {
	for _, e := range t.j.Events[t.j.LastRejection:] {
		if e.Type != eventlog.ApprovalDecided || e.Result != spec.Reject {
			continue
		}
		r, err := t.rejectionOf(ctx, e)
		if err != nil {
			return err
		}
		t.noteRefusal(r)
		t.j.LastRejection = e.Number
	}
	return nil
}

// recordRefusals submits the runs of the refusals, and returns the step that also executes them. next is the step that the rollout would
// take otherwise, or nil at its end. A wait is put off, and the next turn returns it again.
func (t *turn) recordRefusals(ctx context.Context, next *step) (*step, error) {
	if err := t.noteRejections(ctx); err != nil || len(t.j.Refusals) == 0 {
		return next, err
	}
	if err := t.j.Save(ctx); err != nil {
		return nil, err
	}

	var launches []launch
	var open []refusal
	for _, r := range t.j.Refusals {
		req := request.Request{RunID: r.Run, Command: r.Command, Submitted: request.Submitted{Caller: t.order.RunCaller(), CreatedAt: r.At}, Audit: r.Audit}
		h, err := t.Runs.SubmitRefused(ctx, req, r.Why)
		switch {
		case err != nil:
			return nil, err
		case h.Result == "" || h.Owner != state.Owner(req.Caller, r.Run): // Another run has taken the ID, and must not be started.
			r.Run = t.newRunID()
			open = append(open, r)
		case h.Status != runlog.StatusClosed && r.Launches < maxLaunches:
			r.Launches++
			launches = append(launches, launch{RunID: h.RunID, Execution: h.Execution})
			open = append(open, r)
		}
	}
	t.j.Refusals = open
	if len(open) == 0 {
		return next, nil
	}

	if next != nil && next.Kind == kindRun {
		launches = append(launches, next.launch)
	} else if next != nil {
		launches = append(launches, next.Runs...)
	}
	if len(launches) == 0 {
		return &step{Kind: kindAgain}, nil
	}
	return stepFor(launches), nil
}
