package once

import (
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// generation is the default of Memory.Half.
const generation = 32 << 20

// Memory caches immutable objects that this process has written or read. When it is full, it evicts the less recently used half. The zero
// value is ready and safe for concurrent use. Callers must not modify the objects that it returns.
type Memory struct {
	// Half is how many bytes are kept before the older half is forgotten, 0 for 32 MiB.
	Half int

	mu         sync.Mutex
	young, old map[string]objectstore.Object
	size       int // of young, in bytes
}

// Get returns what is kept under a key.
func (m *Memory) Get(key string) (objectstore.Object, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o, ok := m.young[key]; ok {
		return o, true
	}
	o, ok := m.old[key]
	if ok {
		m.add(key, o)
	}
	return o, ok
}

// Put keeps an object.
func (m *Memory) Put(key string, o objectstore.Object) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.add(key, o)
}

// Forget drops an object that was removed.
func (m *Memory) Forget(key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size -= len(m.young[key].Body)
	delete(m.young, key)
	delete(m.old, key)
}

func (m *Memory) add(key string, o objectstore.Object) {
	half := m.Half
	if half == 0 {
		half = generation
	}
	if m.size+len(o.Body) > half || m.young == nil {
		m.young, m.old, m.size = map[string]objectstore.Object{}, m.young, 0
	}
	if _, ok := m.young[key]; !ok {
		m.size += len(o.Body)
	}
	m.young[key] = o
}
