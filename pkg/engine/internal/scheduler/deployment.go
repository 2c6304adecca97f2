package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/asset/assetname"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stacklimit"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// DeploymentTurn is a turn of a deployment. Its operations publish assets and start the runs of stacks. It takes no lock and writes no
// state, because each stack's run does that. Every turn reads the header of each stack run in flight and checks its execution.
//
// A turn makes the requests for all of its stacks concurrently, and then applies their results in the order of the plan.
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
	// recovering is true if one of those runs is being recovered.
	recovering bool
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
		cached = &deploymentCache{byID: t.Current().ByID(), order: plan.NewOrder(t.Current()), users: runstore.FirstUsers(t.Request.Stacks)}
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
		next = cached.order.Next(t.OpStates(), plan.Options{Concurrency: stacklimit.Concurrency(t.Request.Options), Now: t.Now(), Stop: t.Stop != nil})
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
		}
		items = append(items, waveItem(planned))
	}
	if items, err = t.startStacks(ctx, items); err != nil {
		return step.Step{}, err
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
		if t.recovering {
			wait.Seconds = min(wait.Seconds, recoveryCheckSeconds)
		}
		if t.Last.Idle > 40 && clock.Wall(t.Clock)(time.Second) < 100*time.Millisecond {
			// The stack's run may be waiting for another process in real time, while this clock's waits take almost no time.
			return wait, t.Linger(ctx, 250*time.Millisecond)
		}
		return wait, nil
	}
	return t.WaitFor(next.Wait), nil
}

// limitStacks removes from start the stacks that may not run beside those in flight. They start when others have ended. No stack overtakes
// one that has to wait, because small stacks could otherwise hold a large one back until the end.
func (t *DeploymentTurn) limitStacks(start []string, byID map[string]plan.Operation) []string {
	var sizes []int
	for _, id := range t.Unended() {
		if byID[id].Kind == plan.KindStack {
			sizes = append(sizes, t.File.Sizes[id])
		}
	}
	return slices.DeleteFunc(slices.Clone(start), func(id string) bool {
		if byID[id].Kind != plan.KindStack {
			return false
		}
		sizes = append(sizes, t.File.Sizes[id]) // A stack that has to wait stays in the list, and so keeps the later ones out.
		return !stacklimit.Allows(t.Request.Options, t.File.Limit, sizes)
	})
}

// stackStart is an item of a deployment's wave. child is the header of the stack's run if the item starts that for the first time.
type stackStart struct {
	item  step.Item
	child *runlog.Header
}

// startStacks records that the runs of a wave's stacks are starting, and puts the names of their executions into the items. The state
// machine starts each execution by that name, which makes the start idempotent.
func (t *DeploymentTurn) startStacks(ctx context.Context, items []step.Item) ([]step.Item, error) {
	byID := t.cache().byID
	starts, err := parallel.Map(items, func(it step.Item) (stackStart, error) { return t.prepareStart(ctx, byID[it.Op], it) })
	if err != nil {
		return nil, err
	}
	var ops []runlog.Op
	var events []runlog.Event
	for i, start := range starts {
		items[i] = start.item
		if start.child != nil {
			op := t.running(byID[start.item.Op], *start.child)
			ops = append(ops, op)
			events = append(events, t.startEvent(op, *start.child))
		}
	}
	return items, t.record(ctx, ops, events)
}

// prepareStart makes the run of an item's stack ready to start. It does not change the turn, so it may be called concurrently.
func (t *DeploymentTurn) prepareStart(ctx context.Context, planned plan.Operation, it step.Item) (stackStart, error) {
	if planned.Kind != plan.KindStack {
		return stackStart{item: it}, nil
	}
	child, err := t.Runs.Header(ctx, planned.ChildRun)
	if errors.Is(err, runlog.ErrNotFound) {
		child, err = t.createCleanup(ctx, planned.ChildRun)
	}
	if err != nil {
		return stackStart{}, err
	}
	it.ChildRun = child.RunID
	it.Inline = child.Inline
	if it.Execution, err = t.Runs.Execution(ctx, child); err != nil {
		return stackStart{}, err
	}
	if _, known := t.Ops[planned.ID]; known {
		return stackStart{item: it}, nil
	}
	return stackStart{it, &child}, t.passWrites(ctx, planned, child)
}

// record writes the operations of several stacks, and then their events.
func (t *DeploymentTurn) record(ctx context.Context, ops []runlog.Op, events []runlog.Event) error {
	if err := t.putAll(ctx, ops); err != nil {
		return err
	}
	t.Events.Write(ctx, events...)
	return nil
}

// running builds the run log entry of a stack whose run has begun.
func (t *DeploymentTurn) running(planned plan.Operation, child runlog.Header) runlog.Op {
	op := t.Ended(planned, runlog.OpRunning, "")
	op.FinishedAt = time.Time{}
	op.ChildRun = child.RunID
	op.Wave = t.Number
	return op
}

func (t *DeploymentTurn) startEvent(op runlog.Op, child runlog.Header) runlog.Event {
	about := t.About()
	about.Stack, about.Account, about.Region = child.Stack.Name, child.Stack.Account, child.Stack.Region
	return runstore.OperationEvent(t.Header.RunID, about, op, runlog.StackStarted)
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
		Provenance: req.Provenance,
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

// stackStatus is what a turn has found out about the run of a stack in flight.
type stackStatus struct {
	child runlog.Header
	// running is true if the run's own execution is running. A run closes its header before it releases its lock, and a deployment must not
	// end while one of its stacks is locked. The deployment of an inline run continues only after that.
	running bool
}

func (t *DeploymentTurn) readStatus(ctx context.Context, planned plan.Operation) (s stackStatus, err error) {
	if s.child, err = t.Runs.Header(ctx, planned.ChildRun); err == nil && !s.child.Inline {
		s.running, err = t.Runs.Running(ctx, s.child)
	}
	return s, err
}

// followStacks reads the headers of the stack runs in flight and records the ones that have ended. It returns the operations whose
// execution has not started and must be started again.
func (t *DeploymentTurn) followStacks(ctx context.Context) (again map[string]bool, err error) {
	open := collections.Set(t.Unended())
	var inFlight []plan.Operation
	for _, planned := range t.Current().Operations {
		if planned.Kind == plan.KindStack && open[planned.ID] && !t.Ops[planned.ID].Status.Ended() {
			inFlight = append(inFlight, planned)
		}
	}
	found, err := parallel.Map(inFlight, func(planned plan.Operation) (stackStatus, error) { return t.readStatus(ctx, planned) })
	if err != nil {
		return nil, err
	}
	again = map[string]bool{}
	var ended []runlog.Op
	var events []runlog.Event
	for i, planned := range inFlight {
		s := found[i]
		if !s.running && s.child.Status != runlog.StatusClosed {
			lost := s.child.Inline // a turn has recorded the start, and has then failed or continued in a successor
			if !lost {
				if lost, err = t.checkStopped(ctx, planned.ID, s.child); err != nil {
					return nil, err
				}
			}
			if lost {
				again[planned.ID] = true
				continue
			}
			if s, err = t.readStatus(ctx, planned); err != nil {
				return nil, err
			}
		}
		op := t.Ops[planned.ID]
		if !s.running && s.child.Status == runlog.StatusClosed {
			op, event := t.endOf(op, s.child)
			ended = append(ended, op)
			events = append(events, event)
			continue
		}
		t.followed++
		t.recovering = t.recovering || s.child.Status == runlog.StatusSettling
		op.NotBefore = t.Now().Add(time.Hour) // this function polls it, so it needs no item in a wave
		t.Ops[planned.ID] = op
	}
	return again, t.record(ctx, ended, events)
}

// CheckChild checks the execution of a stack's run that has not closed, and reports whether it must be started again. It recovers a run
// whose execution has died, and fails one whose execution can't be started.
func (t *DeploymentTurn) CheckChild(ctx context.Context, opID string, child runlog.Header) (lost bool, err error) {
	if running, err := t.Runs.Running(ctx, child); err != nil || running {
		return false, err
	}
	return t.checkStopped(ctx, opID, child)
}

// checkStopped is CheckChild for a run whose execution is not running.
func (t *DeploymentTurn) checkStopped(ctx context.Context, opID string, child runlog.Header) (lost bool, err error) {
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

// endOf returns the operation and the event for the end of a stack's run.
func (t *DeploymentTurn) endOf(op runlog.Op, child runlog.Header) (runlog.Op, runlog.Event) {
	op.FinishedAt = t.Clock.Now()
	op.PolicyWritten = child.PolicyWritten
	op.Writes = child.Writes
	// clear the error of an earlier attempt to start it
	op.Status = runlog.OpSucceeded
	op.Error = nil
	switch child.Result {
	case runlog.ResultFailed:
		op.Status = runlog.OpFailed
		why := failureText(child.Failure)
		op.Error = &runlog.OpError{Kind: provider.KindFailed, Code: "StackFailed", Message: why.Plain, Advised: why.Advised}
	case runlog.ResultPartial:
		op.SetReason(failureText(child.Failure))
	}
	return op, runlog.Event{
		ID:   runlog.EventID(t.Number, op.OpID, runlog.StackFinished, 0),
		Type: runlog.StackFinished, RunID: t.Header.RunID, Root: t.Header.Root, Command: t.Header.Command, Wave: t.Number,
		Stack: child.Stack.Name, Account: child.Stack.Account, Region: child.Stack.Region, LogicalID: op.LogicalID,
		ResourceType: "stack", Action: string(op.Action), ChildRun: child.RunID,
		Result: child.Result, Counts: &child.Counts, Failure: child.Failure,
		DurationMs: runstore.DurationMs(op.StartedAt, op.FinishedAt),
	}
}

// startGrace is how long Step Functions may take to report an execution that has started. DescribeExecution is eventually consistent
// (https://docs.aws.amazon.com/step-functions/latest/apireference/API_DescribeExecution.html).
const startGrace = time.Minute

func failureText(f *runlog.Failure) diag.Text {
	if f == nil {
		return diag.Text{}
	}
	return f.Advised.Of(f.Summary)
}
