// Package listing lists a part of the keys below a prefix.
//
// The object store's released List method takes only a prefix, so the bounds of a listing are passed in the context,
// which also reaches through wrappers. The S3 store uses them to request fewer pages. A store may ignore them, because
// List applies them to its result.
package listing

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
)

// Bounds say which keys a listing leaves out. The zero value leaves out none.
type Bounds struct {
	// Folders are prefixes whose keys are left out. Skipping a folder costs at most one page, however many keys it has.
	Folders []string
	// Delimiter leaves out the keys that contain it after the prefix. S3 rolls such keys up into common prefixes, each
	// of which takes one entry of a page.
	Delimiter string
	// After leaves out the keys up to and including it.
	After string
	// Limit is the most keys to return, or 0 for all.
	Limit int
}

type boundsKey struct{}

// List returns the objects below a prefix that are within the bounds, in the order of their keys.
func List(ctx context.Context, store objectstore.Store, prefix string, b Bounds) ([]objectstore.Info, error) {
	infos, err := store.List(context.WithValue(ctx, boundsKey{}, b), prefix)
	if err != nil {
		return nil, err
	}
	infos = slices.DeleteFunc(infos, func(info objectstore.Info) bool {
		return info.Key <= b.After || b.FolderOf(info.Key) != "" || b.Delimiter != "" && strings.Contains(info.Key[len(prefix):], b.Delimiter)
	})
	if b.Limit > 0 && len(infos) > b.Limit {
		infos = infos[:b.Limit]
	}
	return infos, nil
}

// BoundsOf returns the bounds of a call to a store's List method.
func BoundsOf(ctx context.Context) Bounds {
	b, _ := ctx.Value(boundsKey{}).(Bounds)
	return b
}

// FolderOf returns the folder in b.Folders that contains key, or "".
func (b Bounds) FolderOf(key string) string {
	for _, folder := range b.Folders {
		if strings.HasPrefix(key, folder) {
			return folder
		}
	}
	return ""
}
