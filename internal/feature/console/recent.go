package console

import (
	"slices"
	"sync"
)

// recent is a small LRU cache with a lock for each entry.
type recent[T any] struct {
	most int

	mu   sync.Mutex
	list []*kept[T] // most recently used first
}

type kept[T any] struct {
	sync.Mutex
	id    string
	value T
}

// hold locks and returns the cache entry for id, creating a zero entry if there is none. Other callers that request the same entry block
// until the returned function is called.
func (r *recent[T]) hold(id string) (value *T, release func()) {
	k := &kept[T]{id: id}
	r.mu.Lock()
	if i := slices.IndexFunc(r.list, func(k *kept[T]) bool { return k.id == id }); i >= 0 {
		k = r.list[i]
		r.list = slices.Delete(r.list, i, i+1)
	}
	r.list = slices.Insert(r.list[:min(len(r.list), r.most-1)], 0, k)
	r.mu.Unlock()
	k.Lock()
	return &k.value, k.Unlock
}
