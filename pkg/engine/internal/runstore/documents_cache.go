package runstore

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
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
type DocumentCache struct{ files fileCache }

// Request returns the request of a deployment.
func (c *DocumentCache) Request(ctx context.Context, s objectstore.Store, runID string) (request.Request, error) {
	return getDocument[request.Request](ctx, c, s, RequestKey(runID))
}

// Views returns the plans that a run has shown.
func (c *DocumentCache) Views(ctx context.Context, s objectstore.Store, runID string) (PlanViews, error) {
	return getDocument[PlanViews](ctx, c, s, ViewsKey(runID))
}

func getDocument[T any](ctx context.Context, c *DocumentCache, s objectstore.Store, key string) (v T, _ error) {
	if c == nil {
		err := Get(ctx, s, key, &v)
		return v, err
	}
	return getCached[T](ctx, &c.files, eviction{maxFiles: maxCachedDocuments, maxBytes: maxCachedBytes, byUse: true}, s, key)
}
