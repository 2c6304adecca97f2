// Package turn is what one decision of a run starts from and is made of: what deployments and stacks have in common. Which work is
// due package plan says, and the decision is stored by package run.
package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Turn is what a decision starts from: all that a run is and has done, as it stands.
type Turn struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	Runs    runstore.Runs
	Events  runstore.EventWriter
	Waves   runstore.WaveReader
	Sealing secrets.Vault

	Header   runlog.Header
	Number   int // the decision that is made
	Last     Decision
	Request  request.Request
	File     planner.File
	Ops      map[string]runlog.Op
	Decision Decision
	// Undo is the plan that undoes this run, once it is rolling back.
	Undo *plan.Plan
	// Stop says who cancelled the run. No new operation starts once it is set.
	Stop *Cancellation
	// Await tells the provisioners what may begin when operations of the wave have ended: groups of
	// which each is what one thing waits for. nil where they are not told. Those in other processes find it with their inputs, as Awaited.
	Await   func(groups [][]string)
	Awaited [][]string
	// Tokens: who waits for stacks does so under a task token.
	Tokens bool
	// Throttled are the operations of the last wave that the state machine has given up on because of throttling.
	Throttled map[string]bool

	// Memory, when set, is where the decision before may be remembered.
	Memory *Memory
	// Work is what the kind of run wants to have again at the next decision, nil where this process has not made the one before.
	Work any
	// Recent are the operations that may have changed since the decision before.
	Recent []runlog.Op
	// states is where they all stand, open are those that have not ended, and sealed is File as it is stored: without the secrets that a turn opens.
	states map[string]plan.OpState
	open   []string
	sealed planner.File
	// ended is when the latest of them has ended.
	ended time.Time
}

// Load reads what the run was asked for, has planned, decided and done.
func (t *Turn) Load(ctx context.Context) error {
	load := t.read
	if past := t.Memory.take(t.Header.RunID, t.Number-1); past != nil {
		load = func(ctx context.Context) error { return t.resume(ctx, past) }
	}
	err := load(ctx)
	if err != nil {
		return err
	}
	t.sealed, t.Events.Origins = t.File, t.File.Display.Origins
	if err := t.File.Facts.Open(ctx, t.Sealing.Vault, t.Header.Root); err != nil {
		return fmt.Errorf("reading the parameters of run %s: %w", t.Header.RunID, err)
	}
	if t.Stop, err = CancellationOf(ctx, t.Objects, t.Header); err != nil {
		return err
	}
	t.Decision = Decision{
		Decision: t.Number, Phase: t.Last.Phase, Waves: t.Last.Waves, History: t.Last.History,
		Folded: t.Last.Folded, Pending: t.Last.Pending, Strikes: map[string]int{}, Round: t.nextRound(),
	}
	return nil
}

// read reads all of it from the store.
func (t *Turn) read(ctx context.Context) error {
	if err := runstore.Get(ctx, t.Objects, runstore.RequestKey(t.Header.RunID), &t.Request); err != nil {
		return err
	}
	if err := runstore.Get(ctx, t.Objects, runstore.PlanKey(t.Header.RunID), &t.File); err != nil {
		return err
	}
	t.Last = Decision{Phase: plan.PhaseForward}
	if t.Number > 1 {
		if err := runstore.Get(ctx, t.Objects, runstore.DecisionKey(t.Header.RunID, t.Number-1), &t.Last); err != nil {
			return err
		}
	}
	var err error
	if t.Ops, err = t.Runs.Journal(ctx, t.Header.RunID); err != nil {
		return err
	}
	if err := t.File.AddUndone(t.Ops); err != nil {
		return err
	}
	t.Recent = make([]runlog.Op, 0, len(t.Ops))
	for _, op := range t.Ops {
		t.Recent = append(t.Recent, op)
		t.note(op)
	}
	if t.Last.Phase == plan.PhaseRollback {
		t.Undo = new(plan.Plan)
		return runstore.Get(ctx, t.Objects, runstore.RollbackKey(t.Header.RunID), t.Undo)
	}
	return nil
}

// Current is the plan that is being carried out: the run's own, or the one that undoes it.
func (t *Turn) Current() plan.Plan {
	if t.Undo != nil {
		return *t.Undo
	}
	return t.File.Plan
}

// OpStates tells the wave chooser where every operation stands.
func (t *Turn) OpStates() map[string]plan.OpState {
	if t.states == nil || t.Memory == nil {
		t.states = make(map[string]plan.OpState, len(t.Ops))
		for id, op := range t.Ops {
			t.states[id] = t.stateOf(op)
		}
		return t.states
	}
	for _, op := range t.Recent {
		t.states[op.OpID] = t.stateOf(t.Ops[op.OpID])
	}
	for _, id := range t.open { // what is tried again, and when, depends on others
		t.states[id] = t.stateOf(t.Ops[id])
	}
	return t.states
}

func (t *Turn) stateOf(op runlog.Op) plan.OpState {
	switch op.Status {
	case runlog.OpSucceeded:
		return plan.OpState{Status: plan.StatusSucceeded}
	case runlog.OpSkipped:
		return plan.OpState{Status: plan.StatusSkipped}
	case runlog.OpFailed:
		if !retry.Due(op) || t.Stop != nil {
			return plan.OpState{Status: plan.StatusFailed}
		}
		s := plan.OpState{Status: plan.StatusRunning, NotBefore: retry.At(op, clock.Wall(t.Clock))}
		if retry.Freed(op, t.Ops) {
			s.NotBefore = time.Time{}
		}
		return s
	}
	if stabilizing(op) && t.inRounds() {
		s := plan.OpState{Status: plan.StatusRunning, NotBefore: op.NotBefore}
		if t.Decision.Round.At.After(s.NotBefore) {
			s.NotBefore = t.Decision.Round.At
		}
		return s
	}
	patient := t.Await != nil && stabilizing(op) && op.Doubts == 0
	return plan.OpState{Status: plan.StatusRunning, NotBefore: op.NotBefore, Patient: patient}
}

// Attempt is the number of the attempt that an operation is at, or is due to begin.
func (t *Turn) Attempt(id string) int {
	op, ok := t.Ops[id]
	switch {
	case !ok:
		return 1
	case retry.Due(op):
		return op.Attempt + 1
	}
	return op.Attempt
}

// Put stores an operation record that the planner itself writes.
func (t *Turn) Put(ctx context.Context, op runlog.Op) error {
	op.Epoch, op.Wave = t.Header.Epoch, t.Number
	stored, err := t.Runs.PutOp(ctx, t.Header.RunID, runlog.StatusOpen, op)
	if err != nil {
		return fmt.Errorf("recording %s: %w", op.OpID, err)
	}
	t.Take(stored)
	return nil
}

// Take takes over an operation that was written for this turn.
func (t *Turn) Take(op runlog.Op) {
	t.Ops[op.OpID] = op
	t.Recent = append(t.Recent, op)
	t.note(op)
}

// Again has the next decision look at an operation, also if it has ended: this one has folded what it will.
func (t *Turn) Again(id string) { t.open = append(t.open, id) }

// Ended builds the record of an operation that the planner ends itself, without a call.
func (t *Turn) Ended(planned plan.Operation, status runlog.OpStatus, reason string) runlog.Op {
	now, attempt := t.Clock.Now(), t.Attempt(planned.ID)
	return runlog.Op{
		OpID: planned.ID, Kind: string(planned.Kind), Action: string(planned.Action),
		LogicalID: planned.LogicalID, Type: planned.Type, Attempt: attempt,
		Token:  runstore.IdempotencyToken(t.Header.RunID, planned.ID, string(planned.Action), attempt),
		Status: status, Reason: reason, StartedAt: now, FinishedAt: now,
		Version: t.Ops[planned.ID].Version,
	}
}

// About is the part of an operation's input that events need.
func (t *Turn) About() runstore.OperationInput {
	in := runstore.OperationInput{
		Stack: t.Header.Stack.Name, Region: t.Header.Stack.Region, Account: t.Header.Stack.Account, AccountPrefix: t.Header.AccountPrefix,
		Root: t.Header.Root, Command: t.Header.Command, Mask: t.File.Facts.NoEcho.Handle, Salt: t.Request.Salt,
	}
	if t.Header.Kind == runlog.KindStack && len(t.Request.Stacks) == 1 {
		in.Role = t.Request.Stacks[0].Role
	}
	return in
}

// Skip records operations that will not run, and says so.
func (t *Turn) Skip(ctx context.Context, next plan.Wave, byID map[string]plan.Operation) error {
	for _, id := range next.Skip {
		planned, reason := byID[id], "something it depends on was not done"
		switch failed, known := byID[next.Because[id]]; {
		case known && next.Stopped[id]:
			reason = "the run had stopped: " + failed.LogicalID + " failed"
		case known:
			reason = "it depends on " + failed.LogicalID + ", which failed"
		case t.Stop != nil:
			reason = reasonCancelled
		}
		op := t.Ended(planned, runlog.OpSkipped, reason)
		if err := t.Put(ctx, op); err != nil {
			return err
		}
		t.Events.Operation(ctx, t.Header.RunID, t.About(), t.Ops[id], runlog.OpSkip)
	}
	return nil
}

// Held tells, once a run has nothing more to do, whether its cancellation has kept something back: an operation that
// was not begun, one that was to be tried again, or the rollback of a failure. Where it has not, it came too late, and
// the run ends as if nobody had cancelled it. It only looks at what is recorded, so a repeated decision finds the same.
func (t *Turn) Held(mayRollBack bool) bool {
	if t.Stop == nil {
		return false
	}
	for _, planned := range t.Current().Operations {
		op, known := t.Ops[planned.ID]
		if !known || op.Status == runlog.OpSkipped && op.Reason == reasonCancelled || retry.Due(op) {
			return true
		}
	}
	return mayRollBack
}

// ByID are the operations of a plan by their ids.
func ByID(p plan.Plan) map[string]plan.Operation {
	byID := make(map[string]plan.Operation, len(p.Operations))
	for _, op := range p.Operations {
		byID[op.ID] = op
	}
	return byID
}

// ItemOf shows an operation to the state machine.
func ItemOf(op plan.Operation) step.Item {
	return step.Item{Kind: string(op.Kind), Op: op.ID, LogicalID: op.LogicalID, Type: op.Type, Action: string(op.Action)}
}

// WriteWave stores the inputs of a wave and returns the items that have one. Where a twin was faster its inputs
// stand, and what is not among them has to wait for the next wave.
func (t *Turn) WriteWave(ctx context.Context, inputs map[string]runstore.OperationInput, items []step.Item) ([]step.Item, error) {
	if len(inputs) == 0 {
		return items, nil // stacks, whose runs have requests of their own
	}
	w := runstore.Wave{Wave: t.Number, Awaited: t.Awaited, Operations: make(map[string]json.RawMessage, len(inputs))}
	for id, in := range inputs {
		in, err := t.Sealing.Seal(ctx, t.Header.Root, in)
		if err != nil {
			return nil, err
		}
		raw, err := format.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("encoding the input of %s: %w", id, err)
		}
		w.Operations[id] = raw
	}
	if err := t.Waves.Store(ctx, t.Header.RunID, t.Number, &w); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(items, func(it step.Item) bool {
		_, ok := w.Operations[it.Op]
		return !ok && it.Kind != string(plan.KindStack)
	}), nil
}
