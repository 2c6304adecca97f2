package task

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// LockOwners prevents all other tasks from assigning a resource to a stack until this turn is saved. A command calls it before it looks for
// the owner of a resource. It also calls it before it moves a resource, because a task that reads two states during the move could find the
// resource in neither. The caller must return the error unchanged.
func (s *Session) LockOwners(ctx context.Context) error {
	if s.DryRun {
		return nil
	}
	return s.lock(ctx, lock.Owners)
}

// ownersPolls are the attempts of AwaitOwners, which take about a minute.
var ownersPolls = backoff.Policy{First: 100 * time.Millisecond, Max: 500 * time.Millisecond, Attempts: 120}

// AwaitOwners is LockOwners for a turn whose work so far is expensive to repeat. It waits within the turn for a while, because most runs
// hold the lock only briefly.
func (s *Session) AwaitOwners(ctx context.Context) error {
	if s.DryRun || slices.Contains(s.file.Held, lock.Owners) {
		return s.LockOwners(ctx)
	}
	if err := s.recordLocks(ctx, lock.Owners); err != nil {
		return err
	}

	r := lock.RunOf(s.header)
	r.Stack = lock.Owners
	var attempt lock.Result
	var failed error
	interrupted := ownersPolls.Poll(ctx, s.Clock, func() bool {
		attempt, failed = s.runner.Locker.Take(ctx, r)
		if failed != nil || attempt.Taken || attempt.Seconds > 0 {
			return true
		}
		failed = s.checkCancellation(ctx)
		return failed != nil
	})
	if err := cmp.Or(failed, interrupted); err != nil {
		return err
	}

	if !attempt.Taken {
		return s.LockOwners(ctx)
	}
	s.file.Held = append(s.file.Held, lock.Owners)
	return nil
}

// CheckpointOwners is Checkpoint for a turn that has assigned its last resource. It then releases the lock of owners, if the run holds it.
func (s *Session) CheckpointOwners(ctx context.Context) error {
	if !slices.Contains(s.file.Held, lock.Owners) {
		return s.Checkpoint(ctx)
	}

	// The save's write of the task file stops a duplicate of this turn, which relies on the lock.
	if err := s.checkpoint(ctx, lock.Owners); err != nil {
		return err
	}
	return s.runner.releaseLocks(ctx, s.header, []addrs.StateAddress{lock.Owners})
}

// unlockOwners releases that lock between two turns, so that no run holds it while it waits for CloudFormation or for another lock.
func (s *Session) unlockOwners(ctx context.Context) error {
	if !slices.Contains(s.file.Locks, lock.Owners) {
		return nil
	}

	held, err := s.Planner.States.Of(lock.Owners).ReadLock(ctx)
	if state.IsNotFound(err) || err == nil && held.Owner != s.header.Owner {
		return nil
	}
	if err != nil {
		return err
	}
	return s.unlock(ctx, []addrs.StateAddress{lock.Owners})
}
