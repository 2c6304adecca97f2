package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/assetname"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// DeploymentTurn is a turn of a deployment. Its operations publish assets and start the runs of stacks. It takes no lock and writes no
// state, because each stack's run does that. Every turn reads the header of each stack run in flight and checks its execution.
type DeploymentTurn struct {
	*Turn
	// RecoverRun recovers the run of a stack whose execution has died. NeverStarted fails a run whose execution could not be started.
	RecoverRun   func(ctx context.Context, runID string) error
	NeverStarted func(ctx context.Context, h runlog.Header, why *runlog.OpError) error
	// EndUnchanged ends the run of a stack that has nothing to do, and then returns a closed header.
	EndUnchanged func(ctx context.Context, h runlog.Header) (runlog.Header, error)
	// Linger sleeps in real time, even if the clock is scaled.
	Linger func(ctx context.Context, d time.Duration) error
	// followed counts the stack runs in flight.
	followed int
}

// deploymentCache is the Turn.Work of a deployment. It has what follows from the request and the plan.
type deploymentCache struct {
	byID  map[string]plan.Operation
	order *plan.Order
	// users has the first stack that uses each asset.
	users map[string]request.Stack
}

func (t *DeploymentTurn) cache() *deploymentCache {
	cached, ok := t.Work.(*deploymentCache)
	if !ok {
		cached = &deploymentCache{byID: operationsByID(t.Current()), order: plan.NewOrder(t.Current()), users: runstore.FirstUsers(t.Request.Stacks)}
		t.Work = cached
	}
	return cached
}

// Decide chooses the next wave of a deployment's assets and stacks. It polls the run of a stack by reading the run's header.
func (t *DeploymentTurn) Decide(ctx context.Context) (step.Step, error) {
	cached := t.cache()
	byID := cached.byID
	if err := t.Strike(ctx, byID); err != nil {
		return step.Step{}, err
	}
	again, err := t.followStacks(ctx)
	if err != nil {
		return step.Step{}, err
	}
	if err := t.endUnchangedStacks(ctx); err != nil {
		return step.Step{}, err
	}
	var next plan.Wave
	for {
		next = cached.order.Next(t.OpStates(), plan.Options{Concurrency: t.Request.Options.Concurrency, Now: t.Now(), Stop: t.Stop != nil})
		if len(next.Skip) == 0 {
			break
		}
		if err := t.Skip(ctx, next, byID); err != nil {
			return step.Step{}, err
		}
	}
	if next.Done {
		if t.Held(false) {
			t.Decision.Cancelled = t.Stop
		}
		return step.Step{Kind: step.Done}, nil
	}
	var items []step.Item
	inputs := map[string]runstore.OperationInput{}
	for _, id := range slices.Concat(t.limitStacks(next.Start, byID), next.Poll) {
		planned := byID[id]
		it := waveItem(planned)
		switch {
		case planned.Kind != plan.KindStack && t.File.Limit > 0 && len(inputs) >= max(t.File.Limit-t.followed, 1):
			continue // a later wave publishes it
		case planned.Kind != plan.KindStack:
			env := cached.users[assetname.OfOperation(planned.ID)]
			in := t.About()
			in.Role = env.Role
			in.Operation, in.Attempt = planned, t.Attempt(id)
			in.Account = env.Account
			in.Region = env.Region
			in.Stack = env.Name
			inputs[id] = in
		case slices.Contains(next.Poll, id) && !again[id]:
			continue
		default:
			if err := t.startStack(ctx, planned, &it); err != nil {
				return step.Step{}, err
			}
		}
		items = append(items, it)
	}
	if len(items) > 0 {
		if items, err = t.WriteWave(ctx, inputs, items); err != nil {
			return step.Step{}, err
		}
	}
	switch {
	case len(items) > 0:
		return step.Step{Kind: step.Wave, Wave: t.Number, Slice: int(longSlice.Seconds()), Items: items}, nil
	case t.followed > 0:
		wait := t.WaitForStacks()
		if t.Last.Idle > 40 && clock.Wall(t.Clock)(time.Second) < 100*time.Millisecond {
			// The stack's run may be waiting for another process in real time, while this clock's waits take almost no time.
			return wait, t.Linger(ctx, 250*time.Millisecond)
		}
		return wait, nil
	}
	return t.WaitFor(next.Wait), nil
}

// limitStacks removes from start the stacks that exceed the limit on concurrent stacks. They start when others have ended.
func (t *DeploymentTurn) limitStacks(start []string, byID map[string]plan.Operation) []string {
	most := cmp.Or(t.Request.Options.Stacks, request.StacksAtOnce)
	now := t.followed
	if t.File.Limit > 0 {
		most = min(most, t.File.Limit)
	}
	return slices.DeleteFunc(slices.Clone(start), func(id string) bool {
		if byID[id].Kind != plan.KindStack {
			return false
		}
		now++
		return now > most
	})
}

// startStack records that a stack's run is starting, and puts the name of its execution into the item. The state machine starts the
// execution by that name, which makes the start idempotent.
func (t *DeploymentTurn) startStack(ctx context.Context, planned plan.Operation, it *step.Item) error {
	child, err := t.Runs.Header(ctx, planned.ChildRun)
	if errors.Is(err, runlog.ErrNotFound) {
		child, err = t.createCleanup(ctx, planned.ChildRun)
	}
	if err != nil {
		return err
	}
	it.ChildRun = child.RunID
	it.Inline = child.Inline
	if it.Execution, err = t.Runs.Execution(ctx, child); err != nil {
		return err
	}
	if _, known := t.Ops[planned.ID]; known {
		return nil
	}
	if err := t.passWrites(ctx, planned, child); err != nil {
		return err
	}
	if err := t.Put(ctx, t.running(planned, child)); err != nil {
		return err
	}
	t.reportStart(ctx, t.Ops[planned.ID], child)
	return nil
}

// running builds the run log entry of a stack whose run has begun.
func (t *DeploymentTurn) running(planned plan.Operation, child runlog.Header) runlog.Op {
	op := t.Ended(planned, runlog.OpRunning, "")
	op.FinishedAt = time.Time{}
	op.ChildRun = child.RunID
	return op
}

func (t *DeploymentTurn) reportStart(ctx context.Context, op runlog.Op, child runlog.Header) {
	about := t.About()
	about.Stack, about.Account, about.Region = child.Stack.Name, child.Stack.Account, child.Stack.Region
	t.Events.Operation(ctx, t.Header.RunID, about, op, runlog.StackStarted)
}

// createCleanup creates the run of a deferred cleanup. The run is created only when it is due, so that a deployment which fails earlier
// does not list the stack twice.
func (t *DeploymentTurn) createCleanup(ctx context.Context, runID string) (runlog.Header, error) {
	var req request.Request
	if err := runstore.Get(ctx, t.Objects, runstore.RequestKey(runID), &req); err != nil {
		return runlog.Header{}, err
	}
	return CreateRun(ctx, t.Runs, req, "", t.Clock.Now())
}

// CreateRun creates the header of a stack's run from its stored request. It is idempotent. inline is the execution of the deployment if
// the run uses it, and otherwise "".
func CreateRun(ctx context.Context, log runstore.Runs, req request.Request, inline string, now time.Time) (runlog.Header, error) {
	s := req.Stacks[0]
	h := runlog.Header{
		RunID: req.RunID, Kind: runlog.KindStack, Command: req.Command, Stack: s.StackRef, AccountPrefix: s.AccountPrefix,
		Root: req.Root, Parent: req.Root, Owner: state.Owner(req.Caller, req.RunID), Status: runlog.StatusNew, CreatedAt: now.UTC(),
	}
	h = log.WithExecutionName(h)
	if inline != "" {
		h.Inline = true
		h.Execution = inline
	}
	if _, err := log.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
		return h, fmt.Errorf("creating the run of stack %s: %w", s.Name, err)
	}
	return h, nil
}

// followStacks reads the headers of the stack runs in flight and records the ones that have ended. It returns the operations whose
// execution has not started and must be started again.
func (t *DeploymentTurn) followStacks(ctx context.Context) (again map[string]bool, err error) {
	again = map[string]bool{}
	open := collections.Set(t.Unended())
	operations := t.Current().Operations
	for i := range operations {
		planned := &operations[i]
		if planned.Kind != plan.KindStack || !open[planned.ID] || t.Ops[planned.ID].Status.Ended() {
			continue
		}
		op := t.Ops[planned.ID]
		child, err := t.Runs.Header(ctx, planned.ChildRun)
		if err != nil {
			return nil, err
		}
		if child.Inline && child.Status != runlog.StatusClosed {
			again[planned.ID] = true // a turn has recorded the start, and has then failed or continued in a successor
			continue
		}
		if child.Status != runlog.StatusClosed {
			lost, err := t.CheckChild(ctx, planned.ID, child)
			if err != nil {
				return nil, err
			}
			if lost {
				again[planned.ID] = true
				continue
			}
			if child, err = t.Runs.Header(ctx, planned.ChildRun); err != nil {
				return nil, err
			}
		}
		if child.Status == runlog.StatusClosed {
			// A run closes its header before it releases its lock, and a deployment must not end while one of its stacks is locked.
			// The deployment of an inline run continues only after that.
			running := false
			if !child.Inline {
				if running, err = t.Runs.Running(ctx, child); err != nil {
					return nil, err
				}
			}
			if !running {
				if err := t.endStack(ctx, op, child); err != nil {
					return nil, err
				}
				continue
			}
		}
		t.followed++
		op.NotBefore = t.Now().Add(time.Hour) // this function polls it, so it needs no item in a wave
		t.Ops[planned.ID] = op
	}
	return again, nil
}

// CheckChild checks the execution of a stack's run that has not closed, and reports whether it must be started again. It recovers a run
// whose execution has died, and fails one whose execution can't be started.
func (t *DeploymentTurn) CheckChild(ctx context.Context, opID string, child runlog.Header) (lost bool, err error) {
	running, err := t.Runs.Running(ctx, child)
	if err != nil {
		return false, err
	}
	if running {
		return false, nil
	}
	// The execution may have closed the run after the caller read the header.
	now, err := t.Runs.Header(ctx, child.RunID)
	if err != nil || now.Status == runlog.StatusClosed {
		return false, err
	}
	if now.Status == runlog.StatusNew {
		n := t.Last.Strikes[opID] + 1
		t.Decision.Strikes[opID] = n
		if n < startsOf(t.Ops[opID].Error) {
			return true, nil
		}
		if t.Clock.Now().Sub(t.Ops[opID].StartedAt) < startGrace {
			return false, nil
		}
		return false, t.NeverStarted(ctx, now, t.Ops[opID].Error)
	}
	return false, t.RecoverRun(ctx, child.RunID)
}

// endStack records the end of a stack's run.
func (t *DeploymentTurn) endStack(ctx context.Context, op runlog.Op, child runlog.Header) error {
	op.FinishedAt = t.Clock.Now()
	op.PolicyWritten = child.PolicyWritten
	op.Writes = child.Writes
	// clear the error of an earlier attempt to start it
	op.Status = runlog.OpSucceeded
	op.Error = nil
	switch child.Result {
	case runlog.ResultFailed:
		op.Status = runlog.OpFailed
		op.Error = &runlog.OpError{Kind: provider.KindFailed, Code: "StackFailed", Message: failureText(child.Failure)}
	case runlog.ResultPartial:
		op.Reason = failureText(child.Failure)
	}
	if err := t.Put(ctx, op); err != nil {
		return err
	}
	ev := runlog.Event{
		ID:   runlog.EventID(t.Number, op.OpID, runlog.StackFinished, 0),
		Type: runlog.StackFinished, RunID: t.Header.RunID, Root: t.Header.Root, Command: t.Header.Command, Wave: t.Number,
		Stack: child.Stack.Name, Account: child.Stack.Account, Region: child.Stack.Region, LogicalID: op.LogicalID,
		ResourceType: "stack", Action: op.Action, ChildRun: child.RunID,
		Result: child.Result, Counts: &child.Counts, Failure: child.Failure,
		DurationMs: runstore.DurationMs(op.StartedAt, op.FinishedAt),
	}
	t.Events.Write(ctx, ev)
	return nil
}

// startGrace is how long Step Functions may take to report an execution that has started. DescribeExecution is eventually consistent
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_DescribeExecution.html).
const startGrace = time.Minute

func failureText(f *runlog.Failure) string {
	if f == nil {
		return ""
	}
	return f.Summary
}
