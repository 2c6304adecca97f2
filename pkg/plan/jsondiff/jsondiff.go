// Package jsondiff finds the differences between two decoded JSON values, and aligns lists so that an inserted item is one difference.
package jsondiff

import (
	"slices"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Edit is one value that is added, removed or replaced.
type Edit struct {
	// Path leads to the value through the new document, and OldPath through the old one. They differ inside a list item that has moved. For
	// a value that only one document has, both end with its key or position there.
	Path, OldPath []string
	// Label is Path for people. It has an item's name in place of its position, as in "Tags[env].Value".
	Label string
	// Item is true if the value is an item of a list.
	Item           bool
	Old, New       any
	HadOld, HasNew bool
}

// Comparer has the rules of a comparison. Its functions receive the path in the new document.
type Comparer struct {
	// Equal reports whether two values are the same.
	Equal func(path []string, old, new any) bool
	// Pair says which items of two lists are compared with each other. It may leave out items that are equal.
	Pair func(path []string, old, new []any) []Pair
}

// Edits returns the differences between two documents, which are objects or lists. It visits keys in sorted order.
func (c Comparer) Edits(old, new any) []Edit {
	return c.inside(nil, Edit{Old: old, New: new, HadOld: true, HasNew: true})
}

func (c Comparer) compare(edits []Edit, e Edit) []Edit {
	switch {
	case !e.HadOld || !e.HasNew:
		return append(edits, e)
	case c.Equal(e.Path, e.Old, e.New):
		return edits
	}
	return c.inside(edits, e)
}

// inside appends the differences within two objects or two lists. For any other values it appends e itself.
func (c Comparer) inside(edits []Edit, e Edit) []Edit {
	switch old := e.Old.(type) {
	case map[string]any:
		if is, ok := e.New.(map[string]any); ok {
			for _, key := range collections.UnionKeys(old, is) {
				field := e.child(key, key)
				field.Old, field.HadOld = old[key]
				field.New, field.HasNew = is[key]
				edits = c.compare(edits, field)
			}
			return edits
		}
	case []any:
		if is, ok := e.New.([]any); ok {
			for _, p := range c.Pair(e.Path, old, is) {
				edits = c.compare(edits, e.item(p, old, is))
			}
			return edits
		}
	}
	return append(edits, e)
}

func (e Edit) child(oldKey, key string) Edit {
	label := key
	if len(e.Path) > 0 {
		label = e.Label + "." + key
	}
	return Edit{Path: append(slices.Clip(e.Path), key), OldPath: append(slices.Clip(e.OldPath), oldKey), Label: label}
}

func (e Edit) item(p Pair, old, new []any) Edit {
	var item Edit
	switch was, is := strconv.Itoa(p.Old), strconv.Itoa(p.New); {
	case p.New == None:
		item = e.child(was, was)
		item.Old = old[p.Old]
	case p.Old == None:
		item = e.child(is, is)
		item.New = new[p.New]
	default:
		item = e.child(was, is)
		item.Old = old[p.Old]
		item.New = new[p.New]
		if name, same := SameName(item.Old, item.New); same && name != "" {
			item.Label = e.Label + "[" + name + "]"
		}
	}
	item.Item = true
	item.HadOld = p.Old != None
	item.HasNew = p.New != None
	return item
}

// nameKeys are the fields that identify an item of a list in AWS's resource types and policies.
var nameKeys = []string{"Key", "Name", "Id", "ID", "SID", "IndexName", "AttributeName", "Device", "DeviceName", "RuleName", "Sid", "PolicyName"}

// SameName reports whether two list items have the same value in an identifying field, such as Key or Name, and returns that value.
func SameName(a, b any) (name string, same bool) {
	m, _ := a.(map[string]any)
	n, _ := b.(map[string]any)
	for _, key := range nameKeys {
		x, hasX := m[key].(string)
		y, hasY := n[key].(string)
		if hasX || hasY {
			return x, hasX && hasY && x == y
		}
	}
	return "", false
}
