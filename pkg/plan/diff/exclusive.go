package diff

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// excludes reports whether two resources of a type are known to need something that only one can hold, as two attachments of one volume do.
func excludes(typeName string, a, b map[string]any) bool {
	differs := func(property string) bool {
		one, known := jsonvalue.FormatScalar(a[property])
		other, _ := jsonvalue.FormatScalar(b[property])
		return !known || one == "" || one == Mask || one != other
	}
	return slices.ContainsFunc(resourcetype.Of(typeName).Exclusive, func(properties string) bool {
		return !slices.ContainsFunc(strings.Fields(properties), differs)
	})
}

// successors returns the new resources that need what a removed one holds. It leaves out one that has the same identity, because that is a
// rename. added has the logical IDs of the new resources by type.
func (d *differ) successors(id string, added map[string][]string) (ids []string) {
	was := d.in.recorded(id)
	if len(resourcetype.Of(was.ResourceType).Exclusive) == 0 {
		return nil
	}
	for _, other := range added[was.ResourceType] {
		old, desired := d.judged(other, was)
		if excludes(was.ResourceType, old, desired) && collision(d.in.lookup(was.ResourceType), old, desired) == "" {
			ids = append(ids, other)
		}
	}
	return ids
}
