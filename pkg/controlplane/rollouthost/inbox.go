package rollouthost

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowfile"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// approvalTimeout is how long an inbox's rollout waits for each approval. It is the default of `slipway rollout run`.
const approvalTimeout = 7 * 24 * time.Hour

// Start starts the rollout of an upload to an inbox, or returns why it is refused. It trusts only the stored request of the upload's run,
// which has to be open. It is idempotent.
func (d Admitter) Start(ctx context.Context, runID string) (run.RolloutStart, error) {
	h, req, err := d.openUpload(ctx, runID)
	if err != nil {
		return run.RolloutStart{}, err
	}

	id := req.RolloutID()
	warnings, err := d.beginOfInbox(ctx, req)
	if refusal, refused := errors.AsType[diag.Diagnostics](err); refused {
		return run.RolloutStart{Diagnostics: fitted(refusal)}, nil
	}
	if err != nil {
		return run.RolloutStart{}, err
	}

	if err := d.passCancellationOn(ctx, h, id); err != nil {
		return run.RolloutStart{}, err
	}
	return run.RolloutStart{Rollout: id, Diagnostics: fitted(warnings)}, d.Engine.Reconcile(ctx, id)
}

// openUpload returns the header and the request of a run, if that is the open run of an upload with a flow.
func (d Admitter) openUpload(ctx context.Context, runID string) (h runlog.Header, req request.Request, err error) {
	notOpen := &run.HandlerError{Name: run.ErrorBadRequest, Err: errors.New("the payload names no open run of an upload with a flow")}
	if !run.ValidRunID(runID) {
		return h, req, notOpen
	}
	h, err = d.Engine.Runs.Log.Header(ctx, runID)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return h, req, err
	}
	if h.Status != runlog.StatusNew || h.Result != "" || !h.Audit.HasFlow() {
		return h, req, notOpen
	}

	req, err = d.Engine.Runs.Request(ctx, runID)
	return h, req, err
}

// passCancellationOn cancels a rollout if the run that starts it has been cancelled meanwhile.
func (d Admitter) passCancellationOn(ctx context.Context, h runlog.Header, id string) error {
	stop, err := d.Engine.Runs.Cancellation(ctx, h)
	if err != nil || stop == nil {
		return err
	}
	err = d.Engine.Cancel(ctx, id, stop.By)
	if _, tooLate := errors.AsType[diag.Diagnostics](err); tooLate {
		return nil
	}
	return err
}

// beginOfInbox checks and stores the rollout of an upload, and returns its warnings. A rollout that an earlier attempt has stored is not
// checked again, because it may be running.
func (d Admitter) beginOfInbox(ctx context.Context, req request.Request) (warnings diag.Diagnostics, err error) {
	o := d.orderOf(req)
	_, err = d.Engine.Order(ctx, o.ID)
	if _, absent := errors.AsType[diag.Diagnostics](err); absent {
		return d.checkAndBegin(ctx, o)
	}
	if err != nil {
		return nil, err
	}

	// Begin would open a rollout again that has ended. It writes the first event last.
	events, err := eventlog.Log{Store: d.Engine.Runs.Log}.Events(ctx, o.ID, 0)
	if err != nil {
		return nil, err
	}
	if len(events) > 0 && events[0].By == o.Caller && events[0].Time.Equal(o.CreatedAt) {
		return nil, nil
	}
	return nil, d.Engine.Begin(ctx, o, spec.Secrets{})
}

// orderOf returns the parts of an inbox's rollout that do not come from the archive's files.
func (d Admitter) orderOf(req request.Request) *spec.Order {
	a := req.Audit
	return &spec.Order{
		ID: req.RolloutID(), Name: path.Base(a.Flow), Caller: req.Caller, CreatedAt: req.CreatedAt, Organization: "1",
		ApprovalTimeout: int(approvalTimeout.Seconds()),
		Origin: spec.Origin{
			Account: d.Admission.Account, Region: d.Admission.Region, Upload: req.From, Assembly: req.Upload.Digest,
			Inbox:  &request.InboxArchive{Upload: *req.Upload, Run: req.RunID, Uploader: *a.Uploader},
			Commit: a.Commit, Subject: a.Subject, Message: a.Message, SourceURL: a.SourceURL,
		},
	}
}

func (d Admitter) checkAndBegin(ctx context.Context, o *spec.Order) (warnings diag.Diagnostics, _ error) {
	grant, err := d.Admission.GrantOf(ctx, o.Origin.Upload, o.Origin.Inbox)
	if err != nil {
		return nil, err
	}

	var secrets spec.Secrets
	err = grant.Flow(ctx, func(u *admission.FlowUpload) (err error) {
		if secrets, err = readFlow(u, o); err != nil {
			return err
		}
		if warnings, err = u.CheckStacks(spec.Among(u.Assembly, o.Targets()...)); err != nil {
			return err
		}
		return d.checkFlow(ctx, grant, u, o, secrets)
	})
	if err != nil {
		return nil, err
	}
	return warnings, d.Engine.Begin(ctx, o, secrets)
}

// readFlow adds the flow, the environments and the app of an upload to o, as `slipway rollout run` would. It returns the parameter values.
func readFlow(u *admission.FlowUpload, o *spec.Order) (s spec.Secrets, _ error) {
	if err := flowfile.Decode(u.Flow.Name, u.Flow.Text, &o.Flow); err != nil {
		return s, u.Flow.Unreadable(err)
	}
	spec.ExpandTypes(o.Flow, func(string) bool { return false })
	if flow := spec.Members(o.Flow); flow != nil && flow["supersede"] == nil {
		flow["supersede"] = true
	}

	o.Environments = flowfile.DefaultEnvironments(o.Flow)
	if f := u.Environments; f.Name != "" {
		if err := flowfile.Decode(f.Name, f.Text, &o.Environments); err != nil {
			return s, f.Unreadable(err)
		}
	}

	values, err := flowfile.TakeParameters(o)
	if err != nil {
		return s, err
	}
	if s.Parameters, err = values.Assign(u.Assembly); err != nil {
		return s, err
	}
	for _, environment := range slices.Sorted(maps.Keys(s.Parameters)) {
		if err := u.CheckValues(s.Parameters[environment]); err != nil {
			return s, err
		}
	}

	if err := o.Expand(u.Assembly); err != nil {
		return s, err
	}
	o.VersionSet = flowfile.VersionSet(spec.Among(u.Assembly, o.Targets()...))
	o.Settings, err = flowfile.Settings(u.Settings)
	return s, err
}

// checkFlow refuses a flow that has a mistake, or a step that the inbox's rules do not allow. The rollout checks each step again when it
// gets there, and only then looks for a freeze.
func (d Admitter) checkFlow(ctx context.Context, grant *admission.Grant, u *admission.FlowUpload, o *spec.Order, secrets spec.Secrets) error {
	if err := checkTests(grant, o); err != nil {
		return err
	}
	found, err := d.Engine.Precheck(ctx, o)
	if err != nil {
		return err
	}

	// A deploy finds out itself whether a parameter has a value from an earlier one.
	mayHaveValue := func(spec.Target, string) bool { return true }
	problems := slices.Concat(
		flowcheck.Merge(o, found.Problems), flowcheck.Parameters(o, u.Assembly, secrets.Parameters, mayHaveValue), flowcheck.Bakes(o, u.Assembly),
	)
	if len(problems) > 0 {
		return invalidFlow(u.Flow.Name, problems...)
	}

	for _, w := range found.Work {
		if err := mayWork(grant, w); err != nil {
			return err
		}
		if w.Command != runlog.CommandDeploy || w.Options.SkipAssets {
			continue
		}
		if err := u.CheckAssets(spec.Among(u.Assembly, w.Targets...)); err != nil {
			return err
		}
	}
	for _, origin := range found.Origins {
		if err := grant.Origin(origin); err != nil {
			return err
		}
	}
	return nil
}

// checkTests refuses the probes and smoke tests that no rule could allow, whatever the outputs that they are aimed at will be.
func checkTests(grant *admission.Grant, o *spec.Order) (err error) {
	for _, s := range o.Steps() {
		switch {
		case s.Type == spec.ShortTypes["smoke"] && s.Fields["function"] != nil:
			err = invalidFlow(o.Name, rollout.Data{
				Position: s.Position, Error: "an upload can't give a rollout a function, so a smoke step has to name a service and an output",
			})
		case s.Type == spec.ShortTypes["smoke"]:
			err = grant.AnyFunction()
		case s.Type == spec.ShortTypes["probe"]:
			err = grant.AnyOrigin()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func invalidFlow(file string, problems ...rollout.Data) error {
	var list diag.Diagnostics
	for _, p := range problems {
		list = append(list, diag.Diagnostic{
			Severity: diag.Error, Code: "invalid_flow", Summary: file + " can't be rolled out", Path: p.Path(), Detail: p.Error,
		}.WithNext("Correct the file, and upload the archive again. ", diag.Slipway("rollout validate", "FLOW"), " checks a flow beforehand."))
	}
	return list
}

// These limit the diagnostics of an upload, which quote its files and have to fit into the header of its run.
const (
	maxDiagnostics = 25
	maxText        = 600
)

func fitted(list diag.Diagnostics) diag.Diagnostics {
	list = slices.Clone(list[:min(len(list), maxDiagnostics)]).WithCode(codes.NotAdmitted)
	for i := range list {
		d := &list[i]
		for _, text := range []*string{&d.Summary, &d.Detail, &d.Next, &d.Path, &d.Stack} {
			*text = texts.Clip(state.Printable(*text), maxText)
		}
		*d = d.Advising(nil)
	}
	return list
}
