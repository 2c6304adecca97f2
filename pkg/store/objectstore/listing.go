package objectstore

import (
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

// Apply removes the objects that are outside the bounds from a sorted listing of prefix. It modifies infos.
func (b Bounds) Apply(prefix string, infos []Info) []Info {
	infos = slices.DeleteFunc(infos, func(info Info) bool {
		delimited := b.Delimiter != "" && strings.Contains(info.Key[len(prefix):], b.Delimiter)
		return delimited || info.Key <= b.After || b.FolderOf(info.Key) != ""
	})

	if b.Limit > 0 && len(infos) > b.Limit {
		return infos[:b.Limit]
	}
	return infos
}

// Widen returns bounds whose limit, if there is one, allows n more keys. A wrapper that may hide n keys of its store lists with them.
func (b Bounds) Widen(n int) Bounds {
	if b.Limit > 0 {
		b.Limit += n
	}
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
