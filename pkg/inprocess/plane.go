// Package inprocess executes runs in this process, with the control plane's own state machines and handlers and the engine's stores and
// providers. It has what --local and --direct share: submitting, executing, detaching, following and cancelling a run, and recovering it
// after its process has died.
package inprocess

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/feature/planpolicy"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/alarms"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/asl"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plane"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	submission "github.com/slipway-cdk/slipway/pkg/run/submit"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Holder identifies this process in executions and leases, and reports whether other processes are alive.
type Holder interface {
	Name() string
	// Alive reports whether the process of that name may still be at work.
	Alive(ctx context.Context, name string) bool
}

// lookAgain is how long after a look for dead runs a command that carries its plan out does without another one.
const lookAgain = 10 * time.Second

// snapshotStacks is the most stacks that a plan takes a snapshot of. With more, it would expire before their runs could use it.
const snapshotStacks = 8

// Plane executes runs in this process. Set its exported fields before Start, and don't change them afterwards. It is safe for concurrent
// use.
type Plane struct {
	// Engine does the work. Start makes it ask this plane for its executions.
	Engine *run.Engine
	// Account and Region are where environment-agnostic stacks go.
	Account, Region string
	Holder          Holder
	// Fresh, when set, reports whether other processes still take this one for alive. It is false after a long suspension. If it
	// is nil, Start uses the Fresh method of Holder, if there is one.
	Fresh func() bool
	// Role is what AWS is called under for all stacks; nil: the process's own credentials.
	Role *run.Role
	// Roles take the place of Role in single accounts, as in submit.Accounts.
	Roles map[string]string
	// OwnStorage has assets go to the storage that the state bucket names, where it names one.
	OwnStorage bool
	// Announce, when set, makes this process known to others before it asks for a run: one whose process nobody knows is taken for
	// a run that will never be started.
	Announce func(ctx context.Context) error
	// Glances: the engine's store knows for a moment what was read of a stack. What a plan needs is read then while dead runs are looked for.
	Glances bool
	// Transient, when set, gets the ID of a transient run before that run is created. See run.Submission.
	Transient func(runID string)
	// Executions keeps the executions of the state machines.
	Executions asl.Store
	// Clock is the engine's.
	Clock  clock.Clock
	Logger *slog.Logger
	// Carrier starts the background process of a detached run. If it is nil, runs can't be detached.
	Carrier Carrier
	// Invoking, when set, returns the context for an invocation of a function, such as "slipway-planner".
	Invoking func(ctx context.Context, function string) context.Context
	// RolloutDir keeps the assemblies of open rollouts; without it there are no rollouts. Accounts is how they reach their functions,
	// nil where AWS is simulated.
	RolloutDir string
	Accounts   func(account, region string) aws.Config
	// CloudWatch returns the reader of alarms for the bake steps of rollouts. It is not used where AWS is simulated.
	CloudWatch func(as run.Acting) alarms.Reader
	// Poll is how often it is looked whether another process's run has ended; 20 ms when zero.
	Poll time.Duration

	// Unwritable reports whether an error means that the stores can't be written to; nil knows of none. With such an error this
	// process leaves its runs as if it had ended, and Wait returns it: a run that can't be recorded can't end either.
	Unwritable func(error) bool

	executor *asl.Executor
	notice   atomic.Pointer[func(string)] // tells the user about a delay
	left     atomic.Pointer[error]        // why this process has left its runs
	failures atomic.Int32                 // of turns of rollouts, in a row
	looked   atomic.Int64                 // when it has last found no dead runs left, in nanoseconds
}

var _ plane.Plane = (*Plane)(nil)

// Start makes the plane ready.
func (p *Plane) Start() error {
	machines, err := machines()
	if err != nil {
		return err
	}
	// Programs written for release 0.2.0 provide Fresh as a method of their Holder.
	if holder, ok := p.Holder.(interface{ Fresh() bool }); ok && p.Fresh == nil {
		p.Fresh = holder.Fresh
	}
	p.Engine.Executions, p.Engine.Holder, p.Engine.Judge = p, p.Holder.Name(), planpolicy.Judge
	p.executor = &asl.Executor{
		Machines: machines, Functions: functions{plane: p}, Store: p.Executions,
		Clock: p.Clock, Holder: p.Holder.Name(), Ended: p.ended,
	}
	return nil
}

// Close ends this process's part in its runs. Runs that have not ended are settled by whoever meets them.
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

// Log is the run log.
func (p *Plane) Log() runlog.Store { return p.Engine.Log }

// States reads and unlocks stack records.
func (p *Plane) States() *state.Store { return p.Engine.States }

// Capabilities implements plane.Plane.
func (p *Plane) Capabilities() plane.Capabilities {
	c := plane.Capabilities{Carry: p.Carry, SettleDead: p.SettleDead}
	c.TaskReport = func(ctx context.Context, runID string) (request.TaskReport, error) {
		return run.TaskReport(ctx, p.Engine, runID)
	}
	c.Dead = p.Engine.Dead
	c.WatchDelays = func(notice func(string)) { p.notice.Store(&notice) }
	if p.RolloutDir != "" {
		r := p.rollouts()
		c.Rollouts = r
		c.RolloutQueries = rolloutQueries{r.Engine}
		c.RolloutPaused = r.Paused
	}
	return c
}

// History returns the history of a run's execution, where Executions keeps histories.
func (p *Plane) History(ctx context.Context, runID string) ([]asl.Event, error) {
	h, err := p.Engine.Log.Header(ctx, runID)
	if err != nil {
		return nil, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	return p.executor.History(ctx, runExecutions+h.Execution, 0)
}

// Submit stores the templates and the request of a deployment run and starts its execution.
func (p *Plane) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	desk := submission.Desk{
		Engine: p.Engine, Account: p.Account, Region: p.Region, Holder: p.Holder.Name(), OwnStorage: p.OwnStorage,
		Role: p.Role, Accounts: &submission.Accounts{Roles: p.Roles},
	}
	var before errgroup.Group
	if p.Announce != nil {
		before.Go(func() error { return p.Announce(ctx) })
	}
	if p.Glances {
		for _, s := range stacks {
			before.Go(func() error {
				// This guesses the address. A stack that an earlier release stored is read when it is planned.
				at := runlog.StateAddress{StackRef: desk.Place(s)}
				at.AccountPrefix = at.Account != p.Account
				files := stackstate.New(p.States(), p.Log()).Of(at)
				if sub.Transient && sub.Of == runlog.CommandDeploy && !sub.Options.Lenient && len(stacks) <= snapshotStacks {
					files.Snapshot(ctx)
				} else {
					ahead.Wait(files.AheadOfPlan(ctx))
				}
				return nil
			})
		}
	}
	before.Go(func() error {
		if sub.PlanRun != "" && p.Clock.Now().Sub(p.lookedAt()) < lookAgain {
			return nil // the plan has looked
		}
		if err := p.settleDead(ctx); err != nil {
			// What is left of them is met again where it matters: at the stack's lock.
			p.logger().WarnContext(ctx, "the runs of an ended process could not be recovered", "error", err)
		}
		return nil
	})
	req, err := desk.Prepare(ctx, asm, stacks, sub)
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
	h, err := p.Engine.Submit(ctx, req)
	if err != nil {
		return "", err
	}
	if sub.Detach {
		return h.RunID, p.handOver(ctx, h)
	}
	return h.RunID, p.start(ctx, h)
}

// Wait returns the header of a run once it is CLOSED, whichever process carries it.
func (p *Plane) Wait(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := p.Engine.Log.Header(ctx, runID)
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	if h.Status != runlog.StatusClosed && !p.ours(ctx, h.Execution) {
		if err := p.attend(ctx, runID); err != nil {
			return h, err
		}
	} else if h.Status != runlog.StatusClosed {
		if _, err := p.executor.Wait(ctx, runExecutions+h.Execution); err != nil {
			return h, fmt.Errorf("waiting for run %s: %w", runID, p.reason(err))
		}
	}
	for {
		if h, err = p.Engine.Log.Header(ctx, runID); err != nil || h.Status == runlog.StatusClosed {
			return h, err
		}
		// The execution has ended and the run has not: the settle machine is on it, unless this process has left it.
		if err := p.reason(nil); err != nil {
			return h, fmt.Errorf("waiting for run %s: %w", runID, err)
		}
		if err := (clock.Real{}).Sleep(ctx, p.poll()); err != nil {
			return h, err
		}
	}
}

// leave ends this process's part in its runs for the sake of an error.
func (p *Plane) leave(err error) {
	if p.left.CompareAndSwap(nil, &err) {
		go p.executor.Close() //nolint:errcheck // it waits for the caller, and Plane.Close for both
	}
}

// reason returns the error for which this process has left its runs, and err where it has not.
func (p *Plane) reason(err error) error {
	if left := p.left.Load(); left != nil {
		return *left
	}
	return err
}

// PlanViews returns the plans that a plan run has computed.
func (p *Plane) PlanViews(ctx context.Context, runID string) ([]plan.StackView, error) {
	return p.Engine.PlanViews(ctx, runID)
}

// Running implements run.Executions: an execution whose process is dead is not running.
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
