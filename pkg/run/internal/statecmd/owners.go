package statecmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// owners stands for a stack in the name of the lock that all stacks of a bucket share. No stack can be called so.
var owners = runlog.StateAddress{StackRef: runlog.StackRef{Name: "_owners", Region: "global"}}

// ownersPatience is for how long every run waits for that lock: longer than a turn takes.
const ownersPatience = 5 * time.Minute

// LockOwners keeps all other tasks from giving a resource to a stack, until this turn is saved. A kind calls it before it looks for
// the owner of a resource, and before it moves one: who reads two records in the midst of a move may find it in neither.
// Its error is to be returned as it is.
func (s *Session) LockOwners(ctx context.Context) error {
	if s.DryRun {
		return nil
	}
	return s.lock(ctx, owners)
}

// unlockOwners frees that lock between two turns, so nobody has it while waiting for CloudFormation or for another lock.
func (s *Session) unlockOwners(ctx context.Context) error {
	f := s.file
	if !slices.Contains(f.Locks, owners) {
		return nil
	}
	held, err := s.Planner.States.Of(owners).Attach(ctx, s.header.Owner)
	if errors.Is(err, state.ErrLockLost) {
		return nil
	}
	if err != nil {
		return err
	}
	// The file changes first: a repeat of this turn that relies on the lock can then save nothing.
	f.Held = slices.DeleteFunc(f.Held, func(ref runlog.StateAddress) bool { return ref == owners })
	f.Saves++
	if err := f.write(ctx, s.Planner.Objects); err != nil {
		return err
	}
	return held.Release(ctx)
}
