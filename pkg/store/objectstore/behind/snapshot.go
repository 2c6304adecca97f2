package behind

import (
	"bytes"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// A snapshot caches the results of concurrent reads whose context comes from storecall.Snapshot. A command makes these reads to compute its
// plan. The deploy that follows reuses the results for two seconds (briefCacheTTL). That is safe, because the deploy could equally have
// made the reads itself and then stalled for two seconds. The first synchronous write discards the snapshot. That write is normally the
// attempt to take a lock.

// listingKey returns the cache key for the fact that a listing of the prefix found no objects. It is a key of s.snapshot, the cache of
// recent reads.
func listingKey(prefix string) string { return "\x00" + prefix }

// addToSnapshot adds the result of a read to the short-lived cache of recent reads. The read began at the time "asked". For a lock file,
// only the result "not found" is cached.
func (s *writer) addToSnapshot(key string, asked time.Time, o objectstore.Object, err error) {
	absent := errors.Is(err, objectstore.ErrNotFound)
	kind, _ := s.kind(key)
	o.Body = bytes.Clone(o.Body)
	s.setInSnapshot(key, cachedObject{object: o, absent: absent, requestedAt: asked}, absent || err == nil && kind != Lock)
}

// addListingToSnapshot caches the result of a listing, but only if the listing found no objects.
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

// inSnapshot returns the cached result of an earlier read of the key, if that read is more recent than briefCacheTTL.
func (s *writer) inSnapshot(key string) (k cachedObject, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k, ok = s.snapshot[key]
	return k, ok && s.wall().Sub(k.requestedAt) < briefCacheTTL
}

// outdateSnapshot discards the cached reads that a synchronous write may have made stale. It applies to a failed write too.
func (s *writer) outdateSnapshot(kind Kind, key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wrote = s.wall()
	delete(s.snapshot, key)
	if kind != Listed && kind != Private {
		clear(s.snapshot)
	}
}
