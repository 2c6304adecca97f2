package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// errLocked ends a turn that waits for a lock.
var errLocked = errors.New("the run waits for a lock")

// lockAll acquires or renews the locks of the run. All tasks wait for them in the same order, so that they can't deadlock.
func (s *Session) lockAll(ctx context.Context) error {
	refs := slices.Clone(s.file.Held)
	for _, stack := range s.Request.Stacks {
		refs = append(refs, stack.State())
	}
	slices.SortFunc(refs, func(a, b addrs.StateAddress) int { return cmp.Compare(a.String(), b.String()) })
	return s.lock(ctx, slices.Compact(refs)...)
}

// lock records locks in the task file, and then acquires them. A dry run acquires none.
func (s *Session) lock(ctx context.Context, refs ...addrs.StateAddress) error {
	if s.DryRun {
		return s.waitUntilFree(ctx, refs)
	}
	if err := s.recordLocks(ctx, refs...); err != nil {
		return err
	}

	var held, missing []addrs.StateAddress
	for _, ref := range refs {
		if slices.Contains(s.file.Held, ref) {
			held = append(held, ref)
		} else {
			missing = append(missing, ref)
		}
	}
	if err := s.renew(ctx, held); err != nil {
		return err
	}
	return s.acquireAll(ctx, missing)
}

// recordLocks adds locks to those that the task file says the run may hold.
func (s *Session) recordLocks(ctx context.Context, refs ...addrs.StateAddress) error {
	named := len(s.file.Locks)
	for _, ref := range refs {
		if !slices.Contains(s.file.Locks, ref) {
			s.file.Locks = append(s.file.Locks, ref)
		}
	}
	if len(s.file.Locks) == named {
		return nil
	}
	return s.file.write(ctx, s.Planner.Objects)
}

// acquireAll acquires locks concurrently, up to the first one that another run has. It waits for that one without any of the later ones.
func (s *Session) acquireAll(ctx context.Context, refs []addrs.StateAddress) error {
	for len(refs) > 0 {
		if len(refs) > 1 {
			taken, later, err := s.runner.Locker.TakeLeading(ctx, lock.RunOf(s.header), refs)
			if err != nil {
				return err
			}
			s.file.Held = append(s.file.Held, refs[:taken]...)
			refs = refs[taken:]

			if err := s.unlock(ctx, later); err != nil || len(refs) == 0 {
				return err
			}
		}

		if err := s.acquire(ctx, refs[0]); err != nil {
			return err
		}
		refs = refs[1:]
	}
	return nil
}

// unlock releases some locks of a run that goes on.
func (s *Session) unlock(ctx context.Context, refs []addrs.StateAddress) error {
	if len(refs) == 0 {
		return nil
	}

	// The task file is written first, so that a duplicate of this turn, which relies on the locks, can no longer save.
	f := s.file
	f.Held = slices.DeleteFunc(f.Held, func(ref addrs.StateAddress) bool { return slices.Contains(refs, ref) })
	f.Saves++
	if err := f.write(ctx, s.Planner.Objects); err != nil {
		return err
	}
	return s.runner.releaseLocks(ctx, s.header, refs)
}

// acquire takes a lock that the run does not hold, or ends the turn.
func (s *Session) acquire(ctx context.Context, ref addrs.StateAddress) error {
	h := s.header
	h.Stack = ref.StackRef
	h.AccountPrefix = ref.AccountPrefix
	attempt, err := s.runner.Locker.Take(ctx, lock.RunOf(h))
	limit := s.lockWait()
	if ref == lock.Owners {
		limit += lock.OwnersWait
	}
	switch {
	case err != nil:
		return err
	case attempt.Taken:
		s.file.Held = append(s.file.Held, ref)
		return nil
	case attempt.Seconds == 0 && s.age() >= limit:
		attempt.TimedOut = limit > 0
		return diag.Diagnostics{*s.runner.Locker.Diagnostic(ctx, ref.StackRef, attempt)}
	case attempt.Held != nil:
		why := s.runner.Locker.Waiting(ctx, attempt)
		s.runner.Events.Write(ctx, runstore.WaitEvent(h, why))
		s.waiting = &why
	}
	return s.pause(ctx, attempt.Seconds)
}

// recordWait stores in the header which lock this turn has waited for, if that has changed.
func (s *Session) recordWait(ctx context.Context) error {
	var none runlog.Waiting
	if reflect.DeepEqual(cmp.Or(s.waiting, &none), cmp.Or(s.header.Waiting, &none)) {
		return nil
	}
	s.header.Waiting = s.waiting
	if _, err := s.Planner.Runs.UpdateHeader(ctx, s.header); err != nil {
		return fmt.Errorf("recording what run %s waits for: %w", s.header.RunID, err)
	}
	return nil
}

func (s *Session) lockWait() time.Duration {
	return time.Duration(s.Request.Options.WaitForLock) * time.Second
}

// waitUntilFree makes a dry run wait for the locks of other runs, for as long as a real run would wait.
func (s *Session) waitUntilFree(ctx context.Context, refs []addrs.StateAddress) error {
	if s.age() >= s.lockWait() {
		return nil
	}

	free, err := parallel.Map(refs, func(ref addrs.StateAddress) (bool, error) {
		return s.runner.Locker.Free(ctx, lock.Run{Stack: ref}), nil
	})
	if slices.Contains(free, false) {
		return s.pause(ctx, 0)
	}
	return err
}

// pause ends the turn with errLocked, and schedules the next one after at least the given number of seconds.
func (s *Session) pause(ctx context.Context, seconds int) error {
	s.again = time.Duration(max(seconds, lock.PollSeconds(s.age()))) * time.Second
	if err := s.runner.Linger(ctx, s.again/3); err != nil {
		return err
	}
	return errLocked
}

// renew extends locks that the run holds. It returns an error if one was lost.
func (s *Session) renew(ctx context.Context, refs []addrs.StateAddress) error {
	return parallel.Each(refs, func(ref addrs.StateAddress) error {
		held, err := s.Planner.States.Of(ref).Attach(ctx, s.header.Owner)
		if err != nil {
			return err
		}
		return held.Renew(ctx)
	})
}

// Unlock releases the locks of a closed run. A delayed turn may have acquired one after the run was closed.
func (r Runner) Unlock(ctx context.Context, h runlog.Header) error {
	f, err := readTaskFile(ctx, r.Objects, runstore.TaskKey(h.RunID))
	if err != nil {
		return err
	}
	return r.release(ctx, h, f.Locks)
}

func (r Runner) release(ctx context.Context, h runlog.Header, refs []addrs.StateAddress) error {
	if err := r.Mover.Finish(ctx, h); err != nil {
		return err
	}
	return r.releaseLocks(ctx, h, refs)
}

// releaseOrder divides locks into groups that are released one after another. The lock of owners and those of nested stacks come first,
// because the next run of a stack recovers an interrupted run only if it finds that stack locked.
func releaseOrder(refs []addrs.StateAddress) (groups [][]addrs.StateAddress) {
	byDepth := map[int][]addrs.StateAddress{}
	for _, ref := range refs {
		depth := strings.Count(ref.Name, "~")
		if ref == lock.Owners {
			depth = math.MaxInt
		}
		byDepth[depth] = append(byDepth[depth], ref)
	}

	for _, depth := range slices.Backward(slices.Sorted(maps.Keys(byDepth))) {
		groups = append(groups, byDepth[depth])
	}
	return groups
}

// releaseLocks releases those of some locks that the run holds.
func (r Runner) releaseLocks(ctx context.Context, h runlog.Header, refs []addrs.StateAddress) error {
	for _, group := range releaseOrder(refs) {
		err := parallel.Each(group, func(ref addrs.StateAddress) error { return r.States.Of(ref).ReleaseIfHeld(ctx, h.Owner) })
		if err != nil {
			return err
		}
	}
	return nil
}

// Writer returns the writer of the stack's files. It fails if the run has lost the stack's lock.
func (st *Stack) Writer(ctx context.Context) (stackstate.Writer, error) {
	return st.session.Planner.Runs.Writer(ctx, st.Files(), st.session.header)
}

// pendingWriter returns the writer for a change that the task file has recorded. Such a change has to be completed, so a lock that was
// removed by force is taken again.
func (s *Session) pendingWriter(ctx context.Context, at addrs.StateAddress) (stackstate.Writer, error) {
	files := s.Planner.States.Of(at)
	w, err := s.Planner.Runs.Writer(ctx, files, s.header)
	if !errors.Is(err, state.ErrLockLost) {
		return w, err
	}
	r := lock.RunOf(s.header)
	r.Stack = at
	if _, err := s.runner.Locker.TakeAgain(ctx, r); err != nil {
		return w, err
	}
	if w, err = s.Planner.Runs.Writer(ctx, files, s.header); err != nil {
		return w, err
	}
	now, err := w.CheckFence(ctx)
	if now.Status == runlog.StatusClosed {
		err = errors.Join(err, s.runner.Unlock(ctx, now))
	}
	return w, err
}
