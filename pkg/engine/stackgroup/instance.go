package stackgroup

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// SetMark records the tag with which an SDK provider has marked the resource of a preview at its creation.
func SetMark(r *state.Resource, mark string) { r.Extensions.PreviewMark.Set(mark) }

// SameInstance reports whether a live resource may be the one that an entry describes. Another one of the same name lacks the mark, and has
// another generated ID and time of creation.
func SameInstance(r *state.Resource, attributes map[string]any, mark string) bool {
	if recorded := r.Extensions.PreviewMark; recorded.Exists() && r.ProvisionedBy == "sdk" {
		return recorded == state.FieldOf(mark)
	}
	noun := r.ResourceType[strings.LastIndexByte(r.ResourceType, ':')+1:]
	return !slices.ContainsFunc([]string{noun + "Id", "CreatedAt", "CreationTime"}, func(name string) bool {
		was, _ := r.Attributes[name].(string)
		is, _ := attributes[name].(string)
		return was != "" && is != "" && was != is
	})
}
