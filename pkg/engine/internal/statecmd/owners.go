package statecmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// OwnersLock is the address of the lock that all stacks of a bucket share. Its name is not a valid stack name.
var OwnersLock = addrs.StateAddress{StackRef: addrs.StackRef{Name: layout.OwnersStack, Region: layout.OwnersRegion}}

// OwnersLockWait is the extra time that every run waits for that lock. It is longer than a turn takes.
const OwnersLockWait = 5 * time.Minute

// LockOwners prevents all other tasks from assigning a resource to a stack until this turn is saved. A command calls it before it looks for
// the owner of a resource. It also calls it before it moves a resource, because a task that reads two states during the move could find the
// resource in neither. The caller must return the error unchanged.
func (s *Session) LockOwners(ctx context.Context) error {
	if s.DryRun {
		return nil
	}
	return s.lock(ctx, OwnersLock)
}

// unlockOwners releases that lock between two turns, so that no run holds it while it waits for CloudFormation or for another lock.
func (s *Session) unlockOwners(ctx context.Context) error {
	f := s.file
	if !slices.Contains(f.Locks, OwnersLock) {
		return nil
	}
	held, err := s.Planner.States.Of(OwnersLock).Attach(ctx, s.header.Owner)
	if errors.Is(err, state.ErrLockLost) {
		return nil
	}
	if err != nil {
		return err
	}
	// The task file is written first, so that a duplicate of this turn, which relies on the lock, can no longer save.
	f.Held = slices.DeleteFunc(f.Held, func(ref addrs.StateAddress) bool { return ref == OwnersLock })
	f.Saves++
	if err := f.write(ctx, s.Planner.Objects); err != nil {
		return err
	}
	return held.Release(ctx)
}
