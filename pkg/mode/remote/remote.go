// Package remote is the command line's client for a control plane, the service in an AWS account that runs deploys for a team. It uploads a
// request, starts the Step Functions execution that checks and accepts the request, and follows the run in the run log. It has only a
// user's permissions, so it can't read the state of stacks. It reads reports instead: S3 objects in which the control plane returns results
// such as plans and outputs.
package remote

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Starter starts executions of a state machine.
type Starter interface {
	// StartExecution returns no error if an execution with the same name already exists, even if that execution has a different input.
	StartExecution(ctx context.Context, name string, input []byte) error
	// Running reports whether an execution that was started with this input is still running.
	Running(ctx context.Context, name string, input []byte) (bool, error)
}

// ReportAPI is the part of the S3 client that reads reports, the objects in which the control plane returns a run's results.
type ReportAPI interface {
	GetObject(context.Context, *sdk.GetObjectInput, ...func(*sdk.Options)) (*sdk.GetObjectOutput, error)
}

// Plane is one caller's client for a control plane, the service in an AWS account that runs deploys for a team. It is safe for concurrent
// use.
type Plane struct {
	// Account is the control plane's account. Region is the caller's region for environment-agnostic stacks, and may differ from the
	// control plane's.
	Account, Region string
	// Who is the caller's aws:userid.
	Who string
	// Uploads writes requests and archives to the control plane's uploads bucket.
	Uploads *upload.Client
	// Reports reads the results of runs, such as plans and outputs, which the control plane writes to its uploads bucket.
	Reports ReportAPI
	// Runs is the run log, which stores each run's status and events. Plane reads only the parts that callers have access to.
	Runs  runlog.Store
	Start Starter
	// StartRollout starts executions of the rollout state machine.
	StartRollout Starter
	// Sealer encrypts the values of NoEcho parameters with the control plane's vault key. It is nil if there is no such key.
	Sealer secret.Sealer
	Clock  clock.Clock
	// Images builds the container images of assets. Without it, only images that were uploaded or published before can be deployed.
	Images image.Source
	// Console returns the AWS console URL for an execution name. It may be nil.
	Console func(execution string) string

	// stateBucket is the name of the control plane's state bucket.
	stateBucket string

	// logs returns the URL of a run's logs. It may be nil.
	logs func(runlog.Header) string

	// watch reports the progress of an upload. It may be nil.
	watch func() (sent func(done, total int64), end func())

	// notice reports a delay to the user. It may be nil.
	notice func(message diag.Text)

	// planned is the latest plan run that has looked for assets, until a deploy uses it.
	planned atomic.Pointer[earlierPlan]

	// started has the name of each execution that this client has started, by run ID.
	started sync.Map
}

var _ plane.Plane = (*Plane)(nil)

// Identity returns the account and region that environment-agnostic stacks go to.
func (p *Plane) Identity(context.Context) (account, region string, err error) {
	return p.Account, p.Region, nil
}

// Log returns the caller's read-only view of the run log.
func (p *Plane) Log() runlog.Store { return callerLog{Store: p.Runs, plane: p} }

// States returns a store that always fails, because callers of a control plane can't read the state bucket.
func (p *Plane) States() *state.Store { return &state.Store{Objects: unreachable{}, Clock: p.Clock} }

// Capabilities implements plane.Plane.
func (p *Plane) Capabilities() plane.Capabilities {
	c := plane.Capabilities{Reports: p, WatchUploads: p.WatchUploads, FollowEvery: p.FollowEvery(), TaskReport: p.taskReport, RunLinks: p.runLinks}
	c.Principal = p.Who
	c.StateBucket = p.stateBucket
	c.WatchDelays = func(notice func(diag.Text)) { p.notice = notice }
	c.Queries = queries{p}
	c.OwnPlan = p.ownPlan
	c.DriftReport = p.driftReport
	c.Rollouts = rollouts{p}
	c.RolloutQueries = rollouts{p}
	return c
}

// Close implements plane.Plane. It does nothing, because runs execute in AWS.
func (p *Plane) Close() error { return nil }

// FollowEvery returns the polling interval for following a run. Each poll is a request.
func (p *Plane) FollowEvery() time.Duration { return time.Second }

// WatchUploads registers progress callbacks, and must be called before p is used. The `watch` function is called before each upload and
// returns two callbacks. The `sent` callback receives the uploaded and total bytes. The `end` callback is called when the upload has
// succeeded or failed.
func (p *Plane) WatchUploads(watch func() (sent func(done, total int64), end func())) {
	p.watch = watch
}

// Submit uploads a request and starts its execution. It returns once the control plane has created the run. The run may already have
// ended: if the control plane rejects the request, it closes the run as failed and records the reason.
func (p *Plane) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	d, err := p.draft(stacks, sub)
	switch {
	case err != nil:
		return "", err
	case !sub.Deploys():
		return p.send(ctx, d, nil)
	case sub.Command == runlog.CommandDeploy && !sub.Options.SkipAssets:
		return p.submitDeploy(ctx, asm, stacks, d)
	}
	return p.submitPlan(ctx, asm, stacks, d, sub)
}

// draft is a submission that has no run ID and no archive yet.
type draft struct {
	admission.Submission
	// secrets are the values of NoEcho parameters. They are sealed for one run.
	secrets map[string]map[string]string
	// subject is the stack after which the execution is named, or "".
	subject string
}

func (p *Plane) draft(stacks []*assembly.Stack, sub run.Submission) (draft, error) {
	s := admission.NewSubmission("", sub.Command)
	s.Of = sub.Of
	s.Options = sub.Options
	s.PlanRun = sub.PlanRun
	s.Caller = sub.Caller
	s.Region = p.Region
	s.Commit = sub.Commit
	s.Subject = sub.Subject
	s.Message = sub.Message
	s.SourceURL = sub.SourceURL
	s.ShowPlan = sub.ShowPlan
	s.Detach = sub.Detach
	s.Watch = sub.Watch
	s.Hotswap = sub.Hotswap
	s.Executed = sub.Executed
	s.Unreviewed = sub.Unreviewed
	s.Consented = sub.Consented

	for _, stack := range stacks {
		d := admission.Stack{ID: stack.ID}
		if !sub.Deploys() || stack.Template == nil {
			d = admission.Stack{
				ID: stack.ID, Name: stack.Name, DisplayName: stack.DisplayName, Account: stack.Account, Region: stack.Region,
				DependsOn: stack.DependsOnAmong(stacks), TerminationProtection: stack.TerminationProtection,
			}
		}
		if stack.AccountAssigned && stack.Account != p.Account {
			s.Account = stack.Account
		}
		s.Stacks = append(s.Stacks, d)
	}
	d := draft{Submission: s}
	if len(stacks) > 0 {
		d.subject = stacks[len(stacks)-1].Name // the stacks before it may only be its dependencies
	}
	if !sub.Deploys() {
		return d, nil
	}
	err := p.parameters(&d, stacks, sub)
	return d, err
}

// send submits a draft as a new run. archive is nil for a command that needs no cloud assembly.
func (p *Plane) send(ctx context.Context, d draft, archive *upload.Package) (runID string, err error) {
	s, err := p.stage(ctx, d, archive)
	if err != nil {
		return "", err
	}
	return s.RunID, p.admit(ctx, s, d.subject)
}

// stage gives a draft a run ID, and uploads it with its archive.
func (p *Plane) stage(ctx context.Context, d draft, archive *upload.Package) (admission.Submission, error) {
	s := d.Submission
	s.RunID = run.NewRunID(p.Clock.Now())
	if len(d.secrets) > 0 {
		body, err := json.Marshal(d.secrets)
		if err != nil {
			return s, errors.New("encoding the values of NoEcho parameters has failed") // the encoder's error could quote the secret values
		}
		if s.Sealed, err = p.Sealer.Seal(ctx, body, admission.SubmissionKey(p.Who, s.RunID)); err != nil {
			return s, fmt.Errorf("sealing the values of NoEcho parameters: %w", err)
		}
	}
	if archive == nil {
		return s, p.putSubmission(ctx, s)
	}
	s.Assembly = archive.Digest
	// The control plane reads nothing before its Step Functions execution is started. The request and the zipped assembly can therefore be
	// uploaded concurrently.
	var uploads errgroup.Group
	uploads.Go(func() error { return p.putSubmission(ctx, s) })
	err := p.upload(ctx, archive)
	return s, cmp.Or(err, uploads.Wait())
}

// parameters adds the stacks' template parameter values to a draft.
func (p *Plane) parameters(s *draft, stacks []*assembly.Stack, sub run.Submission) error {
	s.secrets = map[string]map[string]string{}
	for _, stack := range stacks {
		_, plaintext, err := run.DivideParameters(stack.Template, stack.Parameters)
		if err != nil {
			return diag.From(err).InStack(stack.Name)
		}
		for name := range plaintext {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "secret_in_plaintext", Stack: stack.Name, Path: "Parameters",
				Summary: "the assembly holds the value of parameter " + name + " in plaintext",
				Detail:  "it is a NoEcho parameter, or one that the template does not declare, and the app gives it a value: that would be uploaded as it is",
				Next:    "Leave the value out of the app and give it with --parameters or --parameters-file, which are sealed.",
			}}
		}
		plain, hidden, err := run.DivideParameters(stack.Template, sub.Parameters[stack.ID])
		if err != nil {
			return diag.From(err).InStack(stack.Name)
		}
		if len(plain) > 0 {
			if s.Parameters == nil {
				s.Parameters = map[string]map[string]string{}
			}
			s.Parameters[stack.ID] = plain
		}
		if len(hidden) > 0 {
			s.secrets[stack.ID] = hidden
		}
	}
	if len(s.secrets) > 0 && p.Sealer == nil {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "vault_key_missing", Path: "Parameters",
			Summary: "a NoEcho parameter needs the control plane's vault key, and it has none",
			Next:    "Use a dynamic reference instead of the parameter, or add --direct.",
		}}
	}
	return nil
}

// upload uploads an archive, unless the bucket has it.
func (p *Plane) upload(ctx context.Context, archive *upload.Package) error {
	var sent func(done, total int64)
	if p.watch != nil {
		var end func()
		sent, end = p.watch()
		defer end()
	}
	_, err := p.Uploads.Upload(ctx, admission.ArchiveKey(p.Who, archive.Digest), archive, sent)
	return err
}

// begin sends the control plane a request that needs no cloud assembly, such as a query. It uploads the request to S3, and starts the Step
// Functions execution that processes it. It then waits until the control plane has created a run for the request. Each step is idempotent.
func (p *Plane) begin(ctx context.Context, s admission.Submission) error {
	if err := p.putSubmission(ctx, s); err != nil {
		return err
	}
	return p.admit(ctx, s, "")
}

func (p *Plane) putSubmission(ctx context.Context, s admission.Submission) error {
	body, err := s.Encode()
	if err != nil {
		return err
	}
	return p.Uploads.Put(ctx, admission.SubmissionKey(p.Who, s.RunID), bytes.NewReader(body), int64(len(body)))
}

// admit starts the Step Functions execution that checks and accepts the request s, which must already be uploaded. It waits until the
// control plane has created a run for the request. subject is the stack after which the execution is named, or "".
func (p *Plane) admit(ctx context.Context, s admission.Submission, subject string) error {
	key := admission.SubmissionKey(p.Who, s.RunID)
	x := execution.Upload{RunID: s.RunID, Command: s.Command, Upload: execution.UploadRef{Key: key}, Subject: subject}
	p.started.Store(s.RunID, x.Name())
	input, err := x.Input()
	if err != nil {
		return fmt.Errorf("encoding the input of run %s: %w", s.RunID, err)
	}
	late := diag.Diagnostics{{
		Severity: diag.Error, Code: codes.Unresponsive, Summary: "the control plane has not started the run",
		Detail: "run " + s.RunID + " was submitted, and has not been admitted",
	}}.WithNext("Ask an administrator to run ", diag.Slipway("doctor"), ". The run may still begin: ", diag.Slipway("cancel", s.RunID), " ends it then.")
	if link := p.Link(s.RunID); link != "" {
		late[0].Next += " An administrator can look at its execution: " + link
	}
	return p.start(ctx, p.Start, x.Name(), input, late, func(ctx context.Context) (bool, error) {
		_, err := p.Runs.Header(ctx, s.RunID)
		if errors.Is(err, runlog.ErrNotFound) {
			return false, nil
		}
		return err == nil, err
	})
}

// Wait blocks until a run has ended (status CLOSED), and returns the run's status and result.
func (p *Plane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	began := p.Clock.Now()
	for {
		polled := p.Clock.Now()
		h, err := p.Log().Header(ctx, runID)
		if err != nil {
			return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
		}
		if h.Status == runlog.StatusClosed {
			return h, nil
		}
		if err := p.pause(ctx, polled, min(polled.Sub(began)/100, maxWaitPause)); err != nil {
			return h, err
		}
	}
}

// Cancel asks the control plane to end a run. The cancellation is submitted as a separate run. The error wraps run.ErrEnded if the run to
// cancel has already ended.
func (p *Plane) Cancel(ctx context.Context, runID, by string) error {
	s := admission.NewSubmission(run.NewRunID(p.Clock.Now()), runlog.CommandCancel)
	s.Run = runID
	s.Caller = by
	if err := p.begin(ctx, s); err != nil {
		return err
	}
	h, err := p.Wait(ctx, s.RunID)
	if err != nil || h.Result == runlog.ResultSucceeded {
		return err
	}
	for _, d := range h.Diagnostics {
		if d.Severity == diag.Error && d.Path == runID {
			return fmt.Errorf("%s: %w", d.Detail, run.ErrEnded)
		}
	}
	if h.Diagnostics.HasErrors() {
		return h.Diagnostics
	}
	return diag.Errorf("run "+runID+" could not be cancelled", "the control plane reported an error; try again").WithCode("cancel_failed")
}

// PlanViews returns the redacted plans that a plan run has computed, in stack order.
func (p *Plane) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	r, err := p.report(ctx, runID)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "plan_not_found", Summary: "there is no plan of run " + runID + " for you",
			Detail: "only the caller who requested a plan can read it",
		}}.WithNext("Run ", diag.Slipway("diff"), ".")
	}
	return plan.WithoutSecrets(r.Plans), nil
}

// Outputs returns the outputs that a stack's run has reported to this caller, or nil.
func (p *Plane) Outputs(ctx context.Context, runID string) (map[string]any, error) {
	r, err := p.report(ctx, runID)
	if err != nil || r == nil {
		return nil, err
	}
	return r.Outputs, nil
}

// taskReport returns the result of a command such as a query. It reads the result from the S3 object that the control plane has written for
// this caller.
func (p *Plane) taskReport(ctx context.Context, runID string) (request.TaskReport, error) {
	r, err := p.report(ctx, runID)
	return cmp.Or(r, &admission.Report{}).Task, err
}

func (p *Plane) driftReport(ctx context.Context, runID string) ([]byte, error) {
	r, err := p.taskReport(ctx, tasks.DriftReportID(runID))
	return r.Body, err
}

// report reads the S3 object in which the control plane returns a run's results, such as its plans and outputs, to this caller. It returns
// nil if there is none.
func (p *Plane) report(ctx context.Context, runID string) (*admission.Report, error) {
	key := admission.ReportKey(p.Who, runID)
	body, err := p.read(ctx, key)
	var r *admission.Report
	if err == nil && body != nil {
		r, err = admission.ReadReport(key, body)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the report of run %s: %w", runID, err)
	}
	return r, nil
}

// read reads a small object from the caller's own folder in the control plane's uploads bucket. It returns nil if the object does not
// exist.
func (p *Plane) read(ctx context.Context, key string) ([]byte, error) {
	out, err := p.Reports.GetObject(ctx, &sdk.GetObjectInput{Bucket: &p.Uploads.Bucket, Key: &key, ExpectedBucketOwner: aws.String(p.Uploads.Owner)})
	var response *smithyhttp.ResponseError
	if errors.As(err, &response) && (response.HTTPStatusCode() == http.StatusNotFound || response.HTTPStatusCode() == http.StatusForbidden) {
		return nil, nil // without s3:ListBucket, S3 returns 403 for a missing object
	}
	if err != nil {
		return nil, err
	}
	defer out.Body.Close()
	return io.ReadAll(out.Body)
}
