package statebucket

import (
	"context"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Store gives access to the state bucket, and can be used before Slipway has found out which bucket that is. The search for the bucket runs
// in the background, and every call waits for it to finish. If the search fails, the next call searches again.
type Store struct {
	find func(context.Context) (objectstore.Store, Found, error)

	mu      sync.Mutex
	current *search
}

var _ objectstore.Store = (*Store)(nil)

type search struct {
	done  chan struct{}
	store objectstore.Store
	found Found
	err   error
}

// NewStore returns a Store, and starts searching for the state bucket in the background by calling find. The search uses the values of ctx,
// but continues if ctx is cancelled.
func NewStore(ctx context.Context, find func(context.Context) (objectstore.Store, Found, error)) *Store {
	s := &Store{find: find}
	s.begin(ctx)
	return s
}

// begin starts searching for the state bucket in the background. The caller must hold mu, unless no other goroutine can use s yet.
func (s *Store) begin(ctx context.Context) *search {
	looking := &search{done: make(chan struct{})}
	s.current = looking
	go func() {
		defer close(looking.done)
		looking.store, looking.found, looking.err = s.find(context.WithoutCancel(ctx))
	}()
	return looking
}

// Found waits until the search for the state bucket has finished, and returns its result.
func (s *Store) Found(ctx context.Context) (Found, error) {
	_, found, err := s.wait(ctx)
	return found, err
}

func (s *Store) wait(ctx context.Context) (objectstore.Store, Found, error) {
	s.mu.Lock()
	looking := s.current
	if looking == nil {
		looking = s.begin(ctx)
	}
	s.mu.Unlock()
	select {
	case <-looking.done:
	case <-ctx.Done():
		return nil, Found{}, ctx.Err()
	}
	if looking.err != nil {
		s.mu.Lock()
		if s.current == looking {
			s.current = nil
		}
		s.mu.Unlock()
	}
	return looking.store, looking.found, looking.err
}

// Get implements objectstore.Store.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	store, _, err := s.wait(ctx)
	if err != nil {
		return objectstore.Object{}, err
	}
	return store.Get(ctx, key)
}

// Head implements objectstore.Store.
func (s *Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	store, _, err := s.wait(ctx)
	if err != nil {
		return objectstore.Info{}, err
	}
	return store.Head(ctx, key)
}

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	store, _, err := s.wait(ctx)
	if err != nil {
		return "", err
	}
	return store.Put(ctx, key, body, cond)
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	store, _, err := s.wait(ctx)
	if err != nil {
		return err
	}
	return store.Delete(ctx, key, cond)
}

// List implements objectstore.Store.
func (s *Store) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	store, _, err := s.wait(ctx)
	if err != nil {
		return nil, err
	}
	return store.List(ctx, prefix, bounds)
}

// Versioning implements objectstore.Store. It offers no versions, because the bucket may not have been found yet.
func (*Store) Versioning() objectstore.Versioned { return nil }
