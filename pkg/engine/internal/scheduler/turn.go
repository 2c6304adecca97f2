package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Turn computes one decision of a run. It has the parts that StackTurn and DeploymentTurn share. The caller sets the stores, Header and
// Number, calls Load and then Decide on one of those types, and stores Decision.
//
// A turn may be repeated after a crash, or run twice at once after a duplicate invocation. Its writes make that safe: an operation is
// written on condition of its version and the run's epoch, and the inputs of a wave are written only once.
//
// Load reads the request, the plan, the previous decision, any cancellation and all operations of the run. With Memory, it rereads only the
// cancellation and the operations that may have changed. A Turn is not safe for concurrent use.
type Turn struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	Runs    runstore.Runs
	Events  runstore.EventWriter
	Waves   runstore.WaveReader
	Sealing secrets.Vault

	Header   runlog.Header
	Number   int // the number of this decision, starting at 1
	Last     Decision
	Request  request.Request
	File     planner.File
	Ops      map[string]runlog.Op
	Decision Decision
	// Undo is the plan of the rollback. It is nil until the run rolls back.
	Undo *plan.Plan
	// Stop says who cancelled the run. No new operation starts once it is set.
	Stop *Cancellation
	// stopping is true if the operations in flight have to end their waits.
	stopping bool
	// Await lets the provisioners end a wave early. Each group has the operations that one waiting operation depends on. Await is nil if
	// waves don't end early. Awaited has the groups to store with the wave's inputs, for provisioners in other processes.
	Await   func(groups [][]string)
	Awaited [][]string
	// chains has the operations with which the provisioners of this turn's wave continue, and scope has the values that they refer to.
	chains map[string][]runstore.Link
	scope  runstore.LinkScope
	// siblings has the operations of this turn's wave that share a provisioner.
	siblings map[string]runstore.Siblings
	// Mode is where the engine runs.
	Mode Mode
	// Throttled has the operations of the last wave that the state machine gave up on because of throttling.
	// Load adds those of Unavailable, which have met server errors, for as long as the run waits for their end.
	Throttled   map[string]bool
	Unavailable []string
	// Polled says how far the polls of the last wait have got. It is nil after any other step.
	Polled *step.Polling

	// Memory is the cache that may have the previous turn. It may be nil.
	Memory *Memory
	// Documents is set only for a deployment, whose request is as large as its app.
	Documents *runstore.DocumentCache
	// Work is data that a StackTurn or a DeploymentTurn caches for the next turn. It is nil unless this process ran the previous turn.
	Work any
	// Recent has the operations that may have changed since the previous decision.
	Recent []runlog.Op
	// states caches the result of OpStates. open has the IDs of the operations that may still change. sealed is File as it is stored,
	// without the secrets that Load reads.
	states map[string]plan.OpState
	open   []string
	sealed planner.File
	// ended is when an operation last ended, or began to stop.
	ended time.Time
	// postponed is the save that follows the decision, or nil.
	postponed func(runlog.Header) error
}

// Load reads the run's request, plan, previous decision, operations and cancellation, and initializes Decision.
func (t *Turn) Load(ctx context.Context) error {
	load := t.read
	if past := t.Memory.take(t.Header.RunID, t.Number-1); past != nil {
		load = func(ctx context.Context) error { return t.resume(ctx, past) }
	}
	err := load(ctx)
	if err != nil {
		return err
	}
	t.Last = t.Last.withBackgroundSave(t.Header)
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
	t.outwaitServerErrors()
	return nil
}

// read loads the turn from the stores, without the previous turn.
func (t *Turn) read(ctx context.Context) (err error) {
	if t.Request, err = t.Documents.Request(ctx, t.Objects, t.Header.RunID); err != nil {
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
	if t.Ops, err = t.Runs.Operations(ctx, t.Header.RunID); err != nil {
		return err
	}
	if err := t.File.AddUndone(t.Ops); err != nil {
		return err
	}
	t.Recent = make([]runlog.Op, 0, len(t.Ops))
	for _, op := range t.Ops {
		t.Recent = append(t.Recent, op)
		t.track(op)
	}
	if t.Last.Phase == plan.PhaseRollback {
		t.Undo = new(plan.Plan)
		return runstore.Get(ctx, t.Objects, runstore.RollbackKey(t.Header.RunID), t.Undo)
	}
	return nil
}

// Current returns the plan that is being executed: the run's own, or that of its rollback.
func (t *Turn) Current() plan.Plan {
	if t.Undo != nil {
		return *t.Undo
	}
	return t.File.Plan
}

// OpStates returns the status of every operation that has begun, in the form that plan.Order.Next needs.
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
	for _, id := range t.open { // the time of a retry depends on other operations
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
	if t.stopping && Stabilizing(op) && op.ChildRun == "" && op.StoppingSince.IsZero() {
		return plan.OpState{Status: plan.StatusRunning} // It has to learn of that now.
	}
	if Stabilizing(op) && t.inRounds() {
		s := plan.OpState{Status: plan.StatusRunning, NotBefore: op.NotBefore}
		if t.Decision.Round.At.After(s.NotBefore) {
			s.NotBefore = t.Decision.Round.At
		}
		return s
	}
	patient := t.Await != nil && Stabilizing(op) && op.Doubts == 0
	return plan.OpState{Status: plan.StatusRunning, NotBefore: op.NotBefore, Patient: patient}
}

// Attempt returns the number of an operation's current attempt, or of its next one if a retry is due.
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

// Put writes an operation to the run log and adds it to the turn.
func (t *Turn) Put(ctx context.Context, op runlog.Op) error { return t.putAll(ctx, []runlog.Op{op}) }

// putAll is like Put, for operations that don't depend on each other. If it fails, any of them may have been written.
func (t *Turn) putAll(ctx context.Context, ops []runlog.Op) error {
	for i := range ops {
		ops[i].Epoch = t.Header.Epoch
		ops[i].Wave = t.Number
	}
	stored, err := t.Runs.PutOps(ctx, t.Header.RunID, runlog.StatusOpen, ops)
	if err != nil {
		return err
	}
	for _, op := range stored {
		t.Take(op)
	}
	return nil
}

// Take adds to the turn an operation that is already in the run log.
func (t *Turn) Take(op runlog.Op) {
	t.Ops[op.OpID] = op
	t.Recent = append(t.Recent, op)
	t.track(op)
}

// Again makes the next turn reread an operation even if it has ended. It is for an operation that ends after this turn has applied its
// results.
func (t *Turn) Again(id string) { t.open = append(t.open, id) }

// Ended builds the run log entry of an operation that the scheduler ends itself, without a provider.
func (t *Turn) Ended(planned plan.Operation, status runlog.OpStatus, reason string) runlog.Op {
	now := t.Clock.Now()
	attempt := t.Attempt(planned.ID)
	return runlog.Op{
		OpID: planned.ID, Kind: planned.Kind, Action: planned.Action,
		LogicalID: planned.LogicalID, Type: planned.Type, Attempt: attempt,
		Token:  runstore.IdempotencyToken(t.Header.RunID, planned.ID, planned.Action, attempt),
		Status: status, Reason: reason, StartedAt: now, FinishedAt: now,
		Version: t.Ops[planned.ID].Version,
	}
}

// About returns an operation input with only the fields that describe the run, which are those that events need.
func (t *Turn) About() runstore.OperationInput {
	in := runstore.OperationInput{
		Stack: t.Header.Stack.Name, Region: t.Header.Stack.Region, Account: t.Header.Stack.Account, AccountPrefix: t.Header.AccountPrefix,
		Root: t.Header.Root, Command: t.Header.Command, Mask: t.File.Facts.NoEcho.EntryID, Salt: t.Request.Salt,
		NoRollback: t.Request.Options.NoRollback || t.File.NoRollback,
	}
	if t.Header.Kind == runlog.KindStack && len(t.Request.Stacks) == 1 {
		in.Role = t.Request.Stacks[0].Role
	}
	return in
}

// Skip records the operations in next.Skip as skipped, and emits an event for each.
func (t *Turn) Skip(ctx context.Context, next plan.Wave, byID map[string]plan.Operation) error {
	for _, id := range next.Skip {
		planned := byID[id]
		code := ""
		reason := "something it depends on was not done"
		failed, known := byID[next.Because[id]]
		name := t.File.Display.Label(failed.LogicalID)
		switch {
		case known && t.Stop == nil && runstore.Stopped(t.Ops[failed.ID]):
			reason = "the run had stopped after a failure"
		case known && next.Stopped[id]:
			reason = "the run had stopped: " + name + " failed"
		case known && t.Stop != nil:
			reason = "it depends on " + name + ", which did not finish before the run was cancelled"
		case known:
			reason = "it depends on " + name + ", which failed"
		case t.Stop != nil:
			code = codes.Cancelled
			reason = reasonCancelled
		}
		op := t.Ended(planned, runlog.OpSkipped, reason)
		op.Code = code
		if err := t.Put(ctx, op); err != nil {
			return err
		}
		t.Events.Operation(ctx, t.Header.RunID, t.About(), t.Ops[id], runlog.OpSkip)
	}
	return nil
}

// Held reports whether the cancellation of a finished run prevented any work: an operation, a wait, a retry, or the rollback of a failure. If it
// did not, it came too late, and the run ends as if it had not been cancelled. Held uses only stored data, so a repeated turn gets the same
// result.
func (t *Turn) Held(mayRollBack bool) bool {
	if t.Stop == nil {
		return false
	}
	for _, planned := range t.Current().Operations {
		op, known := t.Ops[planned.ID]
		// A cancellation also stops the publishing of an asset, which then counts as skipped.
		cancelled := op.Status == runlog.OpSkipped && (runstore.Cancelled(op) || planned.Kind == plan.KindAsset)
		if !known || cancelled || retry.Due(op) || runstore.Stopped(op) || runstore.SpreadDespiteStop(op) {
			return true
		}
	}
	return mayRollBack
}

// waveItem returns the item that represents an operation in the state machine.
func waveItem(op plan.Operation) step.Item {
	return step.Item{Kind: op.Kind, Op: op.ID, LogicalID: op.LogicalID, Type: op.Type, Action: op.Action}
}

// WriteWave stores the inputs of a wave, and returns the items that can run. If a duplicate invocation has stored the wave first, its
// inputs are kept, and an item that has no input among them waits for the next wave. Of each group of siblings, only the first
// keeps its item.
func (t *Turn) WriteWave(ctx context.Context, inputs map[string]runstore.OperationInput, items []step.Item) ([]step.Item, error) {
	if len(inputs) == 0 {
		return items, nil // the items are stacks, whose runs have their own requests
	}
	w := runstore.Wave{Wave: t.Number, Awaited: t.Awaited, Siblings: t.siblings, Operations: make(map[string]json.RawMessage, len(inputs))}
	if len(t.chains) > 0 {
		w.Chains = t.chains
		w.Scope = t.scope
	}
	for _, id := range slices.Sorted(maps.Keys(inputs)) {
		in, err := t.Sealing.Seal(ctx, t.Header.Root, inputs[id])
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
	itemless := w.Itemless()
	t.Decision.Links = slices.Clone(itemless)
	for _, head := range slices.Sorted(maps.Keys(w.Chains)) {
		for _, link := range w.Chains[head] {
			t.Decision.Links = append(t.Decision.Links, link.Op)
		}
	}
	return slices.DeleteFunc(items, func(it step.Item) bool {
		_, ok := w.Operations[it.Op]
		_, sibling := slices.BinarySearch(itemless, it.Op)
		return sibling || (!ok && it.Kind != plan.KindStack)
	}), nil
}
