package planview

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// manyResources is the number of resources from which a change that they share gets a row of its own.
const manyResources = 3

// sharedRowLines is the number of lines that such a row takes without its properties: the heading and the names.
const sharedRowLines = 2

// FoldShared gives the changes of properties that read alike on many resources of one type a row, which names each of those resources. A
// resource keeps its own row only if it has other changes. It is for a layout in which each property takes lines of its own.
//
// Only ordinary updates share a row. A resource with a risk, a note or a follower keeps all its properties, and drift stays at its resource.
func FoldShared(list []Resource) []Resource {
	// keys has a key for each property of each resource, and owners has the indexes of the resources with each key.
	keys := collections.Map(list, Resource.sharingKeys)
	owners := map[string][]int{}
	for i := range list {
		for _, key := range keys[i] {
			if key != "" {
				owners[key] = append(owners[key], i)
			}
		}
	}

	var folded []Resource
	inRow := map[string]bool{}
	for i, r := range list {
		for _, key := range keys[i] {
			if len(owners[key]) < manyResources || owners[key][0] != i || inRow[key] {
				continue
			}

			// The changes that the same resources have share one row.
			together := func(other string) bool { return slices.Equal(owners[other], owners[key]) }
			if row, shorter := sharedRow(list, owners[key], withKeys(r.Properties, keys[i], together)); shorter {
				folded = append(folded, row)
				for _, other := range keys[i] {
					inRow[other] = inRow[other] || together(other)
				}
			}
		}

		r.Properties = withKeys(r.Properties, keys[i], func(key string) bool { return !inRow[key] })
		if len(r.Properties) > 0 || len(keys[i]) == 0 {
			folded = append(folded, r)
		}
	}
	return folded
}

// withKeys returns the properties whose keys pass a test.
func withKeys(properties []Property, keys []string, passes func(key string) bool) (passed []Property) {
	for i, p := range properties {
		if passes(keys[i]) {
			passed = append(passed, p)
		}
	}
	return passed
}

// sharedRow returns the row for the properties that the resources at some indexes have, and whether it makes the plan shorter.
func sharedRow(list []Resource, owners []int, properties []Property) (row Resource, shorter bool) {
	row = Resource{Name: texts.Plural(len(owners), "resource"), Type: list[owners[0]].Type, Action: Update, Properties: properties}
	saved := 0
	for _, p := range properties {
		saved += (len(owners) - 1) * max(1, len(p.Lines))
	}

	for _, i := range owners {
		row.SharedBy = append(row.SharedBy, list[i].Name)
		if len(list[i].Properties) == len(properties) {
			saved++
		}
	}
	return row, saved > sharedRowLines
}

// sharingKeys returns a key for each property, which has the resource's type and all that a layout shows of the property. The key is
// empty if the property has to stay at its resource.
func (r Resource) sharingKeys() []string {
	keys := make([]string, len(r.Properties))
	if r.LogicalID == "" || r.ownRank() != rankUpdate || len(r.Notes)+len(r.Followers) > 0 {
		return keys
	}

	for i, p := range r.Properties {
		shown := []string{r.Type, p.Title(), p.Brief(), p.Note, fmt.Sprint(p.Kind, p.InAccess, p.More)}
		for _, line := range p.Lines {
			shown = append(shown, string(line.Op)+line.Text)
		}
		if key := fmt.Sprintf("%q", shown); !p.ChangedOutside && !slices.Contains(keys[:i], key) {
			keys[i] = key
		}
	}
	return keys
}
