package state

import (
	"encoding/json"
	"maps"

	"github.com/slipway-cdk/slipway/pkg/format"
)

// constructPath is the member in which cdkd keeps aws:cdk:path, for display.
const constructPath = "constructPath"

// ConstructPath is the path of the resource's construct when it was last written; "" where that is not known, and for nil.
func (r *Resource) ConstructPath() string {
	var path string
	if r == nil || json.Unmarshal(r.Extra[constructPath], &path) != nil {
		return ""
	}
	return path
}

// SetConstructPath records a path. An empty one leaves what is known.
func (r *Resource) SetConstructPath(path string) {
	raw, err := format.Marshal(path)
	if err != nil || path == "" {
		return
	}
	extra := make(map[string]json.RawMessage, len(r.Extra)+1) // copies of a record share theirs
	maps.Copy(extra, r.Extra)
	extra[constructPath], r.Extra = raw, extra
}
