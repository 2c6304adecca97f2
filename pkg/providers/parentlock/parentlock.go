// Package parentlock lets the operations that change one parent resource take turns. AWS accepts one write at a time for some parents, such
// as an API or a function's policy.
//
// The engine knows an operation's parent, and only the provider knows which of its requests are writes. So the engine puts the parent's
// lock into the context, and the provider takes it around its writes. Lookups, reads and waits for a change to propagate need no lock.
package parentlock

import (
	"context"
	"sync"
	"time"
)

// patience is the longest wait for a lock. It is less than the spare time of an operation's lease. A write then goes ahead without the
// lock, because the worst outcome is a conflict, which is retried.
const patience = 20 * time.Second

// Set has a lock for each parent. A lock is granted in the order of the requests. The zero value is ready to use, and a Set is safe for
// concurrent use.
type Set struct {
	mu    sync.Mutex
	locks map[string]*lock
}

type lock struct {
	held chan struct{}
	// users counts the holder and those that wait.
	users int
}

type contextKey struct{}

type binding struct {
	set      *Set
	parent   string
	released func()
}

// Bind returns a context in which Take takes the lock of a parent. released is called after each release.
func (s *Set) Bind(ctx context.Context, parent string, released func()) context.Context {
	return context.WithValue(ctx, contextKey{}, binding{s, parent, released})
}

// Take waits for the lock of the context's parent, and returns the idempotent function that releases it. It returns at once if the context
// has no parent, and returns without the lock if the context ends. The lock is not reentrant.
func Take(ctx context.Context) (release func()) {
	b, bound := ctx.Value(contextKey{}).(binding)
	if !bound {
		return func() {}
	}
	l := b.set.use(b.parent, 1)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	held := false
	select {
	case l.held <- struct{}{}:
		held = true
	case <-ctx.Done():
	}
	return sync.OnceFunc(func() {
		if held {
			<-l.held
		}
		b.set.use(b.parent, -1)
		b.released()
	})
}

// use adds n to the users of a parent's lock, and forgets a lock that has none.
func (s *Set) use(parent string, n int) *lock {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.locks[parent]
	if l == nil {
		if s.locks == nil {
			s.locks = map[string]*lock{}
		}
		l = &lock{held: make(chan struct{}, 1)}
		s.locks[parent] = l
	}
	l.users += n
	if l.users == 0 {
		delete(s.locks, parent)
	}
	return l
}
