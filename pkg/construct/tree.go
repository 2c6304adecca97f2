package construct

import "strings"

// Tree has the origins of a stack's resources, and of those in its nested stacks. A nil Tree knows none.
type Tree struct {
	Resources map[string]Origin `json:"resources,omitempty"` // by logical id
	Nested    map[string]*Tree  `json:"nested,omitempty"`    // by the logical id of the nested stack
}

// Of is the origin of a resource.
func (t *Tree) Of(logicalID string) Origin {
	if t == nil {
		return Origin{}
	}
	return t.Resources[logicalID]
}

// In is the tree of a nested stack.
func (t *Tree) In(logicalID string) *Tree {
	if t == nil {
		return nil
	}
	return t.Nested[logicalID]
}

// Note is what the metadata of a cloud assembly says of one construct.
type Note struct {
	Path, LogicalID, Source string
}

// NewTree sorts the notes of a stack, which has those of its nested stacks among its own. A construct without a source has that of
// the nearest one around it.
func NewTree(notes []Note) *Tree {
	sources, stacks := map[string]string{}, map[string]*Tree{}
	for _, n := range notes {
		if n.Source != "" {
			sources[n.Path] = n.Source
		}
		if around, name, ok := nestedStack(n.Path); ok {
			stacks[around+name] = emptyTree()
		}
	}
	root := emptyTree()
	for _, n := range notes {
		if n.LogicalID == "" {
			continue
		}
		t := nearest(stacks, n.Path, root)
		t.Resources[n.LogicalID] = NewOrigin(n.Path, nearest(sources, n.Path, ""))
		if around, name, ok := nestedStack(n.Path); ok && stacks[around+name] != t {
			t.Nested[n.LogicalID] = stacks[around+name]
		}
	}
	if len(root.Resources) == 0 {
		return nil
	}
	return root
}

func emptyTree() *Tree { return &Tree{Resources: map[string]Origin{}, Nested: map[string]*Tree{}} }

// nearest is what stands at a path, or at the longest one around it.
func nearest[T any](at map[string]T, path string, otherwise T) T {
	path = path[:min(len(path), 8*longest)] // every step reads all of it
	for ; path != ""; path = path[:max(0, strings.LastIndexByte(path, '/'))] {
		if v, ok := at[path]; ok {
			return v
		}
	}
	return otherwise
}
