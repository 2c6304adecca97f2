package runstore

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
)

// A DocumentCache holds at most this many documents and bytes of their JSON. It keeps the newest document whatever its size.
const (
	maxCachedDocuments = 32
	maxCachedBytes     = 16 << 20
)

// DocumentCache caches the decoded documents that describe all stacks of a deployment, and that never change. Without it, the work of
// each stack and asset would grow with the size of the deployment. Callers must not change what it returns.
//
// The zero value is ready to use, and safe for concurrent use. A nil cache reads the document each time.
type DocumentCache struct {
	mu   sync.Mutex
	last []cachedDocument // the most recently used one is last
	// decoding lets only the first of several concurrent readers decode a document.
	decoding sync.Mutex
}

type cachedDocument struct {
	key   string
	size  int
	value any
}

// Request returns the request of a deployment.
func (c *DocumentCache) Request(ctx context.Context, s objectstore.Store, runID string) (request.Request, error) {
	return getCached[request.Request](ctx, c, s, RequestKey(runID))
}

// Views returns the plans that a run has shown.
func (c *DocumentCache) Views(ctx context.Context, s objectstore.Store, runID string) (PlanViews, error) {
	return getCached[PlanViews](ctx, c, s, ViewsKey(runID))
}

// getCached is Get through the cache. It caches no error, so a document that is absent is looked for again.
func getCached[T any](ctx context.Context, c *DocumentCache, s objectstore.Store, key string) (v T, _ error) {
	if c == nil {
		err := Get(ctx, s, key, &v)
		return v, err
	}
	if known, ok := c.get(key).(T); ok {
		return known, nil
	}
	obj, err := s.Get(ctx, key)
	if err != nil {
		return v, fmt.Errorf("reading %s: %w", key, err)
	}
	c.decoding.Lock()
	defer c.decoding.Unlock()
	if known, ok := c.get(key).(T); ok {
		return known, nil
	}
	if err := Decode(key, obj.Body, &v); err != nil {
		return v, err
	}
	c.put(cachedDocument{key: key, size: len(obj.Body), value: v})
	return v, nil
}

// get returns nil if the document is not cached.
func (c *DocumentCache) get(key string) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.last, func(d cachedDocument) bool { return d.key == key })
	if i < 0 {
		return nil
	}
	d := c.last[i]
	c.last = append(slices.Delete(c.last, i, i+1), d)
	return d.value
}

func (c *DocumentCache) put(d cachedDocument) {
	c.mu.Lock()
	defer c.mu.Unlock()
	size := d.size
	for i, older := range slices.Backward(c.last) {
		size += older.size
		if size > maxCachedBytes || len(c.last)-i >= maxCachedDocuments {
			c.last = slices.Delete(c.last, 0, i+1)
			break
		}
	}
	c.last = append(c.last, d)
}
