package once

import (
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// defaultHalf is the default size of each half of the cache (Memory.Half), in bytes.
const defaultHalf = 32 << 20

// Memory caches immutable objects that this process has written or read. When the cache is full, it evicts the half of its contents that
// was used less recently. The zero value is ready and safe for concurrent use. Callers must not modify the objects that it returns.
type Memory struct {
	// Half is the size limit in bytes of each half of the cache. One half holds the recently used objects, and the other half is evicted
	// when the first is full. The default is 32 MiB.
	Half int

	mu          sync.Mutex
	recent, old map[string]objectstore.Object
	// size is the total size in bytes of the more recently used half of the cache (the field recent).
	size int
}

// Get returns the cached object for a key.
func (m *Memory) Get(key string) (objectstore.Object, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o, ok := m.recent[key]; ok {
		return o, true
	}
	o, ok := m.old[key]
	if ok {
		m.add(key, o)
	}
	return o, ok
}

// Put caches an object.
func (m *Memory) Put(key string, o objectstore.Object) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.add(key, o)
}

// Forget drops an object that was removed.
func (m *Memory) Forget(key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size -= len(m.recent[key].Body)
	delete(m.recent, key)
	delete(m.old, key)
}

func (m *Memory) add(key string, o objectstore.Object) {
	half := m.Half
	if half == 0 {
		half = defaultHalf
	}
	if m.size+len(o.Body) > half || m.recent == nil {
		m.old = m.recent
		m.recent = map[string]objectstore.Object{}
		m.size = 0
	}
	if _, ok := m.recent[key]; !ok {
		m.size += len(o.Body)
	}
	m.recent[key] = o
}
