package state

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// LockTTL is how long a lock is valid after it is acquired or renewed (docs/maintainers/state-format.md#lock).
const LockTTL = 30 * time.Minute

// LockInfo is the content of lock.json (docs/maintainers/state-format.md#lock). Its times are Unix milliseconds.
type LockInfo struct {
	Owner     string `json:"owner"`
	Timestamp int64  `json:"timestamp"`
	ExpiresAt int64  `json:"expiresAt"`
	Operation string `json:"operation,omitempty"`
}

// Expired reports whether the lock has expired at now.
func (i LockInfo) Expired(now time.Time) bool { return now.UnixMilli() >= i.ExpiresAt }

// StandingLock is an existing lock as it was read from the store. Any process may hold it, and it may be unreadable.
type StandingLock struct {
	LockInfo
	Stack  string
	Region string
	ETag   string
	// Unreadable is true if the body is not a valid lock. The stack still counts as locked (docs/maintainers/state-format.md#lock).
	Unreadable bool
}

// Lock is a lock that this process holds. Its methods may be called concurrently.
type Lock struct {
	Stack  string
	Region string

	store *Store
	mu    sync.Mutex
	info  LockInfo
	etag  string
	ended bool // true once the lock has been released or lost
}

// Info returns the lock's current content.
func (l *Lock) Info() LockInfo {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.info
}

// Acquire acquires the lock of a stack, or returns a *LockedError that identifies the holder.
//
// It does not take over an expired lock, because the holder may still be alive. cdkd, another deploy tool, uses the same lock files, and
// its releases up to 0.284 never renew them. The file does not say which release of cdkd wrote it.
//
// If the holder is a Slipway run, such as a deploy (see RunOfOwner), the caller can recover that run. If the holder is the caller's own
// run, the caller can use Attach.
func (s *Store) Acquire(ctx context.Context, stack, region, owner, operation string) (*Lock, error) {
	now := s.now()
	info := LockInfo{Owner: owner, Timestamp: now.UnixMilli(), ExpiresAt: now.Add(LockTTL).UnixMilli(), Operation: operation}
	body, err := pretty(info)
	if err != nil {
		return nil, fmt.Errorf("encoding the lock of stack %s: %w", stack, err)
	}
	// Retry if the lock disappears between the failed write and the read.
	for range 3 {
		etag, err := s.Objects.Put(ctx, s.LockKey(stack, region), body, objectstore.Condition{IfNoneMatch: true})
		if err == nil {
			return &Lock{Stack: stack, Region: partition.Region(region), store: s, info: info, etag: etag}, nil
		}
		if !errors.Is(err, objectstore.ErrPrecondition) {
			return nil, fmt.Errorf("locking stack %s in %s: %w", stack, partition.Region(region), err)
		}
		held, err := s.ReadLock(ctx, stack, region)
		if errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !held.Unreadable && held.LockInfo == info {
			return s.holding(held), nil
		}
		return nil, s.locked(held)
	}
	return nil, fmt.Errorf("locking stack %s in %s: the lock keeps appearing and vanishing: try again", stack, partition.Region(region))
}

// ReleaseIfHeld releases a lock if the given owner holds it. Unlike Attach, it believes at once that there is no lock, because a repeated
// release is normal. A lock that stays is removed by the next run of its stack.
func (s *Store) ReleaseIfHeld(ctx context.Context, stack, region, owner string) error {
	held, err := s.ReadLock(ctx, stack, region)
	switch {
	case errors.Is(err, ErrNotFound):
		return nil
	case err != nil:
		return err
	case held.Unreadable || held.Owner != owner:
		return nil
	}

	if err := s.holding(held).Release(ctx); !errors.Is(err, ErrLockLost) {
		return err
	}

	return nil
}

// Attach returns a Lock for a lock file that the given owner already holds. One deploy is carried out by many short-lived processes, and
// the later ones use Attach instead of Acquire. It returns ErrLockLost if the lock has another owner or does not exist.
func (s *Store) Attach(ctx context.Context, stack, region, owner string) (*Lock, error) {
	held, err := s.ReadLock(ctx, stack, region)
	if errors.Is(err, ErrNotFound) {
		held, err = s.ReadLock(objectstore.Expected(ctx), stack, region)
	}
	if errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("lock of stack %s in %s: it is gone: %w", stack, partition.Region(region), ErrLockLost)
	}
	if err != nil {
		return nil, err
	}
	if held.Unreadable || held.Owner != owner {
		return nil, fmt.Errorf("%w: %w", ErrLockLost, s.locked(held))
	}
	return s.holding(held), nil
}

// Renew extends the lock to LockTTL from now. It returns ErrLockLost if the caller no longer holds the lock. After any other error, Renew
// can be retried.
func (l *Lock) Renew(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	info := l.info
	info.ExpiresAt = l.store.now().Add(LockTTL).UnixMilli()
	body, err := pretty(info)
	if err != nil {
		return fmt.Errorf("encoding the lock of stack %s: %w", l.Stack, err)
	}
	return l.writeIfOwned(ctx, "renewing", func(etag string) error {
		newETag, err := l.store.Objects.Put(ctx, l.key(), body, objectstore.Condition{IfMatch: etag})
		if err == nil {
			l.info = info
			l.etag = newETag
		}
		return err
	}, false)
}

// Release releases the lock, and succeeds if it no longer exists. If another owner holds it, Release leaves it and returns ErrLockLost.
func (l *Lock) Release(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	err := l.writeIfOwned(ctx, "releasing", func(etag string) error {
		return l.store.Objects.Delete(ctx, l.key(), objectstore.Condition{IfMatch: etag})
	}, true)
	if err == nil {
		l.ended = true
	}
	return err
}

// writeIfOwned writes the stack's lock file, on the condition that its ETag is unchanged. The ETag can change even though the same deploy
// still holds the lock. An earlier attempt may have succeeded without a response, or another process of that deploy may have renewed the
// lock. If the condition fails, writeIfOwned therefore reads the lock again. It retries with the new ETag if the owner is still the same.
func (l *Lock) writeIfOwned(ctx context.Context, doing string, write func(etag string) error, goneIsFine bool) error {
	lost := func(why string) error {
		l.ended = true
		return fmt.Errorf("%s the lock of stack %s in %s: %s: %w", doing, l.Stack, l.Region, why, ErrLockLost)
	}
	if l.ended {
		if goneIsFine {
			return nil
		}
		return lost("it was given up or lost before")
	}
	for range 4 {
		err := write(l.etag)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, objectstore.ErrNotFound):
			if goneIsFine {
				return nil
			}
			return lost("it is gone")
		case !errors.Is(err, objectstore.ErrPrecondition):
			return fmt.Errorf("%s the lock of stack %s in %s: %w", doing, l.Stack, l.Region, err)
		}
		held, err := l.store.ReadLock(objectstore.Expected(ctx), l.Stack, l.Region)
		switch {
		case errors.Is(err, ErrNotFound) && goneIsFine:
			return nil
		case errors.Is(err, ErrNotFound):
			return lost("it is gone")
		case err != nil:
			return err
		case held.Unreadable || held.Owner != l.info.Owner || held.Timestamp != l.info.Timestamp:
			return lost("it is held by " + holder(held))
		}
		l.etag = held.ETag
	}
	return fmt.Errorf("%s the lock of stack %s in %s: it keeps changing under the same owner: try again", doing, l.Stack, l.Region)
}

func (l *Lock) key() string { return l.store.LockKey(l.Stack, l.Region) }

// ReadLock returns the current lock, or ErrNotFound.
func (s *Store) ReadLock(ctx context.Context, stack, region string) (StandingLock, error) {
	obj, err := s.Objects.Get(ctx, s.LockKey(stack, region))
	if errors.Is(err, objectstore.ErrNotFound) {
		return StandingLock{}, fmt.Errorf("lock of stack %s in %s: %w", stack, partition.Region(region), ErrNotFound)
	}
	if err != nil {
		return StandingLock{}, fmt.Errorf("reading the lock of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	held := StandingLock{Stack: stack, Region: partition.Region(region), ETag: obj.ETag}
	if !is(obj.Body, "an object") || json.Unmarshal(bytes.TrimSpace(obj.Body), &held.LockInfo) != nil {
		held.LockInfo = LockInfo{}
		held.Unreadable = true
	}
	return held, nil
}

// ForceUnlock removes the lock, even if it is unreadable. It returns the removed lock, or nil if there was none. State in format version 1
// has its lock under a different key. If the stack has such state for this region, ForceUnlock removes that lock too.
func (s *Store) ForceUnlock(ctx context.Context, stack, region string) (*StandingLock, error) {
	held, err := s.ReadLock(ctx, stack, region)
	found := err == nil
	if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	keys := []string{s.LockKey(stack, region)}
	legacy, err := s.Objects.Get(ctx, s.legacyStateKey(stack))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, fmt.Errorf("removing the lock of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	if of := legacyRegion(legacy.Body); err == nil && (of == "" || of == partition.Region(region)) {
		keys = append(keys, s.legacyLockKey(stack))
	}
	for _, key := range keys {
		if err := s.Objects.Delete(ctx, key, objectstore.Condition{}); err != nil {
			return nil, fmt.Errorf("removing the lock of stack %s in %s: %w", stack, partition.Region(region), err)
		}
	}
	if !found {
		return nil, nil
	}
	return &held, nil
}

// LockedRegions lists the regions in which the stack is locked, including those where a first deploy died before it saved state.
func (s *Store) LockedRegions(ctx context.Context, stack string) ([]string, error) {
	base := s.prefix() + "/" + stack + "/"
	infos, err := s.Objects.List(ctx, base, objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the locks of stack %s: %w", stack, err)
	}
	var regions []string
	for _, info := range infos {
		region, ok := strings.CutSuffix(strings.TrimPrefix(info.Key, base), "/"+layout.StackLock.Name())
		if ok && region != "" && !strings.Contains(region, "/") {
			regions = append(regions, region)
		}
	}
	sort.Strings(regions)
	return regions, nil
}

func (s *Store) holding(held StandingLock) *Lock {
	return &Lock{Stack: held.Stack, Region: held.Region, store: s, info: held.LockInfo, etag: held.ETag}
}

func (s *Store) locked(held StandingLock) *LockedError {
	return &LockedError{Holder: held.LockInfo, Stack: held.Stack, Region: held.Region, Standing: held, Now: s.now()}
}
