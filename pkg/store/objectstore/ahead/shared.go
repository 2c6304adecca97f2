package ahead

import (
	"bytes"
	"context"
	"errors"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Shared lets the parts of one step share their reads, so that the step reads each object once. It is for a step that takes no lock and
// waits for no other writer. An object is read again after the step has written it, and if a context requires fresh reads.
//
// The zero value is ready to use, and safe for concurrent use.
type Shared struct {
	mu sync.Mutex
	of map[string]*prefetch
}

type sharedKey struct{}

// In returns a context whose reads are shared.
func (s *Shared) In(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedKey{}, s)
}

func sharedOf(ctx context.Context) *Shared {
	s, _ := ctx.Value(sharedKey{}).(*Shared)
	return s
}

// get returns the result of the first read of a key. A read that has failed is not kept.
func (s *Shared) get(ctx context.Context, store objectstore.Store, key string) (objectstore.Object, error) {
	s.mu.Lock()
	one, started := s.of[key]
	if !started {
		if s.of == nil {
			s.of = map[string]*prefetch{}
		}
		one = &prefetch{done: make(chan struct{})}
		s.of[key] = one
	}
	s.mu.Unlock()
	if !started {
		one.run(func() { one.object, one.err = store.Get(ctx, key) })
	}
	o, err := one.result(ctx)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		s.forget(key)
		if started && ctx.Err() == nil {
			return store.Get(ctx, key) // The first reader's context may have ended.
		}
	}
	o.Body = bytes.Clone(o.Body)
	return o, err
}

// forget discards the read of a key. s may be nil.
func (s *Shared) forget(key string) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.of, key)
	}
}
