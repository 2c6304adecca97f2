package construct

import "strings"

// Tree holds the construct path and source line of each resource in a stack and in its nested stacks. A nil Tree is empty.
type Tree struct {
	Resources map[string]Origin `json:"resources,omitempty"` // by logical id
	Nested    map[string]*Tree  `json:"nested,omitempty"`    // by the logical id of the nested stack
}

// Of returns where the CDK app defines the resource with the given logical ID: its construct path and source line.
func (t *Tree) Of(logicalID string) Origin {
	if t == nil {
		return Origin{}
	}
	return t.Resources[logicalID]
}

// In returns the part of the Tree that describes the resources of one nested stack, given that stack's logical ID.
func (t *Tree) In(logicalID string) *Tree {
	if t == nil {
		return nil
	}
	return t.Nested[logicalID]
}

// Note is a cloud assembly's metadata about one construct.
type Note struct {
	Path, LogicalID, Source string
}

// NewTree builds a tree from the construct metadata of a stack and its nested stacks. A construct without a source location inherits the
// location of its nearest ancestor. The CDK records none for a construct such as a Vpc, which therefore has that of its child "Resource".
func NewTree(notes []Note) *Tree {
	sources := map[string]string{}
	stacks := map[string]*Tree{}
	for _, n := range notes {
		if n.Source != "" {
			sources[n.Path] = n.Source
			if owner, ok := strings.CutSuffix(n.Path, "/Resource"); ok && sources[owner] == "" {
				sources[owner] = n.Source
			}
		}
		if parent, name, ok := nestedStack(n.Path); ok {
			stacks[parent+name] = emptyTree()
		}
	}
	root := emptyTree()
	for _, n := range notes {
		// The CDK's integ-runner files notes under a logical ID. They must not take the place of the resource's path.
		if n.LogicalID == "" || n.Path == n.LogicalID {
			continue
		}
		t := nearest(stacks, n.Path, root)
		t.Resources[n.LogicalID] = NewOrigin(n.Path, nearest(sources, n.Path, ""))
		if parent, name, ok := nestedStack(n.Path); ok && stacks[parent+name] != t {
			t.Nested[n.LogicalID] = stacks[parent+name]
		}
	}
	if len(root.Resources) == 0 {
		return nil
	}
	return root
}

func emptyTree() *Tree { return &Tree{Resources: map[string]Origin{}, Nested: map[string]*Tree{}} }

// nearest looks up a construct path in the map. If the path is missing, it tries each ancestor: "A/B/C", then "A/B", then "A". It returns
// fallback if none is found.
func nearest[T any](at map[string]T, path string, fallback T) T {
	// The loop hashes every prefix of the path, which takes quadratic time. Truncate a very long path first.
	path = path[:min(len(path), 8*longest)]
	for ; path != ""; path = path[:max(0, strings.LastIndexByte(path, '/'))] {
		if v, ok := at[path]; ok {
			return v
		}
	}
	return fallback
}
