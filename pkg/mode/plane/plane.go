// Package plane defines the interface through which the command line runs deploys. Three modes implement it: a control plane hosted in AWS
// (package remote), this process calling AWS itself (--direct, package direct) and a simulated AWS (--local, package local).
package plane

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/unused"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Plane executes runs, such as deploys, in one of three modes: through a control plane in AWS, with --direct, or with --local.
type Plane interface {
	// Identity returns the account and region that environment-agnostic stacks go to.
	Identity(ctx context.Context) (account, region string, err error)
	// Submit creates and starts a run for the given stacks. The stacks must be in dependency order, and must include every stack listed in
	// their DependsOn. Submit returns the ID of the deployment's run as soon as the run is stored durably.
	Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, req run.Submission) (runID string, err error)
	// Wait returns the summary of a run once the run has ended (status CLOSED). If ctx ends first, Wait returns the context's error and the
	// run continues.
	Wait(ctx context.Context, runID string) (runlog.Header, error)
	// Cancel asks a run to stop, as run.Engine.Cancel does. If the process that executed the run has died, Cancel cleans up after the
	// interrupted run.
	Cancel(ctx context.Context, runID, by string) error
	// PlanViews returns the redacted plans that a planning-only run has computed, in stack order.
	PlanViews(ctx context.Context, runID string) ([]plan.StackView, error)
	// Log returns the store that has the status, operations and events of each run.
	Log() runlog.Store
	// States returns the store for reading state and removing locks.
	States() *state.Store
	// Capabilities returns the features that only some modes have.
	Capabilities() Capabilities
	// Close ends the processes that this Plane runs. Unfinished runs are left for later recovery.
	Close() error
}

// Capabilities are the features and settings that only some modes have. A nil or zero field means that the mode lacks it.
type Capabilities struct {
	// Reports returns the results of runs, such as stack outputs. It is set in a mode where callers can't read the state themselves, such as
	// a control plane.
	Reports Reports
	// Queries serves requests that don't start a run, such as listing stacks. It is set only for a control plane.
	Queries Queries
	// Principal is the aws:userid by which a control plane knows the caller.
	Principal string
	// StateBucket is the bucket of a control plane, for the commands that an administrator has to run with --direct.
	StateBucket string
	// RunLinks returns the AWS console URLs of a run. It is set in a mode that executes runs in AWS.
	RunLinks func(runlog.Header) RunLinks
	// OwnPlan waits for the list of changes that a deploy computes before it starts to apply them. The deploy must have been submitted with
	// ShowPlan. If the deploy ends without such a plan, OwnPlan returns only the run's summary. A mode provides OwnPlan if computing the
	// plan in a separate run would take noticeably longer.
	OwnPlan func(ctx context.Context, runID string) (runlog.Header, []plan.StackView, error)
	// WatchDelays registers a callback for messages about delays. The callback is called when the client waits for a throttled control plane,
	// or for the recovery of a run.
	WatchDelays func(notice func(message diag.Text))
	// Simulation gives access to the simulated AWS (the sandbox), in a mode that deploys to it.
	Simulation *Simulation
	// Carry executes a run to its end in this process, after the command that submitted the run has stopped waiting for it. It is set only
	// in the modes that execute runs on the user's machine.
	Carry func(ctx context.Context, runID string) error
	// Recover recovers the runs whose process has died, in the stacks that it is told to. A nested stack counts as its outermost stack.
	Recover func(ctx context.Context, stacks func(addrs.StackRef) bool) error
	// Revoke fences a run whose lock is about to be removed by force.
	Revoke func(ctx context.Context, runID string) error
	// Successor returns nil unless this process has given up its runs because it was offline or suspended. It then closes the Plane, waits
	// for the network, and returns a Plane that is a new process to all others.
	Successor func(ctx context.Context) (Plane, error)
	// Conclude recovers a deployment whose process has ended, and releases its locks. It returns its runs, and whether one was cancelled.
	Conclude func(ctx context.Context, runID string) (runs []runlog.Header, cancelled bool, err error)
	// Dead lists the runs whose process has died, without recovering them.
	Dead func(ctx context.Context) ([]runlog.Header, error)
	// TaskReport returns the result of a finished run whose command works on a stack's state instead of deploying it.
	TaskReport func(ctx context.Context, runID string) (request.TaskReport, error)
	// DriftReport returns the report that a run's plan has made under --on-drift, as JSON, or nil if there is none.
	DriftReport func(ctx context.Context, runID string) ([]byte, error)
	// Rollouts manages rollouts, which deploy a version to several environments in stages.
	Rollouts Rollouts
	// RolloutQueries reads the plans, the deployed versions and the board of rollouts.
	RolloutQueries RolloutQueries
	// RolloutPaused reports whether the process that was executing an unfinished rollout has exited. It is nil for a control plane.
	RolloutPaused func(ctx context.Context, id string) (bool, error)
	// Ready waits for the background lookups that began when this Plane was opened, and returns their diagnostics.
	Ready func(ctx context.Context) (diag.Diagnostics, error)
	// KeyNeeds returns the permissions for the key that protects secrets, in a mode where the role that deploys uses that key itself.
	KeyNeeds func(ctx context.Context) ([]plan.Need, error)
	// WarmUp does the preparations for a deploy that can overlap with the app's synthesis. It stops when ctx ends. It returns an error only
	// if no deploy can succeed.
	WarmUp func(ctx context.Context) error
	// WatchUploads registers a function, watch, that is called before each upload and returns two callbacks for that upload. The callback
	// "sent" receives the uploaded and total byte counts. The callback "end" is called when the upload is over.
	WatchUploads func(watch func() (sent func(done, total int64), end func()))
	// Activity has the progress of the builds and uploads of runs, in a mode that publishes assets in this process.
	Activity *activity.Board
	// Explain takes an error that this Plane has returned, and adds the underlying cause if that is known. It also works after Close.
	Explain func(error) error
	// Published lists the S3 buckets and ECR repositories that only Slipway's stacks use, so that `slipway gc` can tell which assets
	// are unused.
	Published func(ctx context.Context) ([]unused.Storage, error)
	// StateBuckets lists the state buckets whose stacks use that storage. It is nil in a mode whose storage can't be shared.
	StateBuckets func(ctx context.Context) ([]unused.StateBucket, error)
	// FunctionLogs returns the reader of a stack's log groups, in a mode that has credentials for the stack. It also works after Close.
	FunctionLogs func(stack addrs.StackRef) functionlogs.Reader
	// Clock is the clock that timestamps the events of runs, if it differs from the system clock.
	Clock clock.Clock
	// FollowEvery is the minimum time between two polls of a run's progress. It is set in the modes where each poll sends a network
	// request.
	FollowEvery time.Duration
	// Remembers is true if this process keeps the runs that it submitted in memory, so that polling them sends no request.
	Remembers bool
}

// RunLinks are the URLs of a run's Step Functions execution and of its logs. Each is "" if it is not known.
type RunLinks struct {
	Execution string `json:"execution,omitempty"`
	Logs      string `json:"logs,omitempty"`
}

// Reports gives a caller access to the results of its runs.
type Reports interface {
	// Outputs returns the stack outputs that a run has reported to this caller, or nil if there are none.
	Outputs(ctx context.Context, runID string) (map[string]any, error)
	// Link returns the URL of the run in the AWS console, or "" if it is not known.
	Link(runID string) string
}

// Queries are the requests that a control plane serves without starting a run. If a request is denied, the error is a diag.Diagnostics.
type Queries interface {
	// Review stores an approver's decision on a run that waits for approval. It returns the approval request, with the plans that the caller
	// may see.
	Review(ctx context.Context, runID, caller string, d approval.Decision) (approval.Request, error)
	// Stacks lists the deployed stacks that the admission policy lets the caller access, and says whether those are all.
	Stacks(ctx context.Context) (stacklist.List, error)
	// View returns the data that the console displays. It covers only the stacks that the admission policy lets the caller access.
	View(ctx context.Context, q stackview.Query) (stackview.Response, error)
	// Audit searches the audit trail.
	Audit(ctx context.Context, f audit.Filter) ([]runlog.Header, error)
	// Freeze begins or ends a freeze of the stacks of the caller's rules.
	Freeze(ctx context.Context, caller string, o freeze.Order) (freeze.Outcome, error)
	// LatestRollout returns the ID of the newest rollout with a stack that the caller's admission rules cover, or "" if there is none.
	LatestRollout(ctx context.Context) (string, error)
}

// Simulation gives access to the simulated AWS that --local deploys to.
type Simulation struct {
	List func(ctx context.Context, f sandbox.Filter) ([]sandbox.Resource, error)
	// StartOver deletes the sandbox and all its state. The plane can't be used afterwards.
	StartOver func(ctx context.Context) error
	// SetAlarm sets the state of a simulated CloudWatch alarm. A rollout reads that state when it watches alarms after a deploy.
	SetAlarm func(ctx context.Context, account, region string, to spec.Alarm) error
}
