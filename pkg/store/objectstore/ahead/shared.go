package ahead

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Shared lets the parts of one step share their reads, so that the step reads each object once. It is for a step that takes no lock and
// waits for no other writer. An object is read again after the step has written it, and if a context requires fresh reads.
//
// The zero value is ready to use, and safe for concurrent use.
type Shared struct {
	// Listings makes equal listings shared too. It is only for a step that writes nothing.
	Listings bool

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
	one, started := s.once(key, func(into *prefetch) { into.object, into.err = store.Get(ctx, key) })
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

// list returns the result of the first listing with the same arguments.
func (s *Shared) list(ctx context.Context, store objectstore.Store, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	key := listingKey(fmt.Sprintf("%q %#v", prefix, bounds))
	one, _ := s.once(key, func(into *prefetch) { into.list, into.err = store.List(ctx, prefix, bounds) })

	if _, err := one.result(ctx); err != nil {
		s.forget(key)
		return nil, err
	}

	return slices.Clone(one.list), nil
}

// once calls read, unless a read with the same key has started.
func (s *Shared) once(key string, read func(into *prefetch)) (one *prefetch, started bool) {
	s.mu.Lock()
	one, started = s.of[key]
	if !started {
		if s.of == nil {
			s.of = map[string]*prefetch{}
		}
		one = &prefetch{done: make(chan struct{})}
		s.of[key] = one
	}
	s.mu.Unlock()

	if !started {
		one.run(func() { read(one) })
	}

	return one, started
}

// forget discards the read of a key. s may be nil.
func (s *Shared) forget(key string) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.of, key)
	}
}
