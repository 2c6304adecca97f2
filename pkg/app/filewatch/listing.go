package filewatch

import "github.com/slipway-cdk/slipway/pkg/lib/collections"

// Listing has the sizes and times of files. Unlike a Watcher, it reads no content and needs no events.
type Listing struct {
	selected Files
	files    map[string]entry
}

// List returns the current state of the files. It skips what it can't read.
func List(selected Files) Listing {
	return Listing{selected: selected, files: (&walker{selected: selected, onlyLists: true}).walk().files}
}

// Written returns the path, relative to Root, of a file that has been written, added or removed since the listing. It returns "" if there
// is none.
func (l Listing) Written() string {
	now := List(l.selected)
	for _, path := range collections.UnionKeys(l.files, now.files) {
		was := l.files[path].info
		is := now.files[path].info
		if was == nil || is == nil || !sameWrite(was, is) {
			name, _ := relative(l.selected.Root, path)
			return name
		}
	}
	return ""
}
