package behind

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

const (
	// lockTrustPeriod is how long this process assumes that it still holds a lock after last reading or writing the lock object. Writes during that
	// time are still conditional on the ETags that the process read.
	lockTrustPeriod = 10 * time.Second
	// briefCacheTTL is how long two kinds of read result stay cached: the absence of a signal to a run (a Sign object), and a file that was read
	// without holding its lock.
	briefCacheTTL = 2 * time.Second
)

// guard is a lock that this process holds, with a cache of the files that the lock protects.
type guard struct {
	// since is when the lock was acquired. A read before that time may have missed the previous holder's writes. The seen field is when the
	// lock was last known to be held.
	since, seen time.Time
	lock        cachedObject
	files       map[string]cachedObject
}

// cachedObject is a cached object, with the time at which the request for it began.
type cachedObject struct {
	object      objectstore.Object
	absent      bool
	requestedAt time.Time
}

func (k cachedObject) result() (objectstore.Object, error) {
	if k.absent {
		return objectstore.Object{}, objectstore.ErrNotFound
	}
	o := k.object
	o.Body = bytes.Clone(o.Body)
	return o, nil
}

// wall returns wall-clock time, because the monotonic clock stops while a machine sleeps.
func (s *writer) wall() time.Time { return s.clock.Now().UTC() }

// guardOf returns the guard of a group of files, or nil if this process does not hold the group's lock. If the group's name has no slash,
// such as "a", the lock of any group named "a/…" also guards it. The caller must hold mu, as must the callers of forget, unguard and
// renewed.
func (s *writer) guardOf(group string) *guard {
	if g := s.guards[group]; g != nil || strings.Contains(group, "/") {
		return g
	}
	first := ""
	for of := range s.guards {
		if strings.HasPrefix(of, group+"/") && (first == "" || of < first) {
			first = of
		}
	}
	if first == "" {
		return nil
	}
	return s.guards[first]
}

// forget drops every cached copy of a guarded file when this process changes the file. Several guards may each have a copy.
func (s *writer) forget(key string) {
	delete(s.unlockedReads, key)
	s.changed = s.wall()
	for _, g := range s.guards {
		delete(g.files, key)
	}
}

// readCached serves a read from the cache, if possible. If this process does not hold a file's lock, the cached copy must be more recent than
// the "age" argument.
func (s *writer) readCached(key string, age time.Duration) (k cachedObject, ok bool) {
	kind, of := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch kind {
	case Document:
		// Only the process that executes a run writes its documents. If this process executes the run and has not written the document, the
		// document does not exist.
		return cachedObject{absent: true}, !s.runCreatedAt[of].IsZero() && !s.takenOver[of] && !s.written[key]
	case Sign:
		// No other process knows of a run that was just created, so none can have sent the run a signal yet. A recent read that found no
		// signal is also reused.
		return cachedObject{absent: true}, !s.written[key] && s.wall().Sub(later(s.signalReadAt[key], s.runCreatedAt[of])) < briefCacheTTL
	case Lock, Guarded:
		g := s.guardOf(of)
		switch {
		case g == nil && kind == Guarded:
			k, ok = s.unlockedReads[key]
			return k, ok && s.wall().Sub(k.requestedAt) < age
		case g == nil || s.wall().Sub(g.seen) >= lockTrustPeriod:
			return k, false
		case kind == Lock:
			return g.lock, true
		}
		k, ok = g.files[key]
		return k, ok
	}
	return k, false
}

// cacheRead caches the result of a read that began at the given time.
func (s *writer) cacheRead(key string, asked time.Time, o *objectstore.Object, err error) {
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return
	}
	kind, of := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch kind {
	case Sign:
		if err != nil {
			s.signalReadAt[key] = asked
		}
	case Lock:
		g := s.guards[of]
		if g == nil || asked.Before(g.since) || s.latest[key] != nil {
			return // the result may be older than this process's last write
		}
		if err != nil || o.ETag != s.owned[key].etag {
			delete(s.guards, of) // another process holds the lock
			delete(s.owned, key)
			return
		}
		g.seen = later(g.seen, asked)
		o.ETag = s.owned[key].tag
	case Guarded:
		k := cachedObject{absent: err != nil, requestedAt: asked}
		if err == nil {
			k.object = *o
			k.object.Body = bytes.Clone(o.Body)
		}
		if g := s.guardOf(of); g == nil && !asked.Before(s.changed) {
			s.unlockedReads[key] = k
		} else if g != nil && !asked.Before(g.since) {
			g.files[key] = k
		}
	}
}

// unguard removes the guard of a lock that is being released. The files that the lock protected stay cached briefly.
func (s *writer) unguard(group, key string) {
	if g := s.guards[group]; g != nil && s.wall().Sub(g.seen) < lockTrustPeriod {
		for file, k := range g.files {
			k.requestedAt = s.wall()
			s.unlockedReads[file] = k
		}
	}
	delete(s.guards, group)
	delete(s.owned, key)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// renewed updates the cached body of a lock, and reports whether a write of the lock is already pending.
func (s *writer) renewed(group, key string, body []byte) bool {
	if g := s.guards[group]; g != nil {
		g.lock.object.Body, g.lock.object.Size = body, int64(len(body))
	}
	return slices.ContainsFunc(s.open, func(o *write) bool { return o.key == key })
}

// putGuarded writes a lock, or a file that a lock protects, and updates the cache.
func (s *Store) putGuarded(ctx context.Context, kind Kind, of, key string, body []byte, cond objectstore.Condition) (string, error) {
	asked := s.wall()
	etag, err := s.Store.Put(ctx, key, body, cond)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forget(key)
	written := cachedObject{object: objectstore.Object{Info: objectstore.Info{Key: key, ETag: etag, Size: int64(len(body))}, Body: bytes.Clone(body)}}
	switch g := s.guardOf(of); {
	case kind == Lock && err == nil:
		lock := s.newObject()
		lock.etag, written.object.ETag = etag, lock.tag
		clear(s.unlockedReads) // these files were read before the lock was taken
		s.guards[of] = &guard{since: s.wall(), seen: asked, lock: written, files: map[string]cachedObject{}}
		s.owned[key] = lock
		return lock.tag, nil
	case kind == Lock: // keep the guard, because another run of this process may hold the lock
	case g != nil && err == nil:
		g.files[key] = written
	case g != nil:
		// The write may have conflicted with another process, and that process may also have taken the lock.
		g.files = map[string]cachedObject{}
		g.seen = time.Time{}
	}
	return etag, err
}
