package console

import (
	"slices"
	"sync"
)

// lruCache is a small LRU cache with a lock for each entry.
type lruCache[T any] struct {
	capacity int

	mu sync.Mutex
	// list holds the cache entries, most recently used first.
	list []*lruEntry[T]
}

type lruEntry[T any] struct {
	sync.Mutex
	id    string
	value T
}

// acquire locks and returns the cache entry for id, creating a zero entry if there is none. Other callers that request the same entry block
// until the returned function is called.
func (r *lruCache[T]) acquire(id string) (value *T, release func()) {
	k := &lruEntry[T]{id: id}
	r.mu.Lock()
	if i := slices.IndexFunc(r.list, func(k *lruEntry[T]) bool { return k.id == id }); i >= 0 {
		k = r.list[i]
		r.list = slices.Delete(r.list, i, i+1)
	}
	r.list = slices.Insert(r.list[:min(len(r.list), r.capacity-1)], 0, k)
	r.mu.Unlock()
	k.Lock()
	return &k.value, k.Unlock
}
