package deployed

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// unlistedFor is how long the file of a version may wait for its record, which the recovery of a run may still write.
const unlistedFor = 7 * 24 * time.Hour

// Needless returns the files of versions that no revert can use, and the records of the pruned stacks that have expired. listing has
// objects of any kind, from all state prefixes.
func Needless(ctx context.Context, objects objectstore.Store, listing []objectstore.Info, now time.Time) ([]objectstore.Info, error) {
	type owner struct {
		prefix string
		stack  addrs.StackRef
	}
	var owners []owner
	files := map[owner][]objectstore.Info{}
	for _, info := range listing {
		if layout.Lookup(info.Key) != layout.Version || now.Sub(info.LastModified) < unlistedFor {
			continue
		}

		stack, _ := VersionAt(info.Key)
		o := owner{layout.Version.Value(info.Key, "prefix"), stack}
		if files[o] == nil {
			owners = append(owners, o)
		}
		files[o] = append(files[o], info)
	}

	found, err := parallel.Map(owners, func(o owner) ([]objectstore.Info, error) {
		s := Store{States: stackstate.New(&state.Store{Objects: objects, Prefix: o.prefix}, nil)}
		read, err := s.get(ctx, s.Key(o.stack))
		switch {
		case err != nil || read.newer != nil:
			return nil, err
		case read.record != nil && read.record.Expired(now):
			// The files follow in a later collection, unless a deploy has changed the record meanwhile.
			return []objectstore.Info{{Key: s.Key(o.stack), ETag: read.etag}}, nil
		}
		return slices.DeleteFunc(files[o], func(info objectstore.Info) bool { return read.record.lists(layout.Version.Value(info.Key, "run")) }), nil
	})
	return slices.Concat(found...), err
}
