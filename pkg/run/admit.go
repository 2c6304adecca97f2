package run

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/lazy"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/events"
	"github.com/slipway-cdk/slipway/pkg/run/internal/inbox"
	"github.com/slipway-cdk/slipway/pkg/run/internal/names"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stored"
	"github.com/slipway-cdk/slipway/pkg/run/internal/task/kinds"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Admission decides which uploads become runs. A request that it refuses is told by diag.Diagnostics; any other error
// is a failure of a store or service, and the same call may succeed later.
type Admission interface {
	// Caller is who has put the upload there, as the place where it is proves.
	Caller(ref UploadRef) (string, error)
	// Request makes the request of a run out of an upload that the caller may have carried out. It has the run's id and
	// command, and may be called again for the same run.
	Request(ctx context.Context, runID string, command runlog.Command, ref UploadRef) (request.Request, error)
	// Cancellation returns which run an upload wants cancelled, and in whose name. May the caller do that, err is nil.
	Cancellation(ctx context.Context, runID string, ref UploadRef) (target, by string, err error)
}

// runIDPattern is what every run id matches; see NewRunID.
var runIDPattern = lazy.Regexp(`^[0-9]{8}T[0-9]{9}Z-[0-9a-f]{8}$`)

// admitted are the commands that an upload may ask for.
var admitted = []runlog.Command{runlog.CommandDeploy, runlog.CommandDestroy, runlog.CommandRollback, runlog.CommandPlan, runlog.CommandCancel}

// Admit turns an upload into a run, and is what an execution with an upload begins with. The header is made first, so
// that whatever becomes of the upload is told by the run: one that is refused is CLOSED as failed, with the reason. It
// may be repeated, also after the run has gone on: an id is admitted once.
func (e *Engine) Admit(ctx context.Context, in PlannerInput) (step.Step, error) {
	refuse := func(format string, args ...any) (step.Step, error) {
		return step.Step{}, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf(format, args...)}
	}
	switch {
	case e.Admission == nil:
		return refuse("nothing is admitted here")
	case !runIDPattern().MatchString(in.RunID):
		return refuse("the run ID is not valid")
	case !slices.Contains(admitted, in.Command) && !kinds.Has(in.Command):
		return refuse("run %s: there is no such command", in.RunID)
	case in.Upload == nil:
		return refuse("run %s: there is no upload", in.RunID)
	}
	caller, unknown := e.Admission.Caller(*in.Upload)
	h := runlog.Header{
		RunID: in.RunID, Kind: runlog.KindDeployment, Command: in.Command, Root: in.RunID,
		Owner: state.Owner(caller, in.RunID), Status: runlog.StatusNew, CreatedAt: e.Clock.Now().UTC(),
	}
	if h.Execution, h.SecretNames = names.Execution(h, "", 0), e.runs().Shared; in.Execution != h.Execution {
		// Whether a run goes on is asked by this name.
		return refuse("run %s: its execution must have the name %s", in.RunID, h.Execution)
	}
	stands, err := e.Log.CreateRun(ctx, h)
	if errors.Is(err, runlog.ErrExists) {
		stands, err = e.runs().Header(ctx, in.RunID)
	}
	if err != nil {
		return step.Step{}, fmt.Errorf("creating run %s: %w", in.RunID, err)
	}
	switch {
	case stands.Owner != h.Owner || stands.Command != h.Command:
		return refuse("another run has the ID %s", in.RunID)
	case stands.Result != "" && in.Command == runlog.CommandCancel && stands.Result == runlog.ResultSucceeded:
		return step.Step{RunID: in.RunID, Kind: step.Ended}, nil
	case stands.Result != "":
		return e.header().closed(ctx, stands)
	case unknown != nil:
		return admission{e}.refuseUpload(ctx, stands, unknown)
	case in.Command == runlog.CommandCancel:
		return admission{e}.admitCancel(ctx, stands, *in.Upload)
	}
	open := step.Step{RunID: in.RunID, Kind: step.Open}
	if _, err := e.Request(ctx, in.RunID); err == nil {
		return open, nil // it was admitted
	} else if !stored.IsAbsent(err) {
		return step.Step{}, err
	}
	after := ""
	if in.Upload.Sequencer != "" {
		instead := ""
		if after, instead, err = inbox.TakeTurn(ctx, e.Objects, in.RunID, in.Upload.Key, in.Upload.Sequencer); err != nil {
			return step.Step{}, err
		}
		if instead != "" {
			return admission{e}.superseded(ctx, stands, *in.Upload, instead)
		}
	}
	req, err := e.Admission.Request(ctx, in.RunID, in.Command, *in.Upload)
	if err != nil {
		return admission{e}.refuseUpload(ctx, stands, err)
	}
	req.After = after
	if _, err := e.Submit(ctx, req); err != nil {
		return admission{e}.refuseUpload(ctx, stands, err)
	}
	return open, nil
}

// admission ends the runs of uploads that become none.
type admission struct{ *Engine }

// refuseUpload closes a run whose upload was refused; a failure leaves it for the next try.
func (e admission) refuseUpload(ctx context.Context, h runlog.Header, why error) (step.Step, error) {
	var diags diag.Diagnostics
	if !errors.As(why, &diags) {
		return step.Step{}, why
	}
	e.events().Write(ctx, events.OfRun(h, 0, runlog.RunStarted))
	return e.header().refuse(ctx, h, diags)
}

// superseded closes the run of an upload that has come too late: it is no failure, and nothing was done.
func (e admission) superseded(ctx context.Context, h runlog.Header, ref UploadRef, instead string) (step.Step, error) {
	h.Diagnostics = diag.Diagnostics{{
		Severity: diag.Warning, Summary: "the upload was skipped", Path: ref.Key,
		Detail: "its event is a duplicate, or came after that of a newer upload with the same key, which is deployed by run " + instead,
		Next:   "`slipway runs show " + instead + "` shows its result.",
	}}
	e.events().Write(ctx, events.OfRun(h, 0, runlog.RunStarted))
	h, err := e.header().closeHeader(ctx, h, runlog.ResultPartial)
	if err != nil {
		return step.Step{}, err
	}
	return e.header().closed(ctx, h)
}

// admitCancel cancels another run for the caller of this one, which has nothing else to do.
func (e admission) admitCancel(ctx context.Context, h runlog.Header, ref UploadRef) (step.Step, error) {
	target, by, err := e.Admission.Cancellation(ctx, h.RunID, ref)
	if err != nil {
		return e.refuseUpload(ctx, h, err)
	}
	err = e.Cancel(ctx, target, by)
	if errors.Is(err, ErrEnded) || errors.Is(err, runlog.ErrNotFound) {
		return e.refuseUpload(ctx, h, diag.Diagnostics{{
			Severity: diag.Error, Summary: "run " + target + " can't be cancelled", Detail: err.Error(), Path: target,
			Next: "`slipway runs show " + target + "` shows how it ended.",
		}})
	}
	if err != nil {
		return step.Step{}, err
	}
	e.events().Write(ctx, events.OfRun(h, 0, runlog.RunStarted))
	if _, err := e.header().closeHeader(ctx, h, runlog.ResultSucceeded); err != nil {
		return step.Step{}, err
	}
	return step.Step{RunID: h.RunID, Kind: step.Ended}, nil
}

// ValidRunID reports whether a string has the form of a run id.
func ValidRunID(s string) bool { return runIDPattern().MatchString(s) }
