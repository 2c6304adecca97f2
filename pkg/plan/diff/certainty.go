package diff

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Certainty tells the certain changes of one stack from those that depend on a value which only the run learns, such as the response of a
// custom resource. It has the logical IDs of the resources that are certain to get a new identity.
type Certainty map[string]bool

// CertaintyOf returns the Certainty of a stack's changes.
func CertaintyOf(changes []Change) Certainty {
	certain := Certainty{}
	readers := map[string][]*Change{}
	var open []string
	add := func(c *Change) {
		// The values of these resources may be the same as those of their predecessors.
		passesValuesOn := resourcetype.IsCustom(c.Type) || resourcetype.IsStack(c.Type) || resourcetype.Of(c.Type).ValueInTemplate
		if !passesValuesOn && !certain[c.LogicalID] {
			certain[c.LogicalID] = true
			open = append(open, c.LogicalID)
		}
	}

	for i := range changes {
		switch c := &changes[i]; {
		case c.Action == ActionCreate, c.Action == ActionReplace && !c.Speculative:
			add(c)
		case c.Action == ActionReplace:
			for _, id := range replacingSources(*c) {
				readers[id] = append(readers[id], c)
			}
		}
	}

	for len(open) > 0 {
		id := open[0]
		open = open[1:]
		for _, reader := range readers[id] {
			add(reader)
		}
	}
	return certain
}

// Differs reports whether a property is certain to get another value.
func (certain Certainty) Differs(pc PropertyChange) bool {
	return !pc.Unknown || slices.ContainsFunc(sourcesOf(pc), func(id string) bool { return certain[id] })
}

// Replaces reports whether a change is certain to replace its resource.
func (certain Certainty) Replaces(c Change) bool {
	follows := func(id string) bool { return certain[id] }
	return c.Action == ActionReplace && (!c.Speculative || slices.ContainsFunc(replacingSources(c), follows))
}

// replacingSources returns the logical IDs of the resources whose new values would replace the resource of a change.
func replacingSources(c Change) (ids []string) {
	for _, pc := range c.Changes {
		if pc.Replacement == schema.ReplaceAlways {
			ids = append(ids, sourcesOf(pc)...)
		}
	}
	return ids
}

func sourcesOf(pc PropertyChange) []string { return collections.Map(pc.NewRefs, topLevel) }
