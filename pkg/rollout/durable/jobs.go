package durable

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// maxAttempts limits how many times a job is submitted. A job is resubmitted if another run changed one of its stacks first.
const maxAttempts = 5

// job is a deployment, destroy or plan that the rollout's Starlark program is waiting for. Its progress is stored between invocations, in
// the jobRecord with the same key.
type job struct {
	key  string
	work Work
	// approved is the approved plan that the run must follow, or nil.
	approved *stepPlan
	// reviewed is the plan by which a job without an approved plan was judged, or nil.
	reviewed *stepPlan
	// preview is true for a plan that is shown to approvers.
	preview bool
	// prunes is true for the repetition of a deploy that makes its prunes.
	prunes bool
}

// errNeedsNewRun means that the current attempt at a deploy, destroy or plan can't finish, and must be repeated under a new run ID.
var errNeedsNewRun = errors.New("the job needs another run")

// progress returns the replay log's entry for a job, and creates it if necessary.
func (t *turn) progress(key string) *jobRecord {
	if job := t.begun(key); job != nil {
		return job
	}
	p := t.j.Pending
	p.Jobs = append(p.Jobs, &jobRecord{Key: key, Run: p.Run, Execution: p.Execution})
	p.Run = ""
	p.Execution = ""
	return p.Jobs[len(p.Jobs)-1]
}

// runJobs runs jobs with the given concurrency limit. While any job is unfinished, the error is a *step that tells the state machine what
// to do next. Once all jobs have finished, their results are in the replay log.
func (t *turn) runJobs(ctx context.Context, jobs []job, limit int) error {
	var launches []launch
	var waiting *step
	for _, j := range jobs {
		p := t.progress(j.key)
		if p.Done || len(launches) == limit {
			continue
		}
		err := t.advanceJob(ctx, j, p)
		next, waits := errors.AsType[*step](err)
		failed, _ := errors.AsType[*spec.Failure](err)
		switch {
		case errors.Is(err, errNeedsNewRun):
			p.Run = ""
			p.Continues = true
			waiting = &step{Kind: kindAgain}
		case waits && next.Kind == kindRun:
			launches = append(launches, next.launch)
		case waits:
			waiting = cmp.Or(waiting, next)
		case err == nil || failed != nil:
			p.Done = true
			p.Failure = failed
		default:
			return err
		}
	}
	switch {
	case len(launches) > 0:
		return stepFor(launches)
	case waiting != nil:
		return waiting
	}
	return nil
}

// stepFor returns the step that executes one or more runs.
func stepFor(launches []launch) *step {
	if len(launches) == 1 {
		return &step{Kind: kindRun, launch: launches[0]}
	}
	return &step{Kind: kindRuns, Runs: launches}
}

// runJob is runJobs for one job. It returns the job's failure as its error.
func (t *turn) runJob(ctx context.Context, j job) (*jobRecord, error) {
	var err error
	if j.work.Command == runlog.CommandDeploy {
		err = t.runDeploys(ctx, []job{j})
	} else {
		err = t.runJobs(ctx, []job{j}, 1)
	}
	if err != nil {
		return nil, err
	}
	p := t.progress(j.key)
	if p.Failure != nil {
		return p, p.Failure
	}
	return p, nil
}

// advanceJob takes the next step of a job. It returns nil if the job has succeeded, and a *spec.Failure if it has failed.
func (t *turn) advanceJob(ctx context.Context, j job, p *jobRecord) error {
	h, err := t.runOf(ctx, j, p)
	if err != nil {
		t.noteRefusedJob(j, p.Run, err)
		return err
	}
	if h.Status == runlog.StatusClosed && h.Result == runlog.ResultSucceeded {
		return t.recordResult(ctx, j, p, h)
	}
	// Check for a stop request only after creating the run. Cancel works in the opposite order: it writes the stop request and then looks
	// for the run. If the two race, at least one of them sees what the other wrote, and cancels the run. The check for a newer rollout that
	// has taken over the stack comes after creating the run for the same reason.
	stop, err := t.Stopped(ctx, t.order.ID)
	if err == nil && stop == nil && j.work.Changes() && (h.Status == runlog.StatusNew || h.Result == runlog.ResultFailed) {
		stop, err = t.supersededIn(ctx, j.work)
	}
	if stop != nil && h.Status != runlog.StatusClosed {
		err = t.cancelRun(ctx, h.RunID, "rollout "+t.order.ID)
	}
	switch {
	case err != nil:
		return err
	case h.Status == runlog.StatusNew:
		t.endOvertaken(ctx, j.work) // A turn that crashes after its claims comes here again, because the run has not started.
		execution, err := t.Runs.ExecutionOf(ctx, h)
		if err != nil {
			return err
		}
		return &step{Kind: kindRun, launch: launch{RunID: h.RunID, Execution: execution}}
	case h.Status != runlog.StatusClosed:
		return pause(kindWait, pollInterval) // Wait while the interrupted run is recovered.
	}
	if err := t.recordResult(ctx, j, p, h); err != nil {
		return err
	}
	if wasSuperseded(h) {
		return t.supersededDeploy(ctx, j.work.Environment(), h.RunID)
	}
	crashed, err := t.crashed(ctx, h)
	if err != nil {
		return err
	}
	wayOut, err := t.wayOut(ctx, j.work, h.RunID)
	if err != nil {
		return err
	}
	interrupted := h.Epoch > 0 && p.Execution != t.runner.Execution
	switch {
	case stop != nil:
		return stop
	case h.Result == runlog.ResultPartial && j.work.Options.Task != nil:
		p.Partial = true
	case h.Result == runlog.ResultPartial:
		t.j.Partial = true
		t.warn("run %s is incomplete: %s%s", h.RunID, cause(h), wayOut)
	case interrupted:
		// The run was interrupted. A new run continues from the state that it saved.
		return errNeedsNewRun
	case crashed && p.Crashes < maxCrashes:
		p.Crashes++
		t.warn("a function crashed during run %s, so a new run continues from the saved state", h.RunID)
		return errNeedsNewRun
	case h.Failure.HasCode(codes.UnexpectedState) && p.Attempts < maxAttempts:
		p.Attempts++
		// Another run changed the stack first. The next attempt checks whether the rollout may still overwrite the stack.
		return errNeedsNewRun
	case h.Failure.HasCode(codes.Frozen): // The freeze has begun since the claim.
		return spec.Failf(codes.Frozen, "%s", cause(h))
	case h.Failure.HasCode(codes.DriftFound), h.Failure.HasCode(codes.DriftUnchecked):
		return spec.Failf(codes.DriftFound, "in %s, %s. %s shows it, and can revert or accept it", j.work.Environment(), cause(h),
			diag.Slipway("drift", "STACK"))
	case j.approved != nil && h.Failure.HasCode(codes.OutsideValueChanged), h.Failure.HasCode(codes.RevertInexact):
		return t.freshness().stale(false, "%s", cause(h))
	default:
		advice, changesFlow := t.adviceFor(j.work, h)
		if changesFlow {
			t.j.Code = codes.NeedsNewRollout
		}
		if advice.Plain == "" {
			advice = wayOut
		}
		return spec.Failf(reasonOfRun(h), "%s; %s shows the details%s", withoutFullStop(cause(h)), diag.Slipway("runs show", h.RunID), advice)
	}
	return nil
}

// reasonOfRun returns the reason code of a step whose run has failed. It keeps what somebody has decided, so that the rollout gets the
// run's standing.
func reasonOfRun(h runlog.Header) string {
	switch standing.OfRun(h, false) {
	case standing.Cancelled:
		return announce.ReasonCancelled
	case standing.Rejected:
		return announce.ReasonRejected
	case standing.Expired:
		return codes.ApprovalExpired
	default:
		return "run_failed"
	}
}

// supersededIn returns a failure if a newer rollout has claimed any of the stacks of w. Otherwise it returns nil.
func (t *turn) supersededIn(ctx context.Context, w Work) (*spec.Failure, error) {
	err := parallel.Each(w.Targets, func(target spec.Target) error {
		record, _, err := t.recordOf(ctx, target.Place)
		if err == nil {
			err = t.freshness().superseded(ctx, record)
		}
		return err
	})
	failed, _ := errors.AsType[*spec.Failure](err)
	return failed, unlessFailure(err)
}

// runOf returns the run of a job, and submits it if necessary.
func (t *turn) runOf(ctx context.Context, j job, p *jobRecord) (runlog.Header, error) {
	if p.Run != "" {
		h, err := t.header(ctx, p.Run)
		if err != nil || h.RunID != "" {
			return h, err
		}
		if p.Execution != t.runner.Execution {
			// An earlier state machine execution chose this run ID but never created the run. It may have stored a run request that refers
			// to a process that no longer exists, so use a new ID.
			return h, errNeedsNewRun
		}
	}
	if stop, err := t.stopRequest(ctx); err != nil || stop != nil {
		return runlog.Header{}, cmp.Or[error](err, stop)
	}
	if err := t.checkWorkAllowed(ctx, j.work); err != nil {
		return runlog.Header{}, err
	}
	ctx = withSharedRecords(ctx)
	states, err := t.startingStates(ctx, j)
	if err != nil {
		return runlog.Header{}, err
	}
	if p.Run == "" {
		p.Run = t.newRunID()
		p.Execution = t.runner.Execution
		p.States = map[string]stateRevision{}
		for i, target := range j.work.Targets {
			p.States[target.Place.String()] = states[i].stateRevision
		}
		if !j.preview {
			t.emit(eventlog.Event{Type: eventlog.RunStarted, Run: p.Run, Data: eventDataFor(j.work)})
		}
		if err := t.j.Save(ctx); err != nil {
			return runlog.Header{}, err
		}
	}
	return t.submit(ctx, j, p, states)
}

// eventDataFor returns event data that identifies the environment of w. If w has exactly one service, the data also identifies that service.
func eventDataFor(w Work) rollout.Data {
	d := rollout.Data{Environment: w.Environment()}
	if len(w.Targets) == 1 {
		d.Service = w.Targets[0].Service
	}
	return d
}

// cause describes why a run did not succeed.
func cause(h runlog.Header) diag.Text {
	if f := h.Failure; f != nil {
		d := diag.Diagnostic{Code: f.Code, Summary: f.Summary, Detail: f.Detail}
		if !slices.Contains(strings.Fields(f.Summary), f.LogicalID) {
			d.LogicalID = f.LogicalID
		}
		return f.Advised.Of(d.Error())
	}
	return diag.Say("the run has ended as ", h.Result)
}

// adviceFor returns the advice to append to the error message of a refused run, or "". changesFlow is true if the user
// must edit the flow to follow it.
func (e *Engine) adviceFor(w Work, h runlog.Header) (advice diag.Text, changesFlow bool) {
	i := slices.IndexFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Severity == diag.Error })
	if i >= 0 && h.Diagnostics[i].Code == codes.RollbackPending {
		return e.rollBackFirst(w, h.Diagnostics[i]), false
	}
	if i < 0 || w.Returning {
		return diag.Text{}, false
	}
	switch advice, changesFlow := stepAdvice(h.Diagnostics[i].NextText()); {
	case h.Diagnostics[i].Code == "move_needs_stacks":
		return diag.Say(". Merge the steps that deploy the two stacks into one. ", spec.StartNew), true
	case changesFlow:
		return diag.Say(". ", inPlace(advice, stackRefsOf(w.Targets), e.rolesToAdvise(w.Targets), e.Runs.Plane), " ", spec.StartNew), true
	case w.Options.AssetsOnly:
		return diag.Say(". ", advice), false
	}
	return diag.Text{}, false
}

// rollBackFirst returns the advice for moves that a stack's rollback journal has prevented. The run's own advice also offers another deploy,
// which a rollout can't make before its moves.
func (e *Engine) rollBackFirst(w Work, refusal diag.Diagnostic) diag.Text {
	stacks := slices.DeleteFunc(stackRefsOf(w.Targets), func(s addrs.StackRef) bool { return s.Name != state.OutermostStack(refusal.Stack) })
	if len(stacks) == 0 {
		return diag.Text{}
	}

	advice := diag.Say(". First run ", diag.Slipway("rollback").On(stacks...), ".")
	return inPlace(advice, stacks, e.rolesToAdvise(w.Targets), e.Runs.Plane)
}
