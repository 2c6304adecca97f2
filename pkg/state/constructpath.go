package state

import (
	"encoding/json"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// constructPath is the field in which cdkd stores aws:cdk:path, for display.
const constructPath = "constructPath"

// ConstructPath returns the construct path that the resource had when it was last written. It returns "" if that is unknown or r is nil.
func (r *Resource) ConstructPath() string {
	var path string
	if r == nil || json.Unmarshal(r.Extra[constructPath], &path) != nil {
		return ""
	}
	return path
}

// SetConstructPath records a construct path. It ignores an empty one.
func (r *Resource) SetConstructPath(path string) {
	raw, err := format.Marshal(path)
	if err != nil || path == "" {
		return
	}
	r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{constructPath: raw}) // copies of an entry share this map, so don't modify it
}
