package stackgroup

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// markField has the tag with which an SDK provider has marked the resource of a preview at its creation.
const markField = "slipwayMark"

// SetMark records that tag.
func SetMark(r *state.Resource, mark string) {
	r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{markField: json.RawMessage(strconv.Quote(mark))})
}

// SameInstance reports whether a live resource may be the one that an entry describes. Another one of the same name lacks the mark, and has
// another generated ID and time of creation.
func SameInstance(r *state.Resource, attributes map[string]any, mark string) bool {
	if recorded := r.Extra[markField]; recorded != nil && r.ProvisionedBy == "sdk" {
		return string(recorded) == strconv.Quote(mark)
	}
	noun := r.ResourceType[strings.LastIndexByte(r.ResourceType, ':')+1:]
	return !slices.ContainsFunc([]string{noun + "Id", "CreatedAt", "CreationTime"}, func(name string) bool {
		was, _ := r.Attributes[name].(string)
		is, _ := attributes[name].(string)
		return was != "" && is != "" && was != is
	})
}
