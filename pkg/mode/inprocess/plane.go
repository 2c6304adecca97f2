// Package inprocess executes runs in this process. It uses the control plane's own state machines and handlers, and the engine's stores
// and providers. The package contains the code that --local and --direct share: submitting, executing, detaching, following and cancelling
// a run, and recovering a run whose process has died.
package inprocess

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	submission "github.com/slipway-cdk/slipway/pkg/engine/submit"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planpolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Holder gives this process a name, and reports whether other Slipway processes are alive. The name is stored with the state machine
// executions and the resource operations that this process is working on, to show who owns them.
type Holder interface {
	Name() string
	// Alive reports whether the process of that name may still be running.
	Alive(ctx context.Context, name string) bool
}

// searchInterval is how long a search for runs whose process has died stays valid. Planning a deploy includes such a search. If the deploy
// starts within this time, it does not search again.
const searchInterval = 10 * time.Second

// snapshotStacks is the maximum number of stacks for which state files are cached between planning and the deploy that follows. The cache
// is short-lived. With more stacks, the cached files would expire before the deploy got to use them.
const snapshotStacks = 8

// Plane executes runs in this process. Set its exported fields before Start, and don't change them afterwards. It is safe for concurrent
// use.
type Plane struct {
	// Engine is the deploy engine, which does the work of each state machine task. The Start method sets Engine.Executions to this Plane.
	Engine *run.Engine
	// Account and Region are where environment-agnostic stacks go.
	Account, Region string
	Holder          Holder
	// Fresh optionally reports whether other processes still consider this process alive. It returns false after the process has been
	// suspended for a long time.
	Fresh func() bool
	// Role is the role for the AWS calls of all stacks. Nil means the process's own credentials.
	Role *acting.Role
	// Roles maps account IDs to the IAM roles to use there, in place of the Role field. See submit.Accounts.
	Roles map[string]string
	// OwnStorage is true if assets should go to Slipway's own bucket and image repository, instead of those of `cdk bootstrap`. It takes
	// effect only if the state bucket holds the configuration for them.
	OwnStorage bool
	// Announce, if set, is called before a run is submitted, to tell other processes that this process is alive. Otherwise they could see the
	// new run, find no live process for it, and conclude that it will never start.
	Announce func(ctx context.Context) error
	// Glances is true if the engine's object store caches a stack's state files for a short time. Submit then prefetches those files, in
	// parallel with its search for runs whose process has died.
	Glances bool
	// Transient, if set, is called with the ID of a transient run before that run is created. A transient run only computes a plan, and only
	// the process that submitted it uses the result (see run.Submission).
	Transient func(runID string)
	// Executions stores the executions of the Step Functions state machines, which this package runs locally.
	Executions asl.Store
	// Clock must be the engine's clock.
	Clock  clock.Clock
	Logger *slog.Logger
	// Carrier starts the background process of a detached run. If it is nil, runs can't be detached.
	Carrier Carrier
	// Invoking is an optional callback that returns the context in which a Lambda handler, such as "slipway-planner", is called.
	Invoking func(ctx context.Context, function string) context.Context
	// RolloutDir stores the cloud assemblies of unfinished rollouts.
	RolloutDir string
	// Accounts returns the AWS configuration with which a rollout invokes its Lambda functions. It is nil if AWS is simulated.
	Accounts func(account, region string) aws.Config
	// CloudWatch returns a reader of CloudWatch alarms. A rollout uses it in bake steps, which watch alarms for a time. It is not used if AWS
	// is simulated.
	CloudWatch func(as acting.Acting) spec.AlarmReader
	// Poll is the polling interval for a run of another process. Zero means 20 ms.
	Poll time.Duration

	// Unwritable, if set, reports whether an error means that the stores can't be written to. A run can't even record its own failure then.
	// After such an error, this process therefore abandons its runs as if it had exited, and Wait returns the error.
	Unwritable func(error) bool

	executor   *asl.Executor
	notice     atomic.Pointer[func(diag.Text)] // a callback that tells the user why a command is delayed
	abandonErr atomic.Pointer[error]           // the error that made this process stop executing its runs
	failures   atomic.Int32                    // how many invocations of the rollout handler have failed in a row
	watchers   atomic.Int32                    // how many callers wait for the run of another process
	lastSearch atomic.Int64                    // the result of lastSearchTime, in Unix nanoseconds
	records    deployed.Cache                  // what the board has read
	recoveries sync.Map                        // the *recovery that this process is executing, by run ID
	reported   sync.Map                        // the warnings of recovered runs that the user has got, as keys of type reportedWarning
}

var _ plane.Plane = (*Plane)(nil)

// Start prepares the Plane to execute runs. Set the exported fields before calling it.
func (p *Plane) Start() error {
	machines, err := machines()
	if err != nil {
		return err
	}
	p.Engine.Executions, p.Engine.Holder, p.Engine.Judge = p, p.Holder.Name(), planpolicy.Judge
	p.executor = &asl.Executor{
		Machines: machines, Functions: functions{plane: p}, Store: p.Executions,
		Clock: p.Clock, Holder: p.Holder.Name(), Ended: p.ended,
	}
	return nil
}

// Close stops executing runs. The next process that finds an unfinished run recovers it.
func (p *Plane) Close() error {
	if p.executor == nil {
		return nil
	}
	return p.executor.Close()
}

// Identity returns the account and region that environment-agnostic stacks go to.
func (p *Plane) Identity(context.Context) (account, region string, err error) {
	return p.Account, p.Region, nil
}

// Log returns the store of each run's status, operations and events.
func (p *Plane) Log() runlog.Store { return p.Engine.Log }

// States returns the store of the stacks' state and locks.
func (p *Plane) States() *state.Store { return p.Engine.States }

// Capabilities implements plane.Plane.
func (p *Plane) Capabilities() plane.Capabilities {
	c := plane.Capabilities{Carry: p.Carry, Recover: p.recoverStacks}
	c.TaskReport = func(ctx context.Context, runID string) (request.TaskReport, error) {
		return run.TaskReport(ctx, p.Engine, runID)
	}
	c.DriftReport = func(ctx context.Context, runID string) ([]byte, error) { return run.DriftReport(ctx, p.Engine, runID) }
	c.Conclude = p.conclude
	c.Dead = p.Engine.Dead
	c.Revoke = p.Engine.Revoke
	c.WatchDelays = func(notice func(diag.Text)) { p.notice.Store(&notice) }

	r := p.rollouts()
	c.Rollouts = r
	c.RolloutQueries = rolloutQueries{engine: r.Engine, paused: r.Paused, records: &p.records}
	c.RolloutPaused = r.Paused
	return c
}

// Submit starts a run of a command, such as a deploy, on the given stacks. It stores the templates and the request, starts the run's state
// machine execution, and returns the run's ID.
func (p *Plane) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	submitter := submission.Desk{
		Engine: p.Engine, Account: p.Account, Region: p.Region, Holder: p.Holder.Name(), OwnStorage: p.OwnStorage,
		Role: p.Role, Accounts: submission.Accounts{Roles: p.Roles},
	}
	var before errgroup.Group
	if p.Announce != nil {
		before.Go(func() error { return p.Announce(ctx) })
	}
	if p.Glances && len(stacks) <= snapshotStacks {
		for _, s := range stacks {
			before.Go(func() error {
				// Prefetch the stack's state from its most likely location. If an earlier release stored the state elsewhere, the planner
				// reads the state from that other location later.
				at := addrs.StateAddress{StackRef: submitter.Place(s)}
				at.AccountPrefix = at.Account != p.Account
				files := stackstate.New(p.States(), p.Log()).Of(at)
				if sub.Transient && sub.Of == runlog.CommandDeploy && !sub.Options.Lenient {
					files.Snapshot(ctx)
				} else {
					ahead.Wait(files.AheadOfPlan(ctx))
				}
				return nil
			})
		}
	}
	before.Go(func() error { return p.clearStacksOf(ctx, submitter, asm, stacks, sub) })
	// The states decide which stacks are pruned or reverted, and a recovery may change them.
	if sub.Options.Group.Prune || sub.Options.Revert != nil {
		if err := before.Wait(); err != nil {
			return "", err
		}
	}

	req, err := submitter.Prepare(ctx, asm, stacks, sub)
	known := before.Wait()
	if err == nil {
		err = known
	}
	if err != nil {
		return "", err
	}
	if sub.Transient && sub.Command == runlog.CommandPlan && p.Transient != nil {
		p.Transient(req.RunID)
	}
	req.ReadOnly = sub.ReadOnly
	req.Reverts = sub.Reverts
	h, err := p.Engine.Submit(ctx, req)
	if err != nil {
		return "", err
	}
	if sub.Detach {
		return h.RunID, p.startDetached(ctx, h)
	}
	return h.RunID, p.start(ctx, h)
}

// clearStacksOf is clearTheWay for the stacks that a submission selects or may prune.
func (p *Plane) clearStacksOf(ctx context.Context, submitter submission.Desk, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) error {
	if sub.PlanRun != "" && p.Clock.Now().Sub(p.lastSearchTime()) < searchInterval {
		return nil // The deploy's plan has searched for dead runs moments ago.
	}

	pruned, err := submitter.MayPrune(ctx, asm, stacks, sub.Options.Group)
	if err != nil {
		return err
	}
	chosen := collections.Set(pruned)
	for _, s := range stacks {
		chosen[outermost(submitter.Place(s))] = true
	}
	return p.clearTheWay(ctx, func(s addrs.StackRef) bool { return chosen[s] }, sub.ReadOnly)
}

// Wait waits until a run has ended, and returns its header (its status record). The run may be executing in this process or in another one.
func (p *Plane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := p.Engine.Log.Header(ctx, runID)
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	if h.Status != runlog.StatusClosed && !p.ownsExecution(ctx, h.Execution) {
		if err := p.waitOrRecover(ctx, runID); err != nil {
			return h, err
		}
	} else if h.Status != runlog.StatusClosed {
		if _, err := p.executor.Wait(ctx, runExecutions+h.Execution); err != nil {
			return h, fmt.Errorf("waiting for run %s: %w", runID, p.abandonCause(err))
		}
	}
	return p.awaitClose(ctx, runID)
}

// abandonRuns makes this process stop executing all its runs, as if it had exited. err is the reason.
func (p *Plane) abandonRuns(err error) {
	if p.abandonErr.CompareAndSwap(nil, &err) {
		go p.executor.Close() //nolint:errcheck // use a goroutine to avoid a deadlock, because Close waits for the caller of this method
	}
}

// abandonCause returns the error that made this process abandon its runs. If there is no such error, it returns err.
func (p *Plane) abandonCause(err error) error {
	if left := p.abandonErr.Load(); left != nil {
		return *left
	}
	return err
}

// PlanViews returns each stack's plan from the given run, which must be a run that computes plans.
func (p *Plane) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	return p.Engine.PlanViews(ctx, runID)
}

// Running implements run.Executions. It reports whether the named state machine execution is running. An execution whose process has died
// does not count as running.
func (p *Plane) Running(ctx context.Context, name string) (bool, error) {
	if p.executor.Carries(runExecutions + name) {
		return true, nil
	}
	e, err := p.executor.Describe(ctx, runExecutions+name)
	if errors.Is(err, asl.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return e.Status == asl.StatusRunning && p.Holder.Alive(ctx, e.Holder), nil
}

// HolderAlive implements run.Executions.
func (p *Plane) HolderAlive(ctx context.Context, holder string) bool {
	return p.Holder.Alive(ctx, holder)
}

func (p *Plane) poll() time.Duration {
	if p.Poll > 0 {
		return p.Poll
	}
	return 20 * time.Millisecond
}

func (p *Plane) logger() *slog.Logger {
	if p.Logger == nil {
		return slog.New(slog.DiscardHandler)
	}
	return p.Logger
}
