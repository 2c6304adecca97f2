// Package plane says what the places can do where runs happen: a control plane (package remote), the account itself with
// --direct (package direct), and the simulated AWS of --local (package local). The command line knows nothing else of them.
package plane

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/approval"
	"github.com/slipway-cdk/slipway/internal/feature/audit"
	"github.com/slipway-cdk/slipway/internal/feature/stacklist"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/unused"
)

// Plane is where runs happen.
type Plane interface {
	// Identity returns the account and region that environment-agnostic stacks go to.
	Identity(ctx context.Context) (account, region string, err error)
	// Submit hands in a run over the given stacks (in dependency order, ends of DependsOn included) and
	// starts it. It returns the id of the deployment run as soon as it is durable.
	Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, req run.Submission) (runID string, err error)
	// Wait returns the header of a run once it is CLOSED. When ctx ends first it returns its error and the
	// run goes on.
	Wait(ctx context.Context, runID string) (runlog.Header, error)
	// Cancel asks a run to end, as run.Engine.Cancel does. A run that nothing carries any more is settled.
	Cancel(ctx context.Context, runID, by string) error
	// PlanViews returns the redacted plans that a plan run has computed, in stack order.
	PlanViews(ctx context.Context, runID string) ([]plan.StackView, error)
	// Log is the run log: headers, events.
	Log() runlog.Store
	// States reads and unlocks stack records.
	States() *state.Store
	// Capabilities are what not every plane can do.
	Capabilities() Capabilities
	// Close ends the plane's processes. Runs that are still going are left to be settled.
	Close() error
}

// Capabilities are what only some planes can do, or need. What is nil or zero is not there.
type Capabilities struct {
	// Reports stand in for the records of a plane whose records are out of reach, as a control plane's are.
	Reports Reports
	// Queries are answered by a control plane that is newer than release 0.2.0.
	Queries Queries
	// WatchDelays has the plane report that it is waiting for a throttled control plane.
	WatchDelays func(notice func(message string))
	// Simulation is what the plane deploys to, where that is simulated.
	Simulation *Simulation
	// Carry carries a detached run to its end, in a plane whose runs end with the process that carries them. SettleDead ends
	// the runs whose process is gone.
	Carry      func(ctx context.Context, runID string) error
	SettleDead func(ctx context.Context) error
	// Dead lists those runs, and changes nothing.
	Dead func(ctx context.Context) ([]runlog.Header, error)
	// TaskReport returns what a command that works on records has reported, once its run has ended.
	TaskReport func(ctx context.Context, runID string) (request.TaskReport, error)
	// Rollouts take a version through environments in stages.
	Rollouts Rollouts
	// Ready waits for what the plane has been looking for since it was opened, and returns what the user should know of it.
	Ready func(ctx context.Context) (diag.Diagnostics, error)
	// WatchUploads has uploads shown: watch is called before each of them, sent with how many bytes of how many are there,
	// end when it is over.
	WatchUploads func(watch func() (sent func(done, total int64), end func()))
	// Explain returns an error of the plane with the reason that lies behind it, where the plane knows one. It works on a
	// closed plane, too.
	Explain func(error) error
	// Published lists the storage of assets whose users all have their records where this plane has them.
	Published func(ctx context.Context) ([]unused.Storage, error)
	// Clock times the events of the plane's runs, where that is not the machine's clock.
	Clock clock.Clock
	// FollowEvery is the least time between two looks at a run, where every look is a request.
	FollowEvery time.Duration
	// Remembers: a run that this process has submitted is looked at without a request.
	Remembers bool
}

// Reports are what the runs of a plane report to their caller.
type Reports interface {
	// Outputs returns the outputs that a stack's run has reported to this caller, nil when there are none.
	Outputs(ctx context.Context, runID string) (map[string]any, error)
	// Link is where the run can be looked at in AWS's own console, "" where that is not known.
	Link(runID string, command runlog.Command) string
}

// Queries are what a control plane answers without running a stack. A refusal is diag.Diagnostics.
type Queries interface {
	// Review stores a decision on a run that waits for approval, and returns the request with the plans that the caller may see.
	Review(ctx context.Context, runID, caller string, d approval.Decision) (approval.Request, error)
	// Stacks lists the deployed stacks that the caller is admitted for.
	Stacks(ctx context.Context) ([]stacklist.Entry, error)
	// Audit searches the audit trail.
	Audit(ctx context.Context, f audit.Filter) ([]runlog.Header, error)
}

// Simulation is a simulated AWS that can be looked into.
type Simulation struct {
	List func(ctx context.Context, f sandbox.Filter) ([]sandbox.Resource, error)
	// StartOver removes the simulated AWS and all records of it. The plane is of no use after it.
	StartOver func(ctx context.Context) error
}
