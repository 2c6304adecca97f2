// Package once caches immutable objects in memory, so that a process does not read them from a remote store repeatedly. All other objects
// pass through.
package once

import (
	"bytes"
	"context"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Store is an object store with a cache. Create one with New. It is safe for concurrent use.
type Store struct {
	objectstore.Store
	once func(key string) bool
	// maxSize is the size in bytes of the largest object that is cached.
	maxSize int
	cache   Memory
}

// New puts a cache in front of a store. The argument bytes is the size of the cache. Only immutable objects are cached, and the argument
// once reports whether a key names such an object. An immutable object is never overwritten, but it may be deleted.
func New(store objectstore.Store, bytes int, once func(key string) bool) *Store {
	return &Store{Store: store, once: once, maxSize: bytes / 4, cache: Memory{Half: bytes / 2}}
}

// Get implements objectstore.Store.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if !s.once(key) {
		return s.Store.Get(ctx, key)
	}
	if o, ok := s.cache.Get(key); ok && ctx.Err() == nil {
		return copied(o), nil
	}
	o, err := s.Store.Get(ctx, key)
	if err == nil {
		s.keep(key, o)
	}
	return o, err
}

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	etag, err := s.Store.Put(ctx, key, body, cond)
	// Cache the body only if the write succeeded. After a failed write, the next Get reads the store.
	if err == nil && s.once(key) {
		s.keep(key, objectstore.Object{Info: objectstore.Info{Key: key, ETag: etag, Size: int64(len(body))}, Body: body})
	}
	return etag, err
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	s.cache.Forget(key)
	return s.Store.Delete(ctx, key, cond)
}

func (s *Store) keep(key string, o objectstore.Object) {
	if len(o.Body) <= s.maxSize {
		s.cache.Put(key, copied(o))
	}
}

// copied returns o with a copy of its body, which the caller may modify.
func copied(o objectstore.Object) objectstore.Object {
	o.Body = bytes.Clone(o.Body)
	return o
}
