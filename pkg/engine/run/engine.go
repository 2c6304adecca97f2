package run

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Engine executes the steps of runs. The package comment defines its terms. Objects, Log, States, Clock, Providers, Assets, Facts,
// Commands, Executions and Holder are required. The comments of the other fields say what they enable.
//
// An Engine keeps nothing in memory that a run needs to continue. Each step reads the run from Objects and Log, so any process may take
// the next step, and the steps are idempotent. After a crash the stores have a header, the decisions so far, and an intent for every call
// to AWS that may have been sent. A retry continues from those, or [Engine.Settle] ends the run from them.
//
// An Engine is safe for concurrent use. Don't copy it or change its fields after the first call, because it has caches. Processes
// coordinate through conditional writes and through the lock of each stack, which a stack's run holds from Open to Close.
//
// Each step of the planner reads the run's header. A decision also writes one object and the header, and a wave adds one object with the
// inputs of its operations. Each operation writes at least its intent and its result to the run log.
type Engine struct {
	// Objects stores the documents of runs, Log their headers, operations and events, and States the state and locks of stacks.
	Objects objectstore.Store
	Log     runlog.Store
	States  *state.Store
	Clock   clock.Clock
	// Providers provision resources, Assets publishes assets, and Facts reads what a plan needs to know about an account.
	Providers Providers
	Assets    Publisher
	Facts     Facts
	// Commands has the state commands.
	Commands Commands
	// Lookups are the optional requests that a plan makes to an account.
	Lookups Lookups
	// CloudFormation reads and changes CloudFormation's stacks. If it is nil, the account has none, like the sandbox.
	CloudFormation cfn.Connector
	// CustomCleaner deletes the response of a custom resource's handler once its result is recorded. It may be nil.
	CustomCleaner provider.Cleaner
	// Roles checks that the stacks' roles can be assumed. It is nil where stacks have no roles.
	Roles acting.Roles
	// AssetTargets checks that the buckets and repositories of assets exist. It is nil where publishing creates them.
	AssetTargets asset.TargetChecker
	// Macros runs template macros. It is nil where there is no AWS to run them.
	Macros Macros
	// Templates reads the templates of nested stacks from S3. Without it, they have to be in the cloud assembly.
	Templates TemplateSource
	// Judge evaluates plan policies. Without it, a run that has policies is refused.
	Judge plan.Judge
	// Admission turns uploads into runs, Uploads publishes the assets in them, and Reports sends the results to the callers. All three are
	// nil where nothing is uploaded.
	Admission Admission
	Uploads   UploadPublisher
	Reports   Reports
	// AssetPublished reports whether every destination has an asset whose source was not uploaded. If it is nil, plans report no asset as
	// published, and a deploy notices a missing one only when it publishes.
	AssetPublished func(ctx context.Context, a assembly.Asset, env asset.Env) (bool, error)
	// RegisterBucket is called after an asset has been uploaded. It registers the state bucket in the asset's storage, so that the gc of
	// another state bucket keeps the asset. It returns a warning for each storage in which that has failed. It may be nil.
	RegisterBucket func(ctx context.Context, a request.Asset, env asset.Env) diag.Diagnostics
	// TaskReports sends the report of a state command to its caller. It is nil where nothing is uploaded.
	TaskReports task.Reports
	// Queries handles the uploads that need no stack run, such as approvals. It may be nil.
	Queries Queries
	// StartRollout starts the rollout of an upload with a flow, given the upload's open run. It is idempotent. It is nil where nothing is
	// uploaded.
	StartRollout func(ctx context.Context, runID string) (RolloutStart, error)
	// Limit is how many operations all of the engine's runs together may have at once. 0 is no limit. Plane is the ARN of the run state
	// machine, which distinguishes the control planes that share a state bucket.
	Limit int
	Plane string
	// Executions reports which executions and processes are still running.
	Executions Executions
	// Start, when set, starts an execution of the run state machine unless it exists.
	Start func(ctx context.Context, execution string, input []byte) error
	// Ending, when set, returns how an execution has ended, or nil if that is not known.
	Ending func(ctx context.Context, execution string) (*Refusal, error)
	// Outside is the real clock. It is set only if Clock is scaled.
	Outside clock.Clock
	// Holder names this process in leases.
	Holder string
	// CallerARN, when set, returns the IAM identity of this process for the audit records of its requests, or "" if that is not known.
	CallerARN func(ctx context.Context) string
	// Work tracks the operations in progress. The engines of one process that have the same Holder share it. It is nil if there is only
	// one.
	Work *AtWork
	// Together is true if one process both chooses the waves and executes them. The operations of a wave that are waiting for AWS are then
	// notified when another operation ends and unblocks further work.
	Together bool
	// Wake, when set, completes the task of an execution that waits for a task token. It implies that the steps run in different
	// processes. The end of a stack's run then wakes the execution that waits for it, and the provisioners of a wave notify each other
	// through Objects.
	Wake func(ctx context.Context, token string) error
	// Memory caches the latest decisions. The engines of one process share it. It is nil if there is only one.
	Memory *Memory
	// Logger may be nil, which discards the log.
	Logger *slog.Logger
	// Beside, when set, runs work in the background that no step has to wait for. Set it only in a process that outlives the step.
	Beside func(do func())
	// Vault stores NoEcho values for the duration of a run. Without it, a stack that has such values is refused.
	Vault *secret.Vault
	// Secrets resolves dynamic references. Without it an operation that needs one fails.
	Secrets secret.Source
	// History is the number of history events after which a run continues in a successor execution. 0 means a default that stays within
	// the quota of Step Functions.
	History int
	// Unsaved is how many results may be missing from a stack's saved state during a run. 0 means a quarter of the stack's resources.
	Unsaved int
	// StateFormat is the format version of a new stack's state. 0 means state.DefaultVersion.
	StateFormat int
	// NewInstance generates the instance ID of a new stack. If it is nil, the engine uses state.NewInstanceID.
	NewInstance func() string

	// Closed is true if the account rejects every value that the schemas forbid, which AWS does not. See diff.Input.Closed.
	Closed bool

	resolvers secrets.Resolvers
	waveCache runstore.WaveCache
	ownMemory Memory
	ownWork   AtWork
	// recordings has the *recording of each stack's run whose record is written in the background, until LateWarnings has returned it.
	recordings sync.Map
}

// Executions reports whether executions and processes are still running.
type Executions interface {
	// Running reports whether the execution with this name may still be running. It may return execution.ErrUnknown.
	Running(ctx context.Context, name string) (bool, error)
	// HolderAlive reports whether the process that holds a lease may still be running. If that can't be known it returns true, and the
	// engine waits for the lease to expire.
	HolderAlive(ctx context.Context, holder string) bool
}

// NewRunID returns a run ID in cdkd's format (docs/maintainers/state-format.md#events), such as "20261129T213124236Z-9d519276".
func NewRunID(now time.Time) string {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails
	return state.DeploymentRunID(now, binary.BigEndian.Uint32(b[:]))
}

// Submit stores a deployment's request and header. The caller then starts the execution that the header names. The error is a
// diag.Diagnostics if a stack's identity is invalid or occurs twice.
func (e *Engine) Submit(ctx context.Context, req request.Request) (runlog.Header, error) {
	req, err := e.storeRequest(ctx, req)
	if err != nil {
		return runlog.Header{}, err
	}
	return e.createRun(ctx, e.newHeader(req))
}

// SubmitRefused stores a run that was refused before it began, so that it gets an audit record. The caller then starts the execution that
// the header names, in which the planner closes the run. The result is FAILED, or PARTIAL if why is only a warning.
//
// The header has its result from the start, and the request is not stored, so no release can deploy the run. If the ID is taken,
// SubmitRefused changes nothing and returns that run's header.
func (e *Engine) SubmitRefused(ctx context.Context, req request.Request, why diag.Diagnostic) (runlog.Header, error) {
	h := e.newHeader(req)
	h.Result = runlog.ResultFailed
	if why.Severity == diag.Warning {
		h.Result = runlog.ResultPartial
	}
	h.StartedAt = h.CreatedAt
	h.FinishedAt = h.CreatedAt
	h.Diagnostics = diag.Diagnostics{why}
	h.Failure = &runlog.Failure{Code: why.Code, Summary: why.Summary, Detail: why.Detail, Advised: why.Advised.In(why.Summary, why.Detail)}
	return e.createRun(ctx, h)
}

func (e *Engine) newHeader(req request.Request) runlog.Header {
	h := runlog.Header{
		RunID: req.RunID, Kind: runlog.KindDeployment, Command: req.Command, Root: req.RunID,
		Owner: state.Owner(req.Caller, req.RunID), Status: runlog.StatusNew, CreatedAt: req.CreatedAt, Audit: req.Audit,
	}
	// Earlier releases share the runs of --local and --direct. They would take a run under another name for a dead one.
	if e.mode().SecretNames && len(req.Stacks) > 0 {
		h.Subject = req.Stacks[len(req.Stacks)-1].Name
	}
	return h
}

// createRun stores a header unless its run exists. It returns the stored header with the name of its execution.
func (e *Engine) createRun(ctx context.Context, created runlog.Header) (runlog.Header, error) {
	h, err := e.Log.CreateRun(ctx, e.runs().WithExecutionName(created))
	if errors.Is(err, runlog.ErrExists) {
		h, err = e.runs().Header(ctx, created.RunID)
	}
	if err != nil {
		return h, fmt.Errorf("creating run %s: %w", created.RunID, err)
	}
	h.Execution, err = e.ExecutionOf(ctx, h)
	return h, err
}

// storeRequest completes a deployment's request and stores it, unless one is stored. It returns the stored request.
func (e *Engine) storeRequest(ctx context.Context, req request.Request) (request.Request, error) {
	req, err := scheduler.Identify(ctx, e.states(), req)
	if err != nil {
		return req, err
	}
	if e.mode().SecretNames {
		secret, err := e.runs().Secret(ctx, req.RunID)
		if err != nil {
			return req, err
		}
		req.Salt = runstore.Digest(secret, "salt")[:32]
	}
	err = runstore.PutOnce(ctx, e.Objects, runstore.RequestKey(req.RunID), &req)
	return req, err
}

// ExecutionOf returns the name under which a run's execution is started. In a control plane the stored header does not have it
// before that.
func (e *Engine) ExecutionOf(ctx context.Context, h runlog.Header) (string, error) {
	return e.runs().Execution(ctx, h)
}

// Request returns the stored request of a run.
func (e *Engine) Request(ctx context.Context, runID string) (request.Request, error) {
	var req request.Request
	err := runstore.Get(ctx, e.Objects, runstore.RequestKey(runID), &req)
	return req, err
}

// KeepTemplate stores a template under its digest, unless it exists, and returns its key. what describes the template in an error, for
// example "template of stack Web".
func (e *Engine) KeepTemplate(ctx context.Context, body []byte, what string) (string, error) {
	if key := runstore.KeyOfTemplate(body); e.hasTemplate(ctx, key) {
		return key, nil
	}
	return runstore.KeepTemplate(ctx, e.Objects, body, what)
}

// hasTemplate reports whether the bucket is known to have a template. A process that executes the whole run reads the template, because its
// cache then has it for the plan. In a control plane the cache proves nothing: another function may have deleted the template since.
func (e *Engine) hasTemplate(ctx context.Context, key string) bool {
	var err error
	switch {
	case e.mode().Together:
		_, err = e.Objects.Get(ctx, key)
	case e.Plane != "" && e.Reports == nil:
		return false // This is the rollout function, whose role may write templates but not read them.
	default:
		_, err = e.Objects.Head(ctx, key)
	}
	return err == nil
}

// PlanViews returns the redacted plans of a plan run, in stack order. For a stack's run it returns the properties that the run changes.
func (e *Engine) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	return planner.Views(ctx, e.Objects, runID)
}
