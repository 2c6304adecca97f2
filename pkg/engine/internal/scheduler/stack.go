package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// StackTurn is a turn of a stack's run. It applies finished operations to the state, starts a rollback after a failure, completes the
// operations that need no provider, and resolves the inputs of the others.
//
// The run holds the stack's lock from its start, and every turn confirms the lock before it writes anything. In addition to what Turn reads,
// a StackTurn reads the state and the template. If Memory has them, it only checks the ETag of the state.
type StackTurn struct {
	*Turn
	Journal workingstate.Journal
	Writer  workingstate.Writer
	Nested  Nested
	// Queue is nil if the run needs no capacity.
	Queue Queue
	// Finishing is called before the last turn saves the state, unless the run was rolled back or cancelled. It may be nil.
	Finishing func()

	// width is how many provisioners the wave may have. 0 is no limit.
	width int
	// failedAt is the time in the Failed document of the outermost stack. It is zero if the turn knows of none.
	failedAt time.Time
	// followed counts the runs of nested stacks in flight.
	followed int
	*stackCache
	// reused is true if stackCache is that of the previous turn.
	reused bool
	// foreign is true if another process has written the state since this run last saved it.
	foreign bool
	// resolves is the resolver for the current state. It is created on first use, and reset when the state changes.
	resolves *intrinsic.Resolver
	// rollbackWaits has the operations of a rollback that need a full wait. It is computed on first use.
	rollbackWaits map[stability.Node]bool
	// unfinished has the result of unreverted during a rollback. It is computed on first use, in each round of advance.
	unfinished []string
	// related has the result of relatedStates. It is computed on first use. relatedUnknown is true if a state may be missing from it.
	related        []*state.Record
	relatedUnknown bool
	// owners has the result of searchOwners. It is nil until a rollback needs it.
	owners []request.SlotHolder
	// unrestored has the results of unrestoredIn for other runs, by run ID. unrestoredAbove has those for the stack's ancestors.
	unrestored      map[string][]leftValue
	unrestoredAbove []leftValue
	// undos has the results of rollbackOf. It is computed on first use.
	undos map[string][]string
	// access has the result of accessWrites. It is computed on first use.
	access *accessWrites
	// places handles the values that the resolver marks as secret.
	places *secrets.Places
	inputs map[string]runstore.OperationInput
	// writers maps each parent that the wave changes to the operation whose provisioner does so.
	writers map[string]string
	// atCloudControl has the keys of sequenceOf for the operations that count towards maxCloudControl.
	atCloudControl map[string]bool
}

// Decide confirms the lock, folds results, saves the state, and chooses the next wave.
func (s *StackTurn) Decide(ctx context.Context) (step.Step, error) {
	if err := s.Writer.Attach(ctx, s.Header); err != nil {
		return step.Step{}, err
	}
	s.inputs = map[string]runstore.OperationInput{}
	if err := s.begin(ctx); err != nil {
		return step.Step{}, err
	}
	if err := s.Writer.ConfirmLock(ctx, s.working, s.Header); err != nil {
		return step.Step{}, err
	}
	if s.Number == 1 {
		planner.ApplyRepairs(s.working, s.File.Repairs)
		s.File.Concealment.Apply(s.working)
		s.File.Recovered.Apply(s.working)
		planner.ApplySlotEdits(s.working, s.File.Slots)
		workingstate.ApplyOrphanDecisions(s.working, s.File.Orphans)
		s.working.RememberUnstable(s.File.Journaled)
		s.working.RecordReuses(s.Header.RunID, s.File.Orphans)
		s.working.InheritStale(s.Request.Stacks[0].RecreatedByParent())
		s.File.RecordCrossStack(s.working, s.Request)
		if len(s.File.Plan.Operations) > 0 {
			planner.Hold(s.working, s.Request)
		}
		if err := s.File.RecordGroup(s.working, s.Request); err != nil {
			return step.Step{}, err
		}
	}
	s.foreign = s.working.StateETag != s.Header.StateETag
	if err := s.Strike(ctx, s.byID); err != nil {
		return step.Step{}, err
	}
	again, err := s.followOtherRuns(ctx)
	if err != nil {
		return step.Step{}, err
	}
	next, err := s.advance(ctx)
	if err != nil {
		return step.Step{}, err
	}
	if next.Failed && next.Done && s.Stop == nil && s.mayRollBack() {
		if err := s.beginRollback(ctx); err != nil {
			return step.Step{}, err
		}
		if next, err = s.advance(ctx); err != nil {
			return step.Step{}, err
		}
	}
	// Always save in the first turn and when a rollback begins. Only the first turn applies the decisions about orphans, and between two
	// saves a resource may change in only one direction.
	phaseBegins := s.Number == 1 || s.Undo != nil && s.Last.Phase != plan.PhaseRollback
	if next.Done && s.Undo == nil && s.Stop == nil {
		s.File.EndAssets(s.working, s.Ops)
		if s.Finishing != nil {
			s.Finishing()
		}
	}
	switch required := next.Done || phaseBegins; {
	case !required && !s.Writer.Due(s.working, len(s.byID)):
	case !required && s.maySaveInBackground():
		s.postponeSave(ctx)
	default:
		if err := s.Writer.Save(ctx, s.working, s.Header, s.generation(ctx, next)); err != nil {
			return step.Step{}, err
		}
	}
	s.Decision.Folded, s.Decision.Pending = s.working.Results.Recorded, s.working.Results.Pending
	s.Header.StateETag, s.Header.SidecarETag = s.working.StateETag, s.working.SidecarETag
	s.reportConflicts(ctx)
	if held, err := s.useQueue(ctx, next); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}
	if next.Done {
		if s.Await != nil {
			s.Await(nil)
		}
		if s.Held(next.Failed && s.mayRollBack()) {
			s.Decision.Cancelled = s.Stop
		}
		return step.Step{Kind: step.Done}, nil
	}
	next, cut := s.pace(ctx, next)
	switch {
	case len(next.Start)+len(next.Poll)+len(again) > 0:
		return s.dispatch(ctx, next, again, cut)
	case s.followed > 0:
		return s.waitForNested(next.Wait), nil
	}
	s.reportPolicyDelay(ctx, next)
	return s.waitForResources(next), nil
}

// advance applies finished operations to the state and ends every ready operation that needs no provider. It repeats both until only work
// for the provisioners or a wait remains, and returns that wave.
func (s *StackTurn) advance(ctx context.Context) (plan.Wave, error) {
	for {
		done := workingstate.Work{Ops: s.Ops, ByID: s.byID, Recent: s.Recent}
		folded, err := s.working.ApplyResults(ctx, s.Writer.Live.ProbeFunc(s.Header.Stack), done, s.foreign)
		if err != nil {
			return plan.Wave{}, err
		}
		s.foreign = false
		if folded {
			s.resolves = nil
			s.update(s.Recent)
			if err := s.refreshAttributes(ctx, s.Recent); err != nil {
				return plan.Wave{}, err
			}
		}
		if err := s.noticeStop(ctx); err != nil {
			return plan.Wave{}, err
		}
		opts := plan.Options{
			Concurrency: s.Request.Options.Concurrency, Now: s.Now(), Ahead: s.Ahead(), KeepGoing: s.Header.Command != runlog.CommandDeploy || s.Undo != nil,
			Stop: s.Stop != nil, Delays: s,
		}
		next := s.oneWriterAtATime(ctx, s.nextWave(opts), opts)
		if joined, err := s.joinFailure(ctx, next); err != nil {
			return plan.Wave{}, err
		} else if joined {
			continue
		}

		ended := len(next.Skip) > 0
		if err := s.Skip(ctx, next, s.byID); err != nil {
			return plan.Wave{}, err
		}
		s.unfinished = nil
		for _, id := range next.Start {
			done, err := s.endInline(ctx, s.byID[id])
			if err != nil {
				return plan.Wave{}, err
			}
			ended = ended || done
		}
		for _, id := range next.Poll {
			planned := s.byID[id]
			kept, err := s.keepIfRefused(ctx, planned)
			if err != nil {
				return plan.Wave{}, err
			}
			if kept {
				ended = true
				continue
			}
			if _, err := s.pollInput(ctx, planned); err != nil {
				if err := s.failUnresolvable(ctx, planned, err); err != nil {
					return plan.Wave{}, err
				}
				ended = true
			}
		}
		if !ended {
			return s.limitCloudControl(ctx, next, opts), nil
		}
	}
}

// dispatch stores the inputs of a wave and returns the step that runs it. cut is true if the wave had no room for all operations that were
// due.
func (s *StackTurn) dispatch(ctx context.Context, next plan.Wave, again []step.Item, cut bool) (step.Step, error) {
	inputs := make(map[string]runstore.OperationInput, len(next.Start)+len(next.Poll))
	var items []step.Item
	add := func(id string, in runstore.OperationInput, err error) error {
		if err != nil {
			return fmt.Errorf("preparing %s: %w", id, err)
		}
		in.Stopping = s.stopping
		inputs[id] = in
		items = append(items, waveItem(in.Operation).Of(in.Origin))
		return nil
	}
	for _, id := range next.Start {
		in, err := s.input(ctx, s.byID[id])
		if err := add(id, in, err); err != nil {
			return step.Step{}, err
		}
	}
	for _, id := range next.Poll {
		in, err := s.pollInput(ctx, s.byID[id])
		if err := add(id, in, err); err != nil {
			return step.Step{}, err
		}
	}
	single := s.groupSiblings(next)
	if s.Await != nil {
		var may [][]string
		if !cut && len(single)+len(s.siblings)+len(again) <= plan.MapWidth { // otherwise part of this wave has to wait for its own start
			linked := next
			linked.Start = slices.Concat(next.Start, s.chain(ctx, single, next.Failed))
			if may = plan.Awaited(s.batched(), s.OpStates(), linked); may == nil && len(s.chains)+len(s.siblings) > 0 {
				may = [][]string{} // a chain that breaks ends the wave too, and so do siblings that stop
			}
		}
		s.Await(may)
	}
	items, err := s.WriteWave(ctx, inputs, items)
	if err != nil {
		return step.Step{}, err
	}
	if items, err = s.startNested(ctx, items); err != nil {
		return step.Step{}, err
	}
	if items = append(items, again...); len(items) == 0 {
		return s.WaitFor(0), nil
	}
	ev := runstore.RunEvent(s.Header, s.Number, runlog.WaveStarted)
	ev.Wave = s.Number
	ev.Total = len(items)
	s.Events.Write(ctx, ev)
	next.Waiting += s.queued()
	slice := s.SliceOf(next, len(items), cut)
	return step.Step{Kind: step.Wave, Wave: s.Number, Slice: int(slice.Seconds()), Items: items, Width: s.widen(inputs, len(items))}, nil
}

// reportConflicts warns about the resources whose entries in the state another tool changed during the run.
func (s *StackTurn) reportConflicts(ctx context.Context) {
	for _, id := range s.working.Conflicts {
		d := workingstate.ConflictWarning(s.Header.Stack, id)
		s.Header.Diagnostics = append(s.Header.Diagnostics, d)
		ev := runstore.RunEvent(s.Header, s.Number, runlog.Warned)
		ev.ID = runlog.EventID(s.Number, "conflict."+id, runlog.Warned, 0)
		ev.Code = "state_conflict"
		ev.Wave = s.Number
		ev.LogicalID = id
		ev.Message = d.Summary
		s.Events.Write(ctx, ev)
	}
	s.working.Conflicts = nil
}
