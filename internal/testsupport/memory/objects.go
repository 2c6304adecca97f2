// Package memory implements the store interfaces in memory, for tests and for the simulation, which needs thousands of stores. The zero
// value of a store is empty and ready to use.
package memory

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Objects is an objectstore.Store that keeps its objects in memory.
type Objects struct {
	// Now is the clock from which each written object gets its timestamp. The default is time.Now.
	Now     func() time.Time
	mu      sync.Mutex
	objects map[string]objectstore.Object
	// keys is the sorted list of all object keys.
	keys []string
}

// Clone returns an independent copy of the store.
func (m *Objects) Clone() *Objects {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &Objects{Now: m.Now, objects: maps.Clone(m.objects), keys: slices.Clone(m.keys)}
}

// Bodies returns the bodies of all objects below a prefix by key, so that a test can inspect what was written.
func (m *Objects) Bodies(prefix string) map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[string]string{}
	for key, o := range m.objects {
		if strings.HasPrefix(key, prefix) {
			out[key] = string(o.Body)
		}
	}
	return out
}

// check returns the error for a call with this context, key and condition, or nil if the call may proceed.
func (m *Objects) check(ctx context.Context, key string, cond objectstore.Condition) error {
	o, found := m.objects[key]
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case key == "" || len(key) > 1024 || !utf8.ValidString(key):
		return errors.New("a key is 1 to 1024 bytes of UTF-8")
	case cond.IfNoneMatch && cond.IfMatch != "":
		return errors.New("IfNoneMatch and IfMatch exclude each other")
	case cond.IfMatch != "" && !found:
		return objectstore.ErrNotFound
	case cond.IfMatch != "" && o.ETag != cond.IfMatch, cond.IfNoneMatch && found:
		return objectstore.ErrPrecondition
	}
	return nil
}

// Get implements objectstore.Store.
func (m *Objects) Get(ctx context.Context, key string) (objectstore.Object, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.check(ctx, key, objectstore.Condition{}); err != nil {
		return objectstore.Object{}, err
	}
	o, found := m.objects[key]
	if !found {
		return objectstore.Object{}, objectstore.ErrNotFound
	}
	o.Body = slices.Clone(o.Body)
	return o, nil
}

// Head implements objectstore.Store.
func (m *Objects) Head(ctx context.Context, key string) (objectstore.Info, error) {
	o, err := m.Get(ctx, key)
	return o.Info, err
}

// Put implements objectstore.Store. As in S3, the ETag is the digest of the body, so equal bodies have equal ETags.
func (m *Objects) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.check(ctx, key, cond); err != nil {
		return "", err
	}
	now := time.Now
	if m.Now != nil {
		now = m.Now
	}
	if m.objects == nil {
		m.objects = map[string]objectstore.Object{}
	}
	sum := md5.Sum(body)
	info := objectstore.Info{Key: key, ETag: `"` + hex.EncodeToString(sum[:]) + `"`, Size: int64(len(body)), LastModified: now()}
	m.objects[key] = objectstore.Object{Info: info, Body: slices.Clone(body)}
	if i, found := slices.BinarySearch(m.keys, key); !found {
		m.keys = slices.Insert(m.keys, i, key)
	}
	return info.ETag, nil
}

// Delete implements objectstore.Store.
func (m *Objects) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if cond.IfNoneMatch {
		return errors.New("IfNoneMatch has no meaning for a delete")
	}
	if err := m.check(ctx, key, cond); err != nil {
		return err
	}
	delete(m.objects, key)
	if i, found := slices.BinarySearch(m.keys, key); found {
		m.keys = slices.Delete(m.keys, i, i+1)
	}
	return nil
}

// List implements objectstore.Store.
func (m *Objects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	return bounds.Apply(prefix, slices.Collect(m.Scan(prefix, ""))), ctx.Err()
}

// Versioning implements objectstore.Store. The wrapper Versioned adds versions.
func (*Objects) Versioning() objectstore.Versioned { return nil }

// Scan yields the objects below a prefix in key order, starting after the given key. The store is locked during the iteration.
func (m *Objects) Scan(prefix, after string) iter.Seq[objectstore.Info] {
	return func(yield func(objectstore.Info) bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		first, _ := slices.BinarySearch(m.keys, max(prefix, after+"\x00"))
		for _, key := range m.keys[first:] {
			if !strings.HasPrefix(key, prefix) || !yield(m.objects[key].Info) {
				return
			}
		}
	}
}
