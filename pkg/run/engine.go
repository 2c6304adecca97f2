package run

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/slipway-cdk/slipway/internal/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/acting"
	"github.com/slipway-cdk/slipway/pkg/run/execution"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Engine is everything the functions need. All members that do not say what becomes of their absence must be set.
type Engine struct {
	Objects   objectstore.Store
	Log       runlog.Store
	States    *state.Store
	Clock     clock.Clock
	Providers Providers
	Assets    Publisher
	Facts     Facts
	// Lookups are the optional requests that a plan makes to an account.
	Lookups Lookups
	// CloudFormation reads and changes CloudFormation's stacks. If it is nil, the account has none, like the sandbox.
	CloudFormation cfn.Connector
	// CustomCleaner deletes the response of a custom resource's handler once its result is recorded. It may be nil.
	CustomCleaner provider.Cleaner
	// UncachedHeader reads a run's header from the store, past the cache in Log. It is needed only if Log has a cache.
	UncachedHeader func(ctx context.Context, runID string) (runlog.Header, error)
	// Roles checks the stacks' roles; nil where stacks have none.
	Roles acting.Roles
	// AssetTargets checks that the buckets and repositories of assets exist; nil where publishing creates them.
	AssetTargets asset.TargetChecker
	// Macros runs template macros; nil where there is no AWS to run them.
	Macros Macros
	// Templates reads the templates of nested stacks from S3. Without it, they have to be in the cloud assembly.
	Templates TemplateSource
	// Judge asks policies; without it a run that has some is refused.
	Judge plan.Judge
	// Admission makes runs of uploads, Uploads publishes assets out of them, and Reports tell those who have uploaded
	// them how it went; nil where nothing is uploaded.
	Admission Admission
	Uploads   UploadPublisher
	Reports   Reports
	// TaskReports sends the report of a state command to its caller. It is nil where nothing is uploaded.
	TaskReports statecmd.Reports
	// Queries answers the uploads that need no stack's run; nil where there are none.
	Queries Queries
	// Limit is how many operations the engine's runs may have at once, together. 0 is no limit. Plane is the ARN of the run state
	// machine, which tells apart the control planes that share a state bucket.
	Limit int
	Plane string
	// Executions tells which executions still run.
	Executions Executions
	// Start, when set, starts an execution of the run state machine unless it exists.
	Start func(ctx context.Context, execution string, input []byte) error
	// Ending, when set, returns how an execution has ended, or nil if that is not known.
	Ending func(ctx context.Context, execution string) (*Refusal, error)
	// Outside, when set, tells and waits real time where Clock is scaled.
	Outside clock.Clock
	// Holder names this process in leases.
	Holder string
	// Work is what engines of one process, with one Holder, have in common; nil where there is but one.
	Work *AtWork
	// Together: one process decides on waves and carries them out. Those who wait for AWS in a wave are told then when another operation
	// has ended that lets something begin.
	Together bool
	// Wake, when set, ends the task of an execution that waits under a token. Steps are taken in different processes then: the end of a stack
	// wakes who waits for it so, and the provisioners of a wave tell each other through Objects.
	Wake func(ctx context.Context, token string) error
	// Memory is what such engines remember of their last decisions; nil where there is but one.
	Memory *Memory
	Logger *slog.Logger
	// Beside, when set, does what no step has to wait for, in a process that goes on after the step.
	Beside func(do func())
	// Vault keeps NoEcho values for the length of a run. Without it a stack that has some is refused.
	Vault *secret.Vault
	// Secrets resolves dynamic references. Without it an operation that needs one fails.
	Secrets secret.Source
	// History is the number of history events after which a run goes on in a successor execution. 0 means
	// what the quota of Step Functions allows.
	History int
	// Unsaved is how many results the record of a stack may lack while the run goes on; 0 means a quarter of its resources.
	Unsaved int
	// StateFormat is the version that the record of a new stack gets; 0 means state.DefaultVersion.
	StateFormat int
	// NewInstance makes the instance id of a new stack; nil means state.NewInstanceID.
	NewInstance func() string

	// Closed is diff.Input.Closed.
	Closed bool

	resolvers secrets.Resolvers
	inputs    runstore.WaveCache
	turns     Memory
	own       AtWork
}

// Executions tells what has become of an execution and of a process.
type Executions interface {
	// Running reports whether the execution of that name may still be at work. An execution that nobody
	// knows is not running.
	Running(ctx context.Context, name string) (bool, error)
	// HolderAlive reports whether the process of a lease may still be at work; where that can't be known
	// it says true, and the lease is waited for.
	HolderAlive(ctx context.Context, holder string) bool
}

// NewRunID returns a run id in cdkd's form (docs/state-format.md#events): "20261129T213124236Z-9d519276".
func NewRunID(now time.Time) string {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails
	return state.DeploymentRunID(now, binary.BigEndian.Uint32(b[:]))
}

// ExecutionName makes the name of a run's execution.
func ExecutionName(subject string, command runlog.Command, runID string) string {
	return execution.Name(subject, command, runID)
}

// Submit stores a deployment's request and header. The caller then starts the execution that the header names. The error is a
// diag.Diagnostics if a stack's identity is invalid or occurs twice.
func (e *Engine) Submit(ctx context.Context, req request.Request) (runlog.Header, error) {
	req, err := scheduler.Identify(ctx, e.states(), req)
	if err != nil {
		return runlog.Header{}, err
	}
	if e.runs().Shared {
		secret, err := e.runs().Secret(ctx, req.RunID)
		if err != nil {
			return runlog.Header{}, err
		}
		req.Salt = runstore.Digest(secret, "salt")[:32]
	}
	if err := runstore.PutOnce(ctx, e.Objects, runstore.RequestKey(req.RunID), &req); err != nil {
		return runlog.Header{}, err
	}
	h, err := e.Log.CreateRun(ctx, e.runs().Named(runlog.Header{
		RunID: req.RunID, Kind: runlog.KindDeployment, Command: req.Command, Root: req.RunID,
		Owner: state.Owner(req.Caller, req.RunID), Status: runlog.StatusNew, CreatedAt: req.CreatedAt, Audit: req.Audit,
	}))
	if errors.Is(err, runlog.ErrExists) {
		h, err = e.runs().Header(ctx, req.RunID)
	}
	if err != nil {
		return h, fmt.Errorf("creating run %s: %w", req.RunID, err)
	}
	h.Execution, err = e.ExecutionOf(ctx, h)
	return h, err
}

// ExecutionOf returns the name under which a run's execution is started. In a control plane the stored header does not have it
// before that.
func (e *Engine) ExecutionOf(ctx context.Context, h runlog.Header) (string, error) {
	return e.runs().Execution(ctx, h)
}

// Request returns what a run was asked to do.
func (e *Engine) Request(ctx context.Context, runID string) (request.Request, error) {
	var req request.Request
	err := runstore.Get(ctx, e.Objects, runstore.RequestKey(runID), &req)
	return req, err
}

// KeepTemplate stores a template under its digest, unless it is there, and returns its key. what names it in an error:
// "template of stack Web".
func (e *Engine) KeepTemplate(ctx context.Context, body []byte, what string) (string, error) {
	return runstore.KeepTemplate(ctx, e.Objects, body, what)
}

// KeepSealed is KeepTemplate for the template of a run: the Defaults of its NoEcho parameters go into the vault of the root run,
// and only their handles come back.
func (e *Engine) KeepSealed(ctx context.Context, root string, source []byte, what string) (key string, defaults map[string]string, err error) {
	body, defaults, err := secrets.SealDefaults(ctx, e.Vault, root, source)
	if err != nil {
		return "", nil, fmt.Errorf("the %s: %w", what, err)
	}
	key, err = e.KeepTemplate(ctx, body, what)
	return key, defaults, err
}

// PlanViews returns the redacted plans of a plan run, in stack order; of a stack's run, the properties that it changes.
func (e *Engine) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	return planner.Views(ctx, e.Objects, runID)
}
