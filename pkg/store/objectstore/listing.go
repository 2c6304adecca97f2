package objectstore

import (
	"context"
	"slices"
	"strings"
)

// Bounds say which keys a listing leaves out. The zero value leaves out none.
type Bounds struct {
	// Folders lists key prefixes to exclude. Skipping a prefix costs at most one page of S3 results, no matter how many keys have that prefix.
	Folders []string
	// Delimiter, if set, excludes the keys in which it occurs after the listed prefix. For example, listing "a/" with the delimiter "/"
	// returns "a/x" but not "a/b/x". S3 still returns one entry per subfolder, such as "a/b/", which counts towards the page size.
	Delimiter string
	// After excludes all keys that sort before or equal to this value.
	After string
	// Limit is the maximum number of keys to return, or 0 for no limit.
	Limit int
}

type boundsKey struct{}

// List returns the objects below a prefix that are within the bounds, in the order of their keys.
func List(ctx context.Context, store Store, prefix string, b Bounds) ([]Info, error) {
	infos, err := store.List(WithBounds(ctx, b), prefix)
	if err != nil {
		return nil, err
	}
	infos = slices.DeleteFunc(infos, func(info Info) bool {
		return info.Key <= b.After || b.FolderOf(info.Key) != "" || b.Delimiter != "" && strings.Contains(info.Key[len(prefix):], b.Delimiter)
	})
	if b.Limit > 0 && len(infos) > b.Limit {
		infos = infos[:b.Limit]
	}
	return infos, nil
}

// WithBounds stores the filters for an object listing in ctx. A store that wraps another one uses it to widen them.
func WithBounds(ctx context.Context, b Bounds) context.Context {
	return context.WithValue(ctx, boundsKey{}, b)
}

// BoundsOf returns the filters for an object listing that [List] has stored in ctx. An object store calls BoundsOf in its own List method,
// so that it can skip the unwanted keys.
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
