package behind

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// lockTrustPeriod is how long this process assumes that it still holds a lock after last reading or writing the lock object. Writes during that
	// time are still conditional on the ETags that the process read.
	lockTrustPeriod = 10 * time.Second
	// briefCacheTTL is how long the cache reuses the result of a read if no lock keeps other processes from changing the object. It applies
	// to a file that was read without holding the file's lock. It also applies to a read that found no signal for a run. (Other processes
	// signal a run by writing an object of kind Sign.)
	briefCacheTTL = 2 * time.Second
)

// guard is a lock that this process holds, with a cache of the files that the lock protects.
type guard struct {
	// since is when this process acquired the lock. A read that began earlier may have missed the previous holder's writes. The field "seen"
	// is the last time at which this process knew that it still held the lock.
	since, seen time.Time
	lock        cachedObject
	files       map[string]cachedObject
}

// holder returns the ID of the run that holds the lock, or "" if it is unknown. g may be nil.
func (g *guard) holder() string {
	var lock struct {
		Owner string `json:"owner"`
	}
	if g == nil || json.Unmarshal(g.lock.object.Body, &lock) != nil {
		return ""
	}

	runID, _ := layout.RunOfOwner(lock.Owner)
	return runID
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

// guardOf returns the held lock that protects a group of files, or nil if this process holds no such lock. A group without a slash in its
// name, such as "App", is also protected by the lock of any group under it, such as "App/us-east-1".
//
// The caller must hold mu. The same applies to forget, unguard and renewed.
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

// forget drops every cached copy of a file that this process has changed. Each held lock has its own cache, so there may be several copies.
func (s *writer) forget(key string) {
	delete(s.unlockedReads, key)
	s.changed = s.wall()
	s.changedAt[key] = s.changed
	for _, g := range s.guards {
		delete(g.files, key)
	}
}

// readCached returns the cached result for a key, if there is a usable one. Some files are protected by a lock. If this process does not
// hold the file's lock, the cached copy is usable only if it is younger than the argument age.
func (s *writer) readCached(key string, age time.Duration) (k cachedObject, ok bool) {
	kind, of := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch kind {
	case Document:
		// Documents are objects that are written once, and only by the process that executes their run. If this process executes the run and
		// has not written the document, the document can't exist.
		return cachedObject{absent: true}, !s.runCreatedAt[of].IsZero() && !s.takenOver[of] && !s.written[key]
	case Sign:
		// A Sign is a signal that another process may send to a run. Assume that there is none if a recent read found none. Assume the same if
		// the run was just created, because no other process knows of it yet.
		return cachedObject{absent: true}, !s.written[key] && s.wall().Sub(clock.Later(s.signalReadAt[key], s.runCreatedAt[of])) < briefCacheTTL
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

// refreshSign reads a Sign in the background once half of its cached absence has passed. A run that checks often then never waits for the
// store, and still never relies on a read that is older than briefCacheTTL.
func (s *writer) refreshSign(ctx context.Context, key string) {
	kind, run := s.kind(key)
	if kind != Sign {
		return
	}

	s.mu.Lock()
	asked := s.wall()
	due := !s.refreshing[key] && asked.Sub(clock.Later(s.signalReadAt[key], s.runCreatedAt[run])) >= briefCacheTTL/2
	if due {
		s.refreshing[key] = true
	}
	s.mu.Unlock()
	if !due {
		return
	}

	s.Do(func() {
		o, err := s.to.Get(context.WithoutCancel(ctx), key)
		s.cacheRead(key, asked, &o, err)

		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.refreshing, key)
	})
}

// cacheRead caches the result of a read that began at the given time. It does not cache a file that this process has changed since then,
// because the read may have returned the earlier content.
func (s *writer) cacheRead(key string, asked time.Time, o *objectstore.Object, err error) {
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return
	}
	kind, of := s.kind(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch kind {
	case Sign:
		if err == nil {
			s.written[key] = true
		} else {
			s.signalReadAt[key] = clock.Later(s.signalReadAt[key], asked)
		}
	case Lock:
		g := s.guards[of]
		if g == nil || asked.Before(g.since) || s.latest[key] != nil {
			// Ignore the result. Either this process does not hold the lock, or the read may have begun before this process last wrote the
			// lock file.
			return
		}
		if err != nil || o.ETag != s.owned[key].etag {
			delete(s.guards, of) // The lock is gone, or another process has taken it.
			delete(s.owned, key)
			return
		}
		g.seen = clock.Later(g.seen, asked)
		o.ETag = s.owned[key].tag
	case Guarded:
		k := cachedObject{absent: err != nil, requestedAt: asked}
		if err == nil {
			k.object = *o
			k.object.Body = bytes.Clone(o.Body)
		}
		if g := s.guardOf(of); g == nil && !asked.Before(s.changed) {
			s.unlockedReads[key] = k
		} else if g != nil && !asked.Before(g.since) && !asked.Before(s.changedAt[key]) {
			g.files[key] = k
		}
	}
}

// unguard records that this process is releasing the lock file with the given key. The files that the lock protected stay cached briefly.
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

// failedRelease is a delete of a lock file that has failed in the background.
type failedRelease struct {
	at  time.Time
	err error
}

// Unstored returns the errors of the files of versions that could not be written, by key. It returns each once. Call Flush first.
func (s *writer) Unstored() map[string]error {
	s.mu.Lock()
	defer s.mu.Unlock()

	failed := s.unstored
	s.unstored = map[string]error{}
	return failed
}

// Unreleased returns the errors of the lock files that could not be deleted since the given time, by key. Call Flush first.
func (s *writer) Unreleased(since time.Time) map[string]error {
	s.mu.Lock()
	defer s.mu.Unlock()
	errs := map[string]error{}
	for key, failed := range s.unreleased {
		if !failed.at.Before(since) {
			errs[key] = failed.err
		}
	}
	return errs
}

// renewed updates the cached copy of a lock file when this process extends the lock. It reports whether an earlier write of the lock file
// is still pending.
func (s *writer) renewed(group, key string, body []byte) bool {
	if g := s.guards[group]; g != nil {
		g.lock.object.Body, g.lock.object.Size = body, int64(len(body))
	}
	return slices.ContainsFunc(s.open, func(o *write) bool { return o.key == key })
}

// deleteGuarded deletes a file that a lock protects. It drops the cached copies afterwards, because another run of this process may have
// read the file while the request was in flight.
func (s *Store) deleteGuarded(ctx context.Context, key string, cond objectstore.Condition) error {
	err := s.Store.Delete(ctx, key, cond)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forget(key)
	return err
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
		clear(s.unlockedReads) // Files that were read before the lock was taken may be stale.
		s.guards[of] = &guard{since: s.wall(), seen: asked, lock: written, files: map[string]cachedObject{}}
		s.owned[key] = lock
		delete(s.unreleased, key)
		return lock.tag, nil
	// This attempt to take the lock failed. Keep the lock's entry in s.guards, because another run in this process may hold the lock.
	case kind == Lock:
	case g != nil && err == nil:
		g.files[key] = written
	case g != nil:
		// The write may have failed because another process has taken the lock and changed the file. Stop trusting the cache and the lock.
		g.files = map[string]cachedObject{}
		g.seen = time.Time{}
	}
	return etag, err
}
