package layout

import (
	"cmp"
	"slices"
	"strings"
	"sync"
)

// Lookup returns the file entry that matches a key in the state bucket. If there is none, it returns the entry of the innermost enclosing
// folder. It never returns nil, and it does not allocate.
func Lookup(key string) *Entry {
	index := candidates()
	entries, ok := index[section(key)]
	if !ok {
		entries = index[""]
	}
	for _, e := range entries {
		if e.Matches(key) {
			return e
		}
	}
	return stateRoot
}

// section returns the name of the folder directly below SlipwayPrefix that contains key, or "".
func section(key string) string {
	rest, ours := strings.CutPrefix(key, SlipwayPrefix)
	end := strings.IndexByte(rest, '/')
	if !ours || end < 0 {
		return ""
	}
	return rest[:end]
}

// candidates narrows down the entries that Lookup has to try. It maps the name of each folder directly below SlipwayPrefix to the entries
// that can match a key in that folder. The most specific entry comes first.
var candidates = sync.OnceValue(func() map[string][]*Entry {
	index := map[string][]*Entry{}
	for _, e := range table {
		if e.Bucket == StateBucket {
			name := section(e.Prefix())
			index[name] = append(index[name], e)
		}
	}
	for name, entries := range index {
		if name != "" {
			entries = append(entries, index[""]...)
		}
		slices.SortStableFunc(entries, func(a, b *Entry) int {
			return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.pattern.literal, a.pattern.literal))
		})
		index[name] = entries
	}
	return index
})

// rank returns a sort key for the order in which Lookup tries the entries. Files with a fixed prefix come first, then files whose prefix
// the user chooses, and then folders. For example, a stack named "lock" has the file "_cdkd-registry/REGION/lock.json". That key must match
// its own entry before it can be mistaken for a lock file.
func (e *Entry) rank() int {
	switch {
	case e.IsFolder():
		return 2
	case e.Prefix() == "":
		return 1
	}
	return 0
}

// Group returns the stack or run that a key belongs to. Writes are ordered (see Order) only among the keys of one group. If the entry's
// Order is Lock or Guarded, the group is the stack, as "[account:]stack[/region]". For a key in a run's folder, the group is the run ID.
// Other keys have no group.
func (e *Entry) Group(key string) string {
	switch {
	case e.Order == Lock || e.Order == Guarded:
		return e.stack(key)
	case strings.Contains(e.Pattern, "/{run}/"):
		return e.Value(key, "run")
	}
	return ""
}

func (e *Entry) stack(key string) string {
	account := ""
	if before, rest, ok := strings.Cut(key, "/"+AccountsFolder+"/"); ok {
		// Remove "_accounts/ID/" from the key. With those extra folders, a key without a region would look like a key with one.
		id, after, _ := strings.Cut(rest, "/")
		account = id + ":"
		key = before + "/" + after
		e = Lookup(key)
	}
	stack := e.Value(key, "stack")
	if stack == "" {
		return ""
	}
	if region := e.Value(key, "region"); region != "" {
		return account + stack + "/" + region
	}
	return account + stack
}
