// Package overlay has an object store that reads from another store, and keeps its own writes in memory.
package overlay

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// maxKey is the size limit of a key in S3, in bytes.
const maxKey = 1024

// Store is an objectstore.Store that never writes to Base. Its reads see its own writes and deletes. It is safe for concurrent use.
type Store struct {
	Base objectstore.Store
	// Clock gives each write its LastModified time, which stays zero if Clock is nil.
	Clock clock.Clock
	// Private reports whether a key, or every key with that prefix, is never looked up in Base. It may be nil.
	Private func(key string) bool
	// Unchecked may be set for a store that has only one writer. The store then checks no conditions, so that no write reads Base, and a
	// written object has the ETag that Unchecked returns for the condition of its write.
	Unchecked func(cond objectstore.Condition) (etag string)

	mu sync.Mutex
	// written has nil for a deleted object.
	written map[string]*objectstore.Object
}

var _ objectstore.Store = (*Store)(nil)

func (s *Store) isPrivate(key string) bool { return s.Private != nil && s.Private(key) }

// inMemory returns the object that memory has for a key, or nil if there is none. If decided is false, Base has to be read.
func (s *Store) inMemory(key string) (o *objectstore.Object, decided bool) {
	s.mu.Lock()
	o, decided = s.written[key]
	s.mu.Unlock()
	return o, decided || s.isPrivate(key)
}

// Get implements objectstore.Store.
func (s *Store) Get(ctx context.Context, key string) (objectstore.Object, error) {
	o, decided := s.inMemory(key)
	switch {
	case ctx.Err() != nil:
		return objectstore.Object{}, ctx.Err()
	case !decided:
		return s.Base.Get(ctx, key)
	case o == nil:
		return objectstore.Object{}, objectstore.ErrNotFound
	}
	return objectstore.Object{Info: o.Info, Body: slices.Clone(o.Body)}, nil
}

// Head implements objectstore.Store.
func (s *Store) Head(ctx context.Context, key string) (objectstore.Info, error) {
	if _, decided := s.inMemory(key); !decided {
		return s.Base.Head(ctx, key)
	}
	o, err := s.Get(ctx, key)
	return o.Info, err
}

// Put implements objectstore.Store.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	info := objectstore.Info{Key: key, Size: int64(len(body))}
	if s.Unchecked != nil {
		info.ETag = s.Unchecked(cond)
	} else {
		info.ETag = fmt.Sprintf(`"%x"`, sha256.Sum256(body))
	}
	if s.Clock != nil {
		info.LastModified = s.Clock.Now()
	}
	if err := s.write(ctx, key, &objectstore.Object{Info: info, Body: slices.Clone(body)}, cond); err != nil {
		return "", err
	}
	return info.ETag, nil
}

// Delete implements objectstore.Store.
func (s *Store) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	if cond.IfNoneMatch {
		return errors.New("IfNoneMatch has no meaning for a delete")
	}
	return s.write(ctx, key, nil, cond)
}

// write stores an object, or deletes it if o is nil. It reads Base only to check a condition.
func (s *Store) write(ctx context.Context, key string, o *objectstore.Object, cond objectstore.Condition) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case key == "" || len(key) > maxKey || !utf8.ValidString(key):
		return fmt.Errorf("%q is not a valid key", key)
	case cond.IfNoneMatch && cond.IfMatch != "":
		return errors.New("IfNoneMatch and IfMatch exclude each other")
	}
	if s.Unchecked != nil {
		cond = objectstore.Condition{}
	}
	var current objectstore.Info
	if cond.HasPrecondition() {
		var err error
		if current, err = s.Head(ctx, key); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Another write may have come since the read.
	if latest, written := s.written[key]; latest != nil {
		current = latest.Info
	} else if written {
		current = objectstore.Info{}
	}
	switch exists := current.ETag != ""; {
	case cond.IfMatch != "" && !exists:
		return objectstore.ErrNotFound
	case cond.IfMatch != "" && cond.IfMatch != current.ETag, cond.IfNoneMatch && exists:
		return objectstore.ErrPrecondition
	}
	if s.written == nil {
		s.written = map[string]*objectstore.Object{}
	}
	s.written[key] = o
	return nil
}

// List implements objectstore.Store.
func (s *Store) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	own := s.below(prefix)
	var infos []objectstore.Info
	if !s.isPrivate(prefix) {
		var err error
		// Each of the store's own writes may hide an object of Base.
		if infos, err = s.Base.List(ctx, prefix, bounds.Widen(len(own))); err != nil {
			return nil, err
		}
	}
	infos = slices.DeleteFunc(slices.Clone(infos), func(info objectstore.Info) bool {
		_, hidden := own[info.Key]
		return hidden || s.isPrivate(info.Key)
	})
	for _, o := range own {
		if o != nil {
			infos = append(infos, o.Info)
		}
	}
	slices.SortFunc(infos, func(a, b objectstore.Info) int { return strings.Compare(a.Key, b.Key) })
	return bounds.Apply(prefix, infos), ctx.Err()
}

// Versioning implements objectstore.Store. It hides the versions of Base, because a caller could delete them.
func (*Store) Versioning() objectstore.Versioned { return nil }

// below returns the writes and deletes of the keys with a prefix.
func (s *Store) below(prefix string) map[string]*objectstore.Object {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string]*objectstore.Object{}
	for key, o := range s.written {
		if strings.HasPrefix(key, prefix) {
			found[key] = o
		}
	}
	return found
}
