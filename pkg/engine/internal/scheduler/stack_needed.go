package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// AWS refuses to delete some resources while a retained one uses them, such as the subnet group of a database. A rollback makes them
// orphans too. It removes dependents first, so the subnet group is an orphan by the time that its subnets are due, and so on up to the VPC.
// This is decided during the run, because a plan can't know what the rollbacks of nested stacks will leave.
//
// physical.Needs foresees the usual cases, which then cost no request. The others show when AWS refuses the delete. AWS
// does not refuse to delete the encryption key of a retained store, but the next deploy could not use that store without it.

// keepIfNeeded ends a delete of a rollback without a further request if an orphan needs its resource, and reports whether it did. It is
// called before each attempt. current may be nil.
func (s *StackTurn) keepIfNeeded(ctx context.Context, planned plan.Operation, current *state.Resource) (bool, error) {
	role := planned.Role()
	destroys := nested.DestroysInRollback(s.Request)
	isStack := resourcetype.IsStack(planned.Type)
	refused := retry.InUse(s.Ops[planned.ID])
	isKey := resourcetype.IsEncryptionKey(planned.Type)
	mayBeNeeded := planned.Action == plan.ActionDelete && current != nil && (refused || isKey || physical.MayBeNeeded(current.ResourceType))
	if role.Old || (!role.Undo && !destroys) || (!isStack && !mayBeNeeded) {
		return false, nil
	}
	if destroys {
		s.File.AddRetainedAsOrphans(s.Ops, s.working)
	}
	orphans := s.working.Record.Orphans
	if isStack {
		s.working.Urgent = s.working.Urgent || len(orphans) > 0 // The nested stack's run reads them from the state.
		return false, nil
	}
	for i, o := range slices.Concat(orphans, s.relatedOrphans(ctx)) {
		dependsOn := i < len(orphans) && slices.Contains(o.Resource.Dependencies, planned.LogicalID) // A logical ID is local to its stack.
		explainsRefusal := refused && (dependsOn || physical.Mentions(o.Resource.Properties, physical.Names(current)))
		encrypts := isKey && diff.Stateful(o.Resource) && physical.Mentions(o.Resource.Properties, physical.Names(current))
		if explainsRefusal || encrypts || physical.Needs(o.Resource, current) {
			return true, s.keepFor(ctx, planned, current, o.Resource)
		}
	}
	return false, nil
}

// keepIfRefused is keepIfNeeded for an operation that has begun. It acts only between two attempts, if the resource was in use.
func (s *StackTurn) keepIfRefused(ctx context.Context, planned plan.Operation) (bool, error) {
	if op := s.Ops[planned.ID]; op.Status != runlog.OpFailed || !retry.InUse(op) {
		return false, nil
	}
	return s.keepIfNeeded(ctx, planned, s.before(planned))
}

// keepFor records that a delete has left its resource in AWS for user.
func (s *StackTurn) keepFor(ctx context.Context, planned plan.Operation, current, user *state.Resource) error {
	return s.keep(ctx, planned, current, current.ResourceType+" "+current.PhysicalID+" stays in AWS as an orphan, because the retained "+
		user.ResourceType+" "+user.PhysicalID+" uses it")
}

// keep records that a delete has left its resource in AWS. The reason becomes a warning of the result.
func (s *StackTurn) keep(ctx context.Context, planned plan.Operation, current *state.Resource, reason string) error {
	planned.Action = plan.ActionForget
	if err := s.recordRemoval(ctx, planned, current); err != nil {
		return err
	}

	op := s.Ended(planned, runlog.OpSucceeded, reason)
	if err := workingstate.SetRecords(&op, current, nil); err != nil {
		return err
	}
	if err := s.Put(ctx, op); err != nil {
		return err
	}
	op = s.Ops[planned.ID]
	op.Reason = "" // The event already names the resource, and the result says why it stays.
	s.Events.Operation(ctx, s.Header.RunID, s.About(), op, runlog.OpRetain)
	return nil
}

// relatedOrphans returns the orphans of relatedStates. If one is missed, the delete is sent, and AWS refuses it if the resource is in use.
func (s *StackTurn) relatedOrphans(ctx context.Context) (orphans []state.Orphan) {
	for _, rec := range s.relatedStates(ctx) {
		orphans = append(orphans, rec.Orphans...)
	}
	return orphans
}

// relatedStates returns the states of the other stacks that have the same outermost stack. It lists the states, because a parent no
// longer names a nested stack whose creation was rolled back. A state that can't be read is left out, and sets s.relatedUnknown.
func (s *StackTurn) relatedStates(ctx context.Context) []*state.Record {
	if s.related != nil {
		return s.related
	}
	s.related = []*state.Record{}
	own := s.Header.Stack
	outermost := state.OutermostStack(own.Name)
	if own.Name == outermost && !slices.ContainsFunc(s.File.Plan.Operations, isOnStack) && !s.replaysStack() {
		return nil
	}
	stacks, err := s.Writer.States.ListAccount(ctx, own.Account)
	s.relatedUnknown = err != nil
	for _, at := range stacks {
		if at.Region != own.Region || at.Name == own.Name || state.OutermostStack(at.Name) != outermost {
			continue
		}
		if rec, err := s.Writer.States.Of(at).Look(ctx); err == nil {
			s.related = append(s.related, rec)
		} else if !state.IsNotFound(err) {
			s.relatedUnknown = true
		}
	}
	return s.related
}

func isOnStack(op plan.Operation) bool { return resourcetype.IsStack(op.Type) }

// replaysStack reports whether the journal that the run reverts has a nested stack. One that has rolled itself back has no operation.
func (s *StackTurn) replaysStack() bool {
	return s.File.Replay != nil && slices.ContainsFunc(s.File.Replay.Entries, func(e plan.Entry) bool { return resourcetype.IsStack(e.Type) })
}
