package objectstore

import "sync"

// maxByETag limits the entries of a ByETag, which never learns that an object was deleted. It is several times the number of stacks of a
// large company.
const maxByETag = 20000

// ByETag caches a value that is derived from the content of an object, for one version of each object. The zero value is ready to use, and
// safe for concurrent use.
type ByETag[K comparable, V any] struct {
	mu sync.Mutex
	of map[K]tagged[V]
}

type tagged[V any] struct {
	etag  string
	value V
}

// Get returns the value of an object, if it was derived from the version with this ETag.
func (c *ByETag[K, V]) Get(object K, etag string) (value V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.of[object]
	if etag == "" || known.etag != etag {
		return value, false
	}
	return known.value, true
}

// Put caches a value. etag must come from the read that the value was derived from, and not from an earlier listing.
func (c *ByETag[K, V]) Put(object K, etag string, value V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil || len(c.of) >= maxByETag {
		c.of = map[K]tagged[V]{}
	}
	c.of[object] = tagged[V]{etag: etag, value: value}
}
