package statecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// errLocked ends a turn that waits for a lock.
var errLocked = errors.New("the run waits for a lock")

// lockAll takes or renews the locks of the run. All tasks take them in one order, so no two wait for each other.
func (s *Session) lockAll(ctx context.Context) error {
	refs := slices.Clone(s.file.Held)
	for _, stack := range s.Request.Stacks {
		refs = append(refs, stack.State())
	}
	slices.SortFunc(refs, func(a, b runlog.StateAddress) int { return cmp.Compare(a.String(), b.String()) })
	return s.lock(ctx, slices.Compact(refs)...)
}

// lock takes locks, once the file names them.
func (s *Session) lock(ctx context.Context, refs ...runlog.StateAddress) error {
	if s.DryRun {
		return s.outwait(ctx, refs)
	}
	named := len(s.file.Locks)
	for _, ref := range refs {
		if !slices.Contains(s.file.Locks, ref) {
			s.file.Locks = append(s.file.Locks, ref)
		}
	}
	if len(s.file.Locks) > named {
		if err := s.file.write(ctx, s.Planner.Objects); err != nil {
			return err
		}
	}
	for _, ref := range refs {
		if err := s.take(ctx, ref); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) take(ctx context.Context, ref runlog.StateAddress) error {
	if slices.Contains(s.file.Held, ref) {
		return s.renew(ctx, ref)
	}
	h := s.header
	h.Stack, h.AccountPrefix = ref.StackRef, ref.AccountPrefix
	answer, err := s.runner.Desk.Take(ctx, lock.RunOf(h))
	limit := s.patience()
	if ref == owners {
		limit += ownersPatience
	}
	switch {
	case err != nil:
		return err
	case answer.Taken:
		s.file.Held = append(s.file.Held, ref)
		return nil
	case answer.Seconds == 0 && s.age() >= limit:
		answer.Late = limit > 0
		return diag.Diagnostics{*s.runner.Desk.InTheWay(ctx, ref.Name, answer)}
	case answer.Held != nil:
		ev := runstore.RunEvent(h, 0, runlog.WaitingForLock)
		ev.Message = "the lock is held by " + answer.Held.Standing.Who()
		ev.ID = runlog.EventID(0, "lock."+runstore.Digest(ev.Message)[:8], ev.Type, 0)
		s.runner.Events.Write(ctx, ev)
	}
	return s.pause(ctx, answer.Seconds)
}

func (s *Session) patience() time.Duration {
	return time.Duration(s.Request.Options.WaitForLock) * time.Second
}

// outwait lets a run that takes no locks wait for those of others, for as long as it would.
func (s *Session) outwait(ctx context.Context, refs []runlog.StateAddress) error {
	for _, ref := range refs {
		if s.age() < s.patience() && !s.runner.Desk.Free(ctx, lock.Run{Stack: ref}) {
			return s.pause(ctx, 0)
		}
	}
	return nil
}

// pause ends the turn for at least some seconds.
func (s *Session) pause(ctx context.Context, seconds int) error {
	s.again = time.Duration(max(seconds, lock.Pause(s.age()))) * time.Second
	if err := s.runner.Linger(ctx, s.again/3); err != nil {
		return err
	}
	return errLocked
}

// renew goes on with a lock, or finds it lost.
func (s *Session) renew(ctx context.Context, ref runlog.StateAddress) error {
	held, err := s.Planner.States.Of(ref).Attach(ctx, s.header.Owner)
	if err != nil {
		return err
	}
	return held.Renew(ctx)
}

// Unlock frees the locks of a closed run: a turn that came late may have taken one.
func (r Runner) Unlock(ctx context.Context, h runlog.Header) error {
	f, err := readFile(ctx, r.Objects, runstore.TaskKey(h.RunID))
	if err != nil {
		return err
	}
	return r.release(ctx, h, f.Locks)
}

func (r Runner) release(ctx context.Context, h runlog.Header, refs []runlog.StateAddress) error {
	if err := r.Mover.Finish(ctx, h); err != nil {
		return err
	}
	for _, ref := range slices.Backward(refs) {
		held, err := r.States.Of(ref).Attach(ctx, h.Owner)
		if err == nil {
			err = held.Release(ctx)
		}
		if err != nil && !errors.Is(err, state.ErrLockLost) {
			return err
		}
	}
	return nil
}
