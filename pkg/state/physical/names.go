package physical

import (
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Names returns the sorted IDs, names and ARNs by which others can refer to a resource. It leaves out secrets. r may be nil.
func Names(r *state.Resource) (names []string) {
	if r == nil {
		return nil
	}
	add := func(value any) {
		if text, _ := value.(string); text != "" && !strings.Contains(text, "***") && !strings.Contains(text, "{{") {
			names = append(names, text)
		}
	}
	add(r.PhysicalID)
	for _, model := range []map[string]any{r.Attributes, r.Properties} {
		for key, value := range model {
			if NamesItself(r.ResourceType, key) {
				add(value)
			}
		}
	}
	return collections.SortUnique(names)
}

// NamesItself reports whether a property or an attribute identifies the resource that has it.
func NamesItself(typeName, key string) bool {
	return key == resourcetype.Of(typeName).Name.Property || isOwnIdentifier(typeName, key)
}
