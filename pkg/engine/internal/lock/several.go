package lock

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// availability is what a run finds at the lock of a stack.
type availability int

const (
	// contested means that another run holds the lock or waits for it.
	contested availability = iota
	free
	own
)

// TakeLeading concurrently takes the locks of the stacks up to the first one that another run holds or waits for, and returns their number.
// It recovers no holder and joins no line. Take does that for the next stack.
//
// later has the stacks after that one whose locks the run holds too, because it has lost a race or an earlier attempt was interrupted. The
// caller must release those before it waits, so that runs which use the same order can't deadlock. TakeLeading is idempotent.
func (l Locker) TakeLeading(ctx context.Context, r Run, stacks []addrs.StateAddress) (taken int, later []addrs.StateAddress, _ error) {
	found, err := parallel.Map(stacks, func(stack addrs.StateAddress) (availability, error) { return l.look(ctx, r.Owner, stack) })
	if err != nil {
		return 0, nil, err
	}

	// The first lock is taken alone. Two runs that want the same stacks could otherwise each get a part, and both fail.
	for _, end := range []int{1, len(stacks)} {
		results, err := parallel.Map(stacks[taken:min(end, leading(found))], func(stack addrs.StateAddress) (availability, error) {
			return l.try(ctx, r, stack)
		})
		if err != nil {
			return 0, nil, err
		}
		copy(found[taken:], results)
		taken = min(end, leading(found))
	}

	for i := taken; i < len(stacks); i++ {
		if found[i] == own {
			later = append(later, stacks[i])
		}
	}
	return taken, later, nil
}

// leading counts the locks before the first contested one.
func leading(found []availability) int {
	if i := slices.Index(found, contested); i >= 0 {
		return i
	}
	return len(found)
}

// look reads the lock and the line of a stack.
func (l Locker) look(ctx context.Context, owner string, stack addrs.StateAddress) (availability, error) {
	files := l.States.Of(stack)
	ctx = ahead.Read(ctx, l.Objects, files.LockKey())
	line, err := l.Objects.List(ctx, files.QueuePrefix(), objectstore.Bounds{})
	if err != nil {
		return contested, fmt.Errorf("listing the runs that wait for stack %s: %w", stack.Name, err)
	}

	held, err := files.ReadLock(ctx)
	switch {
	case err == nil && !held.Unreadable && held.Owner == owner:
		return own, nil
	case !state.IsNotFound(err):
		return contested, err
	case len(line) > 0:
		return contested, nil
	}
	return free, nil
}

// try takes the lock of a stack, or renews it if the run has it already.
func (l Locker) try(ctx context.Context, r Run, stack addrs.StateAddress) (availability, error) {
	r.Stack = stack
	_, err := l.States.Of(stack).Acquire(ctx, r.Owner, r.Operation)
	locked := state.AsLocked(err)
	switch {
	case locked == nil:
		return own, err
	case locked.Holder.Owner == r.Owner:
		return own, l.renew(ctx, r)
	}
	return contested, nil
}
