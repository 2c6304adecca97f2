package behind

import (
	"bytes"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// A snapshot is the results of a set of concurrent reads made with fresh.Snapshot. A command takes a snapshot to compute its plan, and the
// deploy that follows reuses the results for two seconds (briefCacheTTL). Reusing them is as safe as if the deploy had made the
// reads itself and had then been delayed. The first synchronous write, which is normally the attempt to take a lock, discards the
// snapshot.

// listingKey returns the key under which a snapshot records that a listing was empty.
func listingKey(prefix string) string { return "\x00" + prefix }

// addToSnapshot records the result of a read that began at the given time. A lock that exists is never served from the snapshot.
func (s *writer) addToSnapshot(key string, asked time.Time, o objectstore.Object, err error) {
	absent := errors.Is(err, objectstore.ErrNotFound)
	kind, _ := s.kind(key)
	o.Body = bytes.Clone(o.Body)
	s.setInSnapshot(key, cachedObject{object: o, absent: absent, requestedAt: asked}, absent || err == nil && kind != Lock)
}

// addListingToSnapshot records a listing if it was empty.
func (s *writer) addListingToSnapshot(prefix string, asked time.Time, empty bool) {
	s.setInSnapshot(listingKey(prefix), cachedObject{absent: true, requestedAt: asked}, empty)
}

func (s *writer) setInSnapshot(key string, k cachedObject, usable bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.snapshot, key)
	if usable && k.requestedAt.After(s.wrote) && len(s.guards) == 0 {
		s.snapshot[key] = k
	}
}

// inSnapshot returns the snapshot's result for a key, if that result is recent.
func (s *writer) inSnapshot(key string) (k cachedObject, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k, ok = s.snapshot[key]
	return k, ok && s.wall().Sub(k.requestedAt) < briefCacheTTL
}

// outdateSnapshot discards the results that a synchronous write may have made stale, even if that write has failed.
func (s *writer) outdateSnapshot(kind Kind, key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wrote = s.wall()
	delete(s.snapshot, key)
	if kind != Listed && kind != Private {
		clear(s.snapshot)
	}
}
