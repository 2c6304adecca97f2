package stackstate

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Draft is a bucket whose writes stay in memory, so that a plan can start from state that is not saved yet. Once it has been written, it is
// safe for concurrent reads.
type Draft struct{ Bucket }

// Draft returns a draft that begins with the bucket's contents.
func (b Bucket) Draft() Draft {
	return Draft{b.Through(func(below objectstore.Store) objectstore.Store {
		return drafted{Store: below, written: map[string]*objectstore.Object{}}
	})}
}

// Writer returns a writer that needs no lock.
func (d Draft) Writer(at runlog.StateAddress) Writer { return Writer{Files: d.Of(at)} }

// drafted is the store of a Draft. A deleted object is nil in written. It checks no conditions, because it has only one writer.
type drafted struct {
	objectstore.Store
	written map[string]*objectstore.Object
}

// Get implements objectstore.Store.
func (s drafted) Get(ctx context.Context, key string) (objectstore.Object, error) {
	obj, written := s.written[key]
	switch {
	case !written:
		return s.Store.Get(ctx, key)
	case obj == nil:
		return objectstore.Object{}, objectstore.ErrNotFound
	}
	return objectstore.Object{Info: obj.Info, Body: slices.Clone(obj.Body)}, nil
}

// Head implements objectstore.Store.
func (s drafted) Head(ctx context.Context, key string) (objectstore.Info, error) {
	if _, written := s.written[key]; !written {
		return s.Store.Head(ctx, key)
	}
	obj, err := s.Get(ctx, key)
	return obj.Info, err
}

// Put implements objectstore.Store.
func (s drafted) Put(_ context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	etag := "draft of " + cond.IfMatch // A plan that was made from it is then stale if the stored object changes.
	s.written[key] = &objectstore.Object{Info: objectstore.Info{Key: key, ETag: etag, Size: int64(len(body))}, Body: body}
	return etag, nil
}

// Delete implements objectstore.Store.
func (s drafted) Delete(_ context.Context, key string, _ objectstore.Condition) error {
	s.written[key] = nil
	return nil
}

// List implements objectstore.Store.
func (s drafted) List(ctx context.Context, prefix string) ([]objectstore.Info, error) {
	infos, err := s.Store.List(ctx, prefix)
	infos = slices.DeleteFunc(slices.Clone(infos), func(info objectstore.Info) bool {
		_, written := s.written[info.Key]
		return written
	})
	for key, obj := range s.written {
		if obj != nil && strings.HasPrefix(key, prefix) {
			infos = append(infos, obj.Info)
		}
	}
	slices.SortFunc(infos, func(a, b objectstore.Info) int { return strings.Compare(a.Key, b.Key) })
	return infos, err
}
