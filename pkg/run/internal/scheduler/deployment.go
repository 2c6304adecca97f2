// Package deployment decides what a deployment does next: it has assets published and the runs of its stacks started, and follows those.
package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// DeploymentTurn is a turn of a deployment.
type DeploymentTurn struct {
	*Turn
	// settle ends the run of a stack whose execution has died, and neverStarted one that could not be started.
	Settle       func(ctx context.Context, runID string) error
	NeverStarted func(ctx context.Context, h runlog.Header, why *runlog.OpError) error
	// linger waits in real time where the clock is scaled.
	Linger func(ctx context.Context, d time.Duration) error
	// followed counts the stack runs in flight.
	followed int
}

// Decide chooses the next wave of a deployment's assets and stacks. A stack's run is followed by
// reading its header, like any slow operation.
func (t *DeploymentTurn) Decide(ctx context.Context) (step.Step, error) {
	byID := ByID(t.Current())
	if err := t.Strike(ctx, byID); err != nil {
		return step.Step{}, err
	}
	again, err := t.followStacks(ctx)
	if err != nil {
		return step.Step{}, err
	}
	var next plan.Wave
	for {
		next = plan.Next(t.Current(), t.OpStates(), plan.Options{Concurrency: t.Request.Options.Concurrency, Now: t.Now(), Stop: t.Stop != nil})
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
	for _, id := range slices.Concat(t.begun(next.Start, byID), next.Poll) {
		planned := byID[id]
		it := ItemOf(planned)
		switch {
		case planned.Kind != plan.KindStack && t.File.Limit > 0 && len(inputs) >= max(t.File.Limit-t.followed, 1):
			continue // a later wave publishes it
		case planned.Kind != plan.KindStack:
			env, in := t.environmentOf(planned), t.About()
			in.Role = env.Role
			in.Operation, in.Attempt = planned, t.Attempt(id)
			in.Account, in.Region, in.Stack = env.Account, env.Region, env.Name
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
		return step.Step{Kind: step.Wave, Wave: t.Number, Slice: int(LongSlice.Seconds()), Items: items}, nil
	case t.followed > 0:
		answer := t.WaitForStacks()
		if t.Last.Idle > 40 && clock.Wall(t.Clock)(time.Second) < 100*time.Millisecond {
			// A stack's run waits for another process, and an instant clock does not.
			return answer, t.Linger(ctx, 250*time.Millisecond)
		}
		return answer, nil
	}
	return t.WaitFor(next.Wait), nil
}

// begun leaves out the stacks that are one too many at once. They are begun when others have ended.
func (t *DeploymentTurn) begun(start []string, byID map[string]plan.Operation) []string {
	most, now := cmp.Or(t.Request.Options.Stacks, request.StacksAtOnce), t.followed
	if t.File.Limit > 0 {
		most = min(most, t.File.Limit)
	}
	return slices.DeleteFunc(slices.Clone(start), func(id string) bool {
		if byID[id].Kind == plan.KindStack {
			now++
		}
		return byID[id].Kind == plan.KindStack && now > most
	})
}

// startStack records that a stack's run is being started, and names its execution. The start itself is the
// state machine's, by name: a repeat is the same execution.
func (t *DeploymentTurn) startStack(ctx context.Context, planned plan.Operation, it *step.Item) error {
	child, err := t.Runs.Header(ctx, planned.ChildRun)
	if errors.Is(err, runlog.ErrNotFound) {
		child, err = t.createCleanup(ctx, planned.ChildRun)
	}
	if err != nil {
		return err
	}
	it.ChildRun = child.RunID
	if it.Execution, err = t.Runs.Execution(ctx, child); err != nil {
		return err
	}
	if _, known := t.Ops[planned.ID]; known {
		return nil
	}
	op := t.Ended(planned, runlog.OpRunning, "")
	op.FinishedAt, op.ChildRun = time.Time{}, child.RunID
	if err := t.Put(ctx, op); err != nil {
		return err
	}
	about := t.About()
	about.Stack, about.Account, about.Region = child.Stack.Name, child.Stack.Account, child.Stack.Region
	t.Events.Operation(ctx, t.Header.RunID, about, t.Ops[planned.ID], runlog.StackStarted)
	return nil
}

// createCleanup creates the run of a deferred cleanup. It does not exist before its turn, so that a deployment which fails earlier does
// not list the stack a second time.
func (t *DeploymentTurn) createCleanup(ctx context.Context, runID string) (runlog.Header, error) {
	var req request.Request
	if err := runstore.Get(ctx, t.Objects, runstore.RequestKey(runID), &req); err != nil {
		return runlog.Header{}, err
	}
	return CreateRun(ctx, t.Runs, req, t.Clock.Now())
}

// CreateRun creates the header of a stack's run from its stored request, unless it exists.
func CreateRun(ctx context.Context, log runstore.Runs, req request.Request, now time.Time) (runlog.Header, error) {
	s := req.Stacks[0]
	h := runlog.Header{
		RunID: req.RunID, Kind: runlog.KindStack, Command: req.Command, Stack: s.StackRef, AccountPrefix: s.AccountPrefix,
		Root: req.Root, Parent: req.Root, Owner: state.Owner(req.Caller, req.RunID), Status: runlog.StatusNew, CreatedAt: now.UTC(),
	}
	h = log.Named(h)
	if _, err := log.CreateRun(ctx, h); err != nil && !errors.Is(err, runlog.ErrExists) {
		return h, fmt.Errorf("creating the run of stack %s: %w", s.Name, err)
	}
	return h, nil
}

// followStacks reads the headers of the stack runs in flight and records the ones that have ended. It returns
// the operations whose execution has to be started again: the start was lost.
func (t *DeploymentTurn) followStacks(ctx context.Context) (again map[string]bool, err error) {
	again = map[string]bool{}
	for _, planned := range t.Current().Operations {
		op, ok := t.Ops[planned.ID]
		if !ok || planned.Kind != plan.KindStack || op.Status.Ended() {
			continue
		}
		child, err := t.Runs.Header(ctx, planned.ChildRun)
		if err != nil {
			return nil, err
		}
		if child.Status != runlog.StatusClosed {
			lost, err := t.Nurse(ctx, planned.ID, child)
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
			// It closes its header before it frees its lock: a deployment is not over while a lock of it stands.
			running, err := t.Runs.Running(ctx, child)
			if err != nil {
				return nil, err
			}
			if !running {
				if err := t.endStack(ctx, op, child); err != nil {
					return nil, err
				}
				continue
			}
		}
		t.followed++
		op.NotBefore = t.Now().Add(time.Hour) // it is polled here, not by an item
		t.Ops[planned.ID] = op
	}
	return again, nil
}

// Nurse looks after a stack's run that has not closed. It reports whether its execution must be started
// again; a run whose execution has died, or cannot be started, is settled.
func (t *DeploymentTurn) Nurse(ctx context.Context, opID string, child runlog.Header) (lost bool, err error) {
	running, err := t.Runs.Running(ctx, child)
	if err != nil {
		return false, err
	}
	if running {
		return false, nil
	}
	// The execution may have closed the run between the two looks.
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
	return false, t.Settle(ctx, child.RunID)
}

// endStack records the end of a stack's run.
func (t *DeploymentTurn) endStack(ctx context.Context, op runlog.Op, child runlog.Header) error {
	op.FinishedAt = t.Clock.Now()
	op.Status, op.Error = runlog.OpSucceeded, nil // a start that was refused at first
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
		DurationMs: op.FinishedAt.Sub(op.StartedAt).Milliseconds(),
	}
	t.Events.Write(ctx, ev)
	return nil
}

// environmentOf is the stack that an asset is published for, the first of several: where it goes, and under which role.
func (t *DeploymentTurn) environmentOf(planned plan.Operation) request.Stack {
	for _, s := range t.Request.Stacks {
		for _, id := range s.Assets {
			if "asset."+id == planned.ID {
				return s
			}
		}
	}
	return request.Stack{}
}

// startGrace is how long a started execution may be unknown: what Step Functions says of executions is eventually
// consistent (https://docs.aws.amazon.com/step-functions/latest/apireference/API_DescribeExecution.html).
const startGrace = time.Minute

func failureText(f *runlog.Failure) string {
	if f == nil {
		return ""
	}
	return f.Summary
}
