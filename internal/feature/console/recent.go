package console

import (
	"slices"
	"sync"
)

// recent keeps what has been read of the few things that were last looked at.
type recent[T any] struct {
	most int

	mu   sync.Mutex
	list []*kept[T] // the latest first
}

type kept[T any] struct {
	sync.Mutex
	id    string
	value T
}

// hold returns what is kept under an id, at first the zero value. Others wait for it until release is called.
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
