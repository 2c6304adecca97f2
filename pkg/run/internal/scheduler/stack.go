// Package stackrun decides what the run of a stack does next: it folds what was done into the record, undoes a failure, ends what
// needs no call, and resolves the inputs of what does.
package scheduler

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// StackTurn is a turn of a stack's own run.
type StackTurn struct {
	*Turn
	Journal workingstate.Journal
	Writer  StateWriter
	Nested  Nested

	// followed counts the runs of nested stacks in flight.
	followed int
	*work
	// foreign: somebody else has written the record since this run saved it last.
	foreign bool
	// What this turn has made once and uses again: the resolver over the record as it stands, and the inputs of
	// ready operations, which nothing in this turn can change any more.
	resolves *intrinsic.Resolver
	// dependedOn are the resources that others depend on, once that is asked.
	dependedOn map[string]bool
	// places judges what that resolver marks as secret.
	places *secrets.Places
	inputs map[string]runstore.OperationInput
}

// Decide renews the lock, folds results, saves the state, and chooses the next wave.
func (s *StackTurn) Decide(ctx context.Context) (step.Step, error) {
	lock, err := s.States.Of(s.Header.State()).Attach(ctx, s.Header.Owner)
	if err != nil {
		return step.Step{}, err
	}
	s.inputs = map[string]runstore.OperationInput{}
	if err := s.begin(ctx); err != nil {
		return step.Step{}, err
	}
	// The renewal shows that the record was read under the lock. A process that was held up, and comes back when others
	// have worked on the stack, gets no further; and what it read before their work it can't save over it.
	if err := lock.Renew(ctx); err != nil {
		return step.Step{}, err
	}
	if s.Number == 1 {
		planner.ApplySlotEdits(s.ledger, s.File.Slots)
		workingstate.ApplyOrphanDecisions(s.ledger, s.File.Orphans)
	}
	s.foreign = s.ledger.StateETag != s.Header.StateETag
	if err := s.Strike(ctx, s.byID); err != nil {
		return step.Step{}, err
	}
	again, err := s.followNested(ctx)
	if err != nil {
		return step.Step{}, err
	}
	next, err := s.settleReady(ctx)
	if err != nil {
		return step.Step{}, err
	}
	if next.Failed && next.Done && s.Stop == nil && s.mayRollBack() {
		if err := s.beginRollback(ctx); err != nil {
			return step.Step{}, err
		}
		if next, err = s.settleReady(ctx); err != nil {
			return step.Step{}, err
		}
	}
	// A resource changes once in each direction, and what was made of the orphans is known now only.
	turned := s.Number == 1 || s.Undo != nil && s.Last.Phase != plan.PhaseRollback
	if next.Done && s.Undo == nil && s.Stop == nil {
		s.File.EndAssets(s.ledger, s.Ops)
	}
	if next.Done || turned || s.Writer.Due(s.ledger, len(s.byID)) {
		if err := s.Writer.Save(ctx, s.ledger, s.Header, s.File.Interim(s.ledger)); err != nil {
			return step.Step{}, err
		}
	}
	s.Decision.Folded, s.Decision.Pending = s.ledger.Results.Recorded, s.ledger.Results.Pending
	s.Header.StateETag, s.Header.SidecarETag = s.ledger.StateETag, s.ledger.SidecarETag
	s.reportConflicts(ctx)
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
	return s.WaitFor(next.Wait), nil
}

// settleReady folds, and ends every ready operation that needs no call, until what remains is work for the
// provisioners or a wait.
func (s *StackTurn) settleReady(ctx context.Context) (plan.Wave, error) {
	for {
		done := workingstate.Work{Ops: s.Ops, ByID: s.byID, Recent: s.Recent}
		folded, err := s.ledger.Fold(ctx, s.Writer.Live.LookerOf(s.Header.Stack), done, s.foreign)
		if err != nil {
			return plan.Wave{}, err
		}
		s.foreign = false
		if folded {
			s.resolves = nil
			s.notice(s.Recent)
			if err := s.refreshAttributes(ctx, s.Recent); err != nil {
				return plan.Wave{}, err
			}
		}
		next := s.order.Next(s.OpStates(), plan.Options{
			Concurrency: s.Request.Options.Concurrency, Now: s.Now(), Ahead: s.Ahead(), KeepGoing: s.Header.Command != runlog.CommandDeploy || s.Undo != nil,
			Stop: s.Stop != nil, Delays: s,
		})
		ended := len(next.Skip) > 0
		if err := s.Skip(ctx, next, s.byID); err != nil {
			return plan.Wave{}, err
		}
		for _, id := range next.Start {
			done, err := s.endInline(ctx, s.byID[id])
			if err != nil {
				return plan.Wave{}, err
			}
			ended = ended || done
		}
		for _, id := range next.Poll {
			planned := s.byID[id]
			if _, err := s.pollInput(ctx, planned); err != nil {
				if err := s.refuse(ctx, planned, err); err != nil {
					return plan.Wave{}, err
				}
				ended = true
			}
		}
		if !ended {
			return next, nil
		}
	}
}

// dispatch writes the inputs of a wave and shows its items to the state machine. cut says that more was due than it has room for.
func (s *StackTurn) dispatch(ctx context.Context, next plan.Wave, again []step.Item, cut bool) (step.Step, error) {
	inputs := make(map[string]runstore.OperationInput, len(next.Start)+len(next.Poll))
	var items []step.Item
	add := func(id string, in runstore.OperationInput, err error) error {
		if err != nil {
			return fmt.Errorf("preparing %s: %w", id, err)
		}
		inputs[id] = in
		items = append(items, ItemOf(in.Operation).Of(in.Origin))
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
	if s.Await != nil {
		var may [][]string
		if !cut && len(items)+len(again) <= plan.MapWidth { // else some of the wave itself has yet to begin
			may = plan.Awaited(s.Current(), s.OpStates(), next)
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
	ev.Wave, ev.Total = s.Number, len(items)
	s.Events.Write(ctx, ev)
	slice := s.SliceOf(next, len(items), cut)
	return step.Step{Kind: step.Wave, Wave: s.Number, Slice: int(slice.Seconds()), Items: items}, nil
}

// reportConflicts warns of resources whose record somebody else has changed while this run worked on them.
func (s *StackTurn) reportConflicts(ctx context.Context) {
	for _, id := range s.ledger.Conflicts {
		d := ConflictWarning(s.Header.Stack.Name, id)
		s.Header.Diagnostics = append(s.Header.Diagnostics, d)
		ev := runstore.RunEvent(s.Header, s.Number, runlog.Warned)
		ev.ID = runlog.EventID(s.Number, "conflict."+id, runlog.Warned, 0)
		ev.Wave, ev.LogicalID, ev.Message = s.Number, id, d.Summary
		s.Events.Write(ctx, ev)
	}
	s.ledger.Conflicts = nil
}
