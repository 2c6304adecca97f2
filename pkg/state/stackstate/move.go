package stackstate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Mover moves the files of a stack that belongs to another account, and those of its nested stacks. It moves them from the shared keys (the
// keys without an account prefix) to the keys with that account's prefix.
//
// The run that moves a stack already holds the lock at the old address. It records the move in the run log, and acquires the lock at the
// new address. The files are copied byte for byte. The top-level stack's state is copied last, and from then on Locate returns the new
// address. Then the old files are deleted. Every step is conditional and idempotent.
//
// The process that ends the run calls Finish before it releases the lock at the old address, so no other run sees a partial move.
type Mover struct {
	Bucket Bucket
	Log    runlog.Store
}

// MakeRoom moves another account's stack away from the keys without an account prefix, so that a stack in the bucket's own account can use
// them. The argument occupant is the account of the stack to move. h is the run log's record of the run that holds the lock at those keys.
// MakeRoom returns the updated record. A diag.Diagnostics error means that nothing was moved.
func (m Mover) MakeRoom(ctx context.Context, h runlog.Header, stack addrs.StackRef, occupant string) (runlog.Header, error) {
	stack.Account = occupant
	if !slices.Contains(h.Moving, stack) {
		if err := m.checkIdle(ctx, stack); err != nil {
			return h, err
		}
		next := h
		next.Moving = append(slices.Clone(h.Moving), stack)
		stored, err := m.Log.UpdateHeader(ctx, next)
		if err != nil {
			return h, fmt.Errorf("recording that run %s moves stack %s: %w", h.RunID, stack.Name, err)
		}
		h = stored
	}
	return h, move{m.Bucket, stack, h.Owner}.run(ctx)
}

// checkIdle returns an error if the stack has an unfinished run whose lock was force-unlocked. Such a stack must not be moved, because
// recovering the run writes the state without a lock.
func (m Mover) checkIdle(ctx context.Context, stack addrs.StackRef) error {
	open, err := m.Log.ListRuns(ctx, runlog.Filter{Stack: stack, Open: true})
	if err != nil {
		return fmt.Errorf("listing the open runs of stack %s: %w", stack, err)
	}
	for _, h := range open {
		if h.Status != runlog.StatusNew && h.Result == "" && !h.AccountPrefix {
			return move{Stack: stack}.errorDiagnostics("its run "+h.RunID+" has lost the lock and has not ended",
				"Wait until that run has ended or has been recovered, then run the command again.")
		}
	}
	return nil
}

// Finish completes moving the stacks that the run h has begun to move to keys with an account prefix. It then releases the locks at those
// keys.
func (m Mover) Finish(ctx context.Context, h runlog.Header) error {
	for _, stack := range h.Moving {
		if err := (move{m.Bucket, stack, h.Owner}).complete(ctx); !ended(err) {
			return err
		}
	}
	return nil
}

// ended reports whether a move that returned err is over. It is over if it succeeded, was refused or lost its lock, because another attempt
// would then change nothing.
func ended(err error) bool {
	_, refused := errors.AsType[diag.Diagnostics](err)
	return err == nil || refused || errors.Is(err, state.ErrLockLost)
}

// move describes moving one stack's files to keys with an account prefix. Owner is the name under which the run that moves them holds the
// stack's locks.
type move struct {
	Bucket Bucket
	Stack  addrs.StackRef
	Owner  string
}

func (m move) ends() (from, to Files) {
	return m.Bucket.Of(addrs.StateAddress{StackRef: m.Stack}), m.Bucket.Of(addrs.StateAddress{StackRef: m.Stack, AccountPrefix: true})
}

func (m move) run(ctx context.Context) error {
	_, to := m.ends()
	_, err := to.Acquire(ctx, m.Owner, "move")
	if locked := state.AsLocked(err); locked != nil && locked.Holder.Owner != m.Owner {
		return m.errorDiagnostics("its lock in that account is held by "+locked.Standing.Who(), "Wait for that run to end, then run the command again.")
	} else if locked == nil && err != nil {
		return err
	}
	return m.complete(ctx)
}

func (m move) complete(ctx context.Context) error {
	from, to := m.ends()
	lock, err := to.Attach(ctx, m.Owner)
	if err != nil {
		return err
	}
	if _, err = from.Attach(ctx, m.Owner); err == nil {
		err = m.transfer(ctx)
	}
	if !ended(err) {
		return err // keep the lock, so that the next attempt can continue the move
	}
	if released := lock.Release(ctx); released != nil && !errors.Is(released, state.ErrLockLost) {
		return released
	}
	return err
}

// movedFile is a file that is being moved from a key without an account prefix (from) to a key with one (to).
type movedFile struct {
	objectstore.Object
	from, to string
}

func (m move) transfer(ctx context.Context) error {
	from, to := m.ends()
	files, stacks, err := m.read(ctx)
	if err != nil {
		return err
	}
	// Check which account's stack is stored at the old keys only now, after reading the files. If this attempt is a late retry, another
	// stack may have taken over those keys, and its files must not be moved.
	account, _, err := m.Bucket.sharedAccount(ctx, m.Stack.Name, m.Stack.Region)
	if err != nil || len(files) == 0 || cmp.Or(account, m.Stack.Account) != m.Stack.Account {
		return err
	}
	// Put the sidecars (metadata files) and the top-level state last, because they are the files that record the account. The other files
	// keep their order.
	var last []string
	for _, name := range stacks {
		if name != from.Name {
			last = append(last, from.store.SidecarKey(name, from.Region))
		}
	}
	last = append(last, from.store.SidecarKey(from.Name, from.Region), from.StateKey())
	slices.SortStableFunc(files, func(a, b movedFile) int { return slices.Index(last, a.from) - slices.Index(last, b.from) })
	copied, err := to.store.Objects.Get(ctx, to.StateKey())
	switch outermost := files[len(files)-1]; {
	case errors.Is(err, objectstore.ErrNotFound):
		err = m.copy(ctx, files)
	case err == nil && len(stacks) > 0 && (outermost.from != from.StateKey() || !bytes.Equal(outermost.Body, copied.Body)):
		err = m.errorDiagnostics(fmt.Sprintf("it has different state at %s and at %s, probably because an earlier release deployed it again", outermost.from, outermost.to),
			"Upgrade every user of --direct. Compare both files, and remove the one that you don't need from the bucket, with its sidecar.")
	}
	if err != nil {
		return err
	}
	for _, name := range stacks {
		// Errors are ignored, because the exports index is only a cache. If an export is missing from it, a lookup searches the state
		// files.
		if rec, err := to.store.Look(ctx, name, to.Region); err == nil && len(rec.Exports()) > 0 {
			_ = to.store.UpdateExports(ctx, to.Region, name, to.Region, rec.ResolvedExports())
			_ = from.store.UpdateExports(ctx, from.Region, name, from.Region, nil)
		}
	}
	if n := len(files); n > 1 && files[n-2].from == last[len(last)-2] {
		// The last two files are the sidecar (the state's metadata file) and the state. Swap them, so that the sidecar is deleted last,
		// because it records the stack's account.
		files[n-2], files[n-1] = files[n-1], files[n-2]
	}
	return m.delete(ctx, files)
}

// read returns the files to move for the stack and its nested stacks, and the names of those stacks. It leaves out the lock files, and the
// queues of runs that wait for the locks.
func (m move) read(ctx context.Context) (files []movedFile, stacks []string, err error) {
	from, to := m.ends()
	for _, key := range []func(*state.Store, string, string) string{(*state.Store).StateKey, (*state.Store).SidecarKey} {
		oldBase := keyBase(from.store, key)
		newBase := keyBase(to.store, key)
		infos, err := from.store.Objects.List(ctx, oldBase+from.Name, objectstore.Bounds{})
		if err != nil {
			return nil, nil, fmt.Errorf("listing the files of stack %s: %w", from.Name, err)
		}
		for _, info := range infos {
			rest := strings.TrimPrefix(info.Key, oldBase)
			parts := strings.SplitN(rest, "/", 3)
			if len(parts) < 3 || state.OutermostStack(parts[0]) != from.Name || parts[1] != partition.Region(from.Region) ||
				strings.HasPrefix(info.Key, from.store.QueuePrefix(parts[0], parts[1])) || info.Key == from.LockKey() {
				continue
			}
			if parts[2] == layout.StackLock.Name() {
				return nil, nil, m.errorDiagnostics("its nested stack "+parts[0]+" is locked", "Wait for the run that holds the lock to end, then run the command again.")
			}
			object, err := from.store.Objects.Get(ctx, info.Key)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue
			}
			if err != nil {
				return nil, nil, fmt.Errorf("reading %s: %w", info.Key, err)
			}
			files = append(files, movedFile{object, info.Key, newBase + rest})
			if parts[2] == layout.State.Name() {
				stacks = append(stacks, parts[0])
			}
		}
	}
	return files, stacks, nil
}

// copy writes the files in order, and overwrites existing files. The new address has no state yet, so an existing file is either history
// from an earlier stack with the same name, or a copy from an earlier attempt.
func (m move) copy(ctx context.Context, files []movedFile) error {
	for _, f := range files {
		if err := m.copyFile(ctx, f); err != nil {
			return fmt.Errorf("copying %s to %s: %w", f.from, f.to, err)
		}
	}
	return nil
}

// copyTimeout limits the time between checking that the move still holds its lock and writing a copy of a file. The limit keeps a stalled
// process from writing after it has lost the lock.
const copyTimeout = time.Minute

// copyFile writes one file, provided that the move still holds its lock.
//
// A process may stall here, and resume after another process has finished the move and the stack has changed. It must not overwrite a newer
// file. copyFile therefore reads the destination, checks the lock, and then writes on condition that the destination is unchanged. That
// condition can't distinguish a deleted file from a file that was never copied. Only copyTimeout keeps the stalled process from bringing
// back a deleted file.
func (m move) copyFile(ctx context.Context, f movedFile) error {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	_, to := m.ends()
	current, err := to.store.Objects.Get(ctx, f.to)
	absent := errors.Is(err, objectstore.ErrNotFound)
	if !absent && (err != nil || bytes.Equal(current.Body, f.Body)) {
		return err
	}
	if _, err := to.Attach(ctx, m.Owner); err != nil {
		return err
	}
	// The original is deleted next, so the copy must not be left to a background write.
	_, err = to.store.Objects.Put(ctx, f.to, f.Body, objectstore.Condition{IfNoneMatch: absent, IfMatch: current.ETag, Durable: true})
	return err
}

func (m move) delete(ctx context.Context, files []movedFile) error {
	for _, f := range files {
		err := m.Bucket.shared.Objects.Delete(ctx, f.from, objectstore.Condition{IfMatch: f.ETag})
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return fmt.Errorf("deleting %s after it was copied: %w", f.from, err)
		}
	}
	return nil
}

func (m move) errorDiagnostics(detail, next string) diag.Diagnostics {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "state_key_occupied", Stack: m.Stack.Name, Detail: detail, Next: next,
		Summary: fmt.Sprintf("stack %s of account %s uses this stack's state key and can't be moved", m.Stack.Name, m.Stack.Account),
	}}
}
