package runstore

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// fileCache caches decoded files that never change. The zero value is ready to use, and safe for concurrent use.
type fileCache struct {
	mu   sync.Mutex
	last []cachedFile // the next to be evicted is first
	// decoding lets only the first of several concurrent readers decode a file.
	decoding sync.Mutex
}

type cachedFile struct {
	key   string
	size  int
	value any
}

// eviction says which files a fileCache keeps. It keeps the newest file whatever its size.
type eviction struct {
	maxFiles, maxBytes int
	// byUse evicts the file that was used least recently, and not the one that was added first.
	byUse bool
}

// getCached is Get through the cache. It caches no error, so a file that is absent is looked for again.
func getCached[T any](ctx context.Context, c *fileCache, e eviction, s objectstore.Store, key string) (v T, _ error) {
	if known, ok := c.get(e, key).(T); ok {
		return known, nil
	}
	obj, err := s.Get(ctx, key)
	if err != nil {
		return v, fmt.Errorf("reading %s: %w", key, err)
	}
	c.decoding.Lock()
	defer c.decoding.Unlock()
	if known, ok := c.get(e, key).(T); ok {
		return known, nil
	}
	if err := Decode(key, obj.Body, &v); err != nil {
		return v, err
	}
	c.put(e, cachedFile{key: key, size: len(obj.Body), value: v})
	return v, nil
}

// get returns nil if the file is not cached.
func (c *fileCache) get(e eviction, key string) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.last, func(f cachedFile) bool { return f.key == key })
	if i < 0 {
		return nil
	}
	f := c.last[i]
	if e.byUse {
		c.last = append(slices.Delete(c.last, i, i+1), f)
	}
	return f.value
}

func (c *fileCache) put(e eviction, f cachedFile) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = slices.DeleteFunc(c.last, func(older cachedFile) bool { return older.key == f.key })
	size := f.size
	for i, older := range slices.Backward(c.last) {
		size += older.size
		if size > e.maxBytes || len(c.last)-i >= e.maxFiles {
			c.last = slices.Delete(c.last, 0, i+1)
			break
		}
	}
	c.last = append(c.last, f)
}
