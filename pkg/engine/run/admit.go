package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/inboxnotice"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Admission decides which uploads become runs. Its methods return diag.Diagnostics if they refuse a request. Any other error is a failure
// of a store or service, and the same call may succeed later.
type Admission interface {
	// Caller returns the caller who made the upload. The upload's key proves that identity.
	Caller(ref execution.UploadRef) (string, error)
	// Request checks that the caller is allowed what the upload asks for, and returns the request of a run with the given ID and command.
	// It may be called again for the same run.
	Request(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (request.Request, error)
	// Cancellation returns the run that an upload asks to cancel, and the name of the caller. err is nil if the caller may cancel it.
	Cancellation(ctx context.Context, runID string, ref execution.UploadRef) (target, by string, err error)
}

// Queries answers the uploads that the control plane handles while it admits them, such as approvals. Refusals are diag.Diagnostics.
type Queries interface {
	// Handles reports whether a command is a query.
	Handles(command runlog.Command) bool
	// Answer reports the response to the caller. It is idempotent.
	Answer(ctx context.Context, runID string, command runlog.Command, ref execution.UploadRef) (Answered, error)
}

// Answered says what a query has done besides its response.
type Answered struct {
	// Changed is the run that the query has changed, if any.
	Changed string
	// Audit is nil if the query's record needs only its caller.
	Audit *runlog.Audit
}

// Denial is the refusal of a query or a cancellation that the audit trail has to record. Other refusals of those may come before the
// upload was found, and so before it has proved its caller.
type Denial struct {
	Audit *runlog.Audit
	Err   error
}

func (d *Denial) Error() string { return d.Err.Error() }
func (d *Denial) Unwrap() error { return d.Err }

// runIDPattern matches every run ID. See NewRunID.
var runIDPattern = lazy.Regexp("^" + layout.RunIDForm + "$")

// admitted lists the commands that an upload may request, besides state commands and queries.
var admitted = []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback, runlog.CommandPlan, runlog.CommandCancel}

// Admit turns an upload into a run. It is the first step of an execution that was started with an upload. It creates the header first, so
// that the run can report every outcome: the run of a refused upload is CLOSED as failed, with the reason. Admit is idempotent, even after
// the run has moved on, because each ID is admitted only once.
func (e *Engine) Admit(ctx context.Context, in PlannerInput) (step.Step, error) {
	refuse := func(format string, args ...any) (step.Step, error) {
		return step.Step{}, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf(format, args...)}
	}
	query := e.Queries != nil && e.Queries.Handles(in.Command)
	switch {
	case !e.mode().Admits:
		return refuse("nothing is admitted here")
	case !runIDPattern().MatchString(in.RunID):
		return refuse("the run ID is not valid")
	case !slices.Contains(admitted, in.Command) && !e.isTask(in.Command) && !query:
		return refuse("run %s: there is no such command", in.RunID)
	case in.Upload == nil:
		return refuse("run %s: there is no upload", in.RunID)
	}
	subject, named := subjectOfAdmission(in, !query && in.Command != runlog.CommandCancel)
	if !named {
		return refuse("run %s: the name of its execution does not match its upload", in.RunID)
	}
	switch outlived, err := e.outlivedExecution(ctx, in); {
	case err != nil:
		return step.Step{}, err
	case outlived:
		return refuse("run %s: its execution has ended", in.RunID)
	}
	upload, err := e.proveUpload(ctx, in)
	if err != nil {
		return step.Step{}, err
	}
	h := runlog.Header{
		RunID: in.RunID, Kind: runlog.KindDeployment, Command: in.Command, Root: in.RunID,
		Owner: state.Owner(upload.caller, in.RunID), Status: runlog.StatusNew, CreatedAt: e.Clock.Now().UTC(),
		Execution: in.Execution, Subject: subject, SecretNames: e.mode().SecretNames,
	}
	stored, err := e.Log.CreateRun(ctx, h)
	repeated := errors.Is(err, runlog.ErrExists)
	if repeated {
		stored, err = e.runs().Header(ctx, in.RunID)
	}
	if err != nil {
		return step.Step{}, fmt.Errorf("creating run %s: %w", in.RunID, err)
	}
	switch {
	case stored.Owner != h.Owner || stored.Command != h.Command:
		return refuse("another run has the ID %s", in.RunID)
	case stored.Execution != h.Execution:
		// Two executions would take the run's steps, and the engine checks only this one to see whether the run is alive.
		return refuse("run %s was admitted under another name", in.RunID)
	case stored.Result != "" && (query || in.Command == runlog.CommandCancel) && stored.Result == runlog.ResultSucceeded:
		_, err := e.closeHeader(ctx, stored, stored.Result)
		return step.Step{RunID: in.RunID, Kind: step.Ended}, err
	case stored.Result != "":
		return e.finishClosed(ctx, stored)
	case upload.refusal != nil:
		return e.refuseUpload(ctx, stored, upload.refusal)
	case in.Command == runlog.CommandCancel:
		return e.admitCancel(ctx, stored, upload)
	case query:
		return e.answerQuery(ctx, stored, upload)
	}
	return e.admitRequest(ctx, stored, upload, repeated)
}

// lateAdmission is the age of a run's ID from which its admission checks that the execution has not failed.
const lateAdmission = 10 * time.Minute

// outlivedExecution reports whether an admission arrives after its execution has failed. The caller has then been told of that failure,
// and no header exists that recovery could have fenced. The run would undo whatever was deployed since.
func (e *Engine) outlivedExecution(ctx context.Context, in PlannerInput) (bool, error) {
	if e.Ending == nil || in.RunID >= state.DeploymentRunID(e.Clock.Now().UTC().Add(-lateAdmission), 0) {
		return false, nil
	}
	ending, err := e.Ending(ctx, in.Execution)
	return ending != nil, err
}

// provenUpload is what is known of an upload without trusting the execution's input.
type provenUpload struct {
	execution.UploadRef
	caller   string
	uploader *runlog.Uploader
	// refusal is set if the upload has no known caller.
	refusal error
}

// proveUpload finds out whose upload an execution names. A caller's key proves the caller. An inbox's upload needs the trigger's notice.
func (e *Engine) proveUpload(ctx context.Context, in PlannerInput) (provenUpload, error) {
	u := provenUpload{UploadRef: execution.UploadRef{Key: in.Upload.Key}}
	if strings.HasPrefix(u.Key, layout.InboxPrefix) {
		notice, err := inboxnotice.Read(ctx, e.Objects, in.RunID)
		if err != nil {
			return u, err
		}
		if notice == nil || notice.Execution.Upload.Key != u.Key || notice.Execution.Command != in.Command {
			u.refusal = diag.Diagnostics{{
				Severity: diag.Error, Code: codes.NotAdmitted, Summary: "the upload was not announced by the trigger",
				Detail: "only the trigger starts the runs of an inbox",
				Next:   "Upload the archive to the inbox again.",
			}}
			return u, nil
		}
		u.UploadRef = notice.Execution.Upload
		u.uploader = notice.ForAudit()
	}
	u.caller, u.refusal = e.Admission.Caller(u.UploadRef)
	return u, nil
}

// admitRequest stores the request of an upload, and adds its audit record to the header. repeated is true if an earlier call has
// created the header, and so may have stored the request.
func (e *Engine) admitRequest(ctx context.Context, h runlog.Header, upload provenUpload, repeated bool) (_ step.Step, err error) {
	var req request.Request
	if repeated {
		req, err = e.Request(ctx, h.RunID)
	}
	if !repeated || runstore.IsAbsent(err) {
		var after, instead string
		if upload.Sequencer != "" {
			_, err := runstore.UpdateInboxLine(ctx, e.Objects, e.Clock, upload.Key, func(line *runstore.InboxLine) error {
				after, instead = line.Join(h.RunID, upload.Sequencer)
				return nil
			})
			if err != nil {
				return step.Step{}, err
			}
		}
		if instead != "" {
			h.Audit = &runlog.Audit{Principal: upload.caller, Uploader: upload.uploader}
			return e.closeSuperseded(ctx, h, upload.Key, instead)
		}
		if req, err = e.Admission.Request(ctx, h.RunID, h.Command, upload.UploadRef); req.Audit != nil {
			req.Audit.Uploader = upload.uploader
		}
		if err == nil {
			err = checkSubject(h, upload.UploadRef, req)
		}
		if upload.Sequencer != "" {
			req.After = after
			req.InboxKey = upload.Key
		}
		if err == nil && !e.isTask(h.Command) {
			e.readsOfOpen(h).startEarly(ctx)
		}
		if err == nil {
			_, err = e.storeRequest(ctx, req)
		}
	}
	successor := ""
	if err == nil && req.InboxKey != "" && h.Status == runlog.StatusNew {
		successor, err = e.admitToLine(ctx, req)
	}
	if err == nil && takesTurns(h, req) && h.Status == runlog.StatusNew {
		err = e.joinLine(ctx, h, req)
	}
	recorded := h.Audit != nil || req.Audit == nil
	h.Audit = cmp.Or(h.Audit, req.Audit)
	if successor != "" {
		return e.closeSuperseded(ctx, h, upload.Key, successor)
	}
	if err != nil && h.Audit == nil && upload.uploader != nil {
		h.Audit = &runlog.Audit{Principal: upload.caller, Uploader: upload.uploader}
	}
	if err == nil && !recorded && h.Status == runlog.StatusNew {
		var stored runlog.Header
		if stored, err = e.runs().UpdateHeader(ctx, h); err == nil {
			invocationOf(ctx).handOn(stored)
		}
	}
	if err != nil {
		return e.refuseUpload(ctx, h, err)
	}
	return step.Step{RunID: h.RunID, Kind: step.Open}, nil
}

// refuseUpload closes the run if the error is a refusal (diag.Diagnostics). It returns any other error, and leaves the run for a retry.
func (e *Engine) refuseUpload(ctx context.Context, h runlog.Header, why error) (step.Step, error) {
	var diags diag.Diagnostics
	if !errors.As(why, &diags) {
		return step.Step{}, why
	}
	if denial, ok := errors.AsType[*Denial](why); ok {
		h.Audit = denial.Audit
	}

	e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	return e.refuse(ctx, h, diags.WithCode(codes.NotAdmitted))
}

// admitCancel cancels another run on behalf of this run's caller, and then closes this run.
func (e *Engine) admitCancel(ctx context.Context, h runlog.Header, upload provenUpload) (step.Step, error) {
	target, by, err := e.Admission.Cancellation(ctx, h.RunID, upload.UploadRef)
	if err != nil {
		return e.refuseUpload(ctx, h, err)
	}
	err = e.Cancel(ctx, target, by)
	if errors.Is(err, ErrEnded) || errors.Is(err, runlog.ErrNotFound) {
		return e.refuseUpload(ctx, h, diag.Diagnostics{{
			Severity: diag.Error, Code: "cancel_failed", Summary: "run " + target + " can't be cancelled", Detail: err.Error(), Path: target,
		}}.WithNext(diag.Slipway("runs show", target), " shows how it ended."))
	}
	if err != nil {
		return step.Step{}, err
	}
	return e.closeQuery(ctx, h, upload)
}

// answerQuery responds to a query, and wakes the run that it has changed.
func (e *Engine) answerQuery(ctx context.Context, h runlog.Header, upload provenUpload) (step.Step, error) {
	done, err := e.Queries.Answer(ctx, h.RunID, h.Command, upload.UploadRef)
	if err != nil {
		return e.refuseUpload(ctx, h, err)
	}
	if done.Changed != "" {
		e.wakeAtGate(ctx, done.Changed)
	}

	h.Audit = done.Audit
	return e.closeQuery(ctx, h, upload)
}

// closeQuery closes a run that had nothing to do after its admission.
func (e *Engine) closeQuery(ctx context.Context, h runlog.Header, upload provenUpload) (step.Step, error) {
	h.Audit = cmp.Or(h.Audit, &runlog.Audit{Principal: upload.caller})
	e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	if _, err := e.closeHeader(ctx, h, runlog.ResultSucceeded); err != nil {
		return step.Step{}, err
	}
	return step.Step{RunID: h.RunID, Kind: step.Ended}, nil
}

// ValidRunID reports whether a string has the form of a run ID.
func ValidRunID(s string) bool { return runIDPattern().MatchString(s) }
