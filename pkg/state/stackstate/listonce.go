package stackstate

import (
	"context"
	"slices"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// ListingOnce returns a bucket that repeats the result of its first listing of each prefix. It is for one check that searches the bucket
// on behalf of many stacks, and that writes nothing.
func (b Bucket) ListingOnce() Bucket {
	store := *b.shared
	store.Objects = &listedOnce{Store: store.Objects}
	return New(&store, b.runs)
}

type listedOnce struct {
	objectstore.Store
	byPrefix sync.Map
}

// List implements objectstore.Store. A later listing of a prefix has only the keys that were within the bounds of the first one.
func (s *listedOnce) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	if known, ok := s.byPrefix.Load(prefix); ok {
		return bounds.Apply(prefix, slices.Clone(known.([]objectstore.Info))), nil
	}
	infos, err := s.Store.List(ctx, prefix, bounds)
	if err == nil {
		s.byPrefix.Store(prefix, slices.Clone(infos))
	}
	return infos, err
}
