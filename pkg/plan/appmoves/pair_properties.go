package appmoves

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// These are the indexes of diff.Traits.
const (
	nameTrait = iota
	idTrait
	propertiesTrait
)

func trait(rank int) func(Candidate) string {
	return func(c Candidate) string { return diff.Traits(c.LogicalID, c.Type, c.Entry.Properties)[rank] }
}

// untaggedTrait has the properties without the tags, which a deploy may have added with --tags.
func untaggedTrait(c Candidate) string {
	if resourcetype.Of(c.Type).HashedLogicalID {
		return ""
	}
	return diff.Traits("", c.Type, c.Entry.Properties)[idTrait]
}

func isConclusive(rank int, from, to Candidate) bool {
	return diff.Conclusive(rank, from.Entry, to.Entry.DeletionPolicy, to.Entry.UpdateReplacePolicy)
}

func (p *pairing) byNames() {
	p.ambiguous = append(p.ambiguous, p.unique(trait(nameTrait), func(o, n int) { p.accept(o, n, ByName) })...)
}

func (p *pairing) byProperties() {
	for _, rank := range []int{idTrait, propertiesTrait} {
		p.ambiguous = append(p.ambiguous, p.unique(trait(rank), func(o, n int) {
			if isConclusive(rank, p.removed[o], p.added[n]) {
				p.accept(o, n, ByProperties)
			}
		})...)
	}
	// The role of a function looks like any other, and the function's properties are not all known without it. Together they are evidence.
	removedChildren := childrenOf(p.removed)
	addedChildren := childrenOf(p.added)
	p.byKnownProperties(func(o, n int) {
		from := p.removed[o]
		to := p.added[n]
		sharesChild := slices.ContainsFunc(removedChildren[from.at(from.Address)], func(child string) bool {
			return slices.Contains(addedChildren[to.at(to.Address)], child)
		})
		if sharesChild && resembles(from, to) {
			p.accept(o, n, ByProperties)
		}
	})
}

// childrenOf returns the names and types of the resources directly below each construct.
func childrenOf(list []Candidate) map[place][]string {
	children := map[place][]string{}
	for _, c := range list {
		if parent, name := path.Split(c.Address.Path); parent != "" {
			at := c.at(moves.Address{Stack: c.Address.Stack, Path: path.Clean(parent)})
			children[at] = append(children[at], name+" "+c.Type)
		}
	}
	return children
}

// byKnownProperties is pairing.unique for the properties that are known of each added resource, without its tags.
func (p *pairing) byKnownProperties(found func(o, n int)) {
	// The added resources of a type have only a few different sets of unknown properties.
	sets := map[string][]string{}
	for n, c := range p.added {
		if p.source[n] < 0 {
			unknown := unknownOf(c)
			sets[strings.Join(unknown, " ")] = unknown
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sets)) {
		known := func(c Candidate) string { return knownProperties(c, sets[name]) }
		p.uniqueBy(known, known, func(o, n int) {
			if slices.Equal(unknownOf(p.added[n]), sets[name]) {
				found(o, n)
			}
		})
	}
}

func unknownOf(c Candidate) (names []string) {
	for name, value := range c.Entry.Properties {
		if len(intrinsic.HasUnknown(value)) > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// knownProperties returns a text that is equal for equal properties, apart from the tags and the omitted ones. It is "" if none is left.
func knownProperties(c Candidate, omitted []string) string {
	rest := collections.Omit(c.Entry.Properties, omitted...)
	if t, known := schema.Lookup(c.Type); known {
		delete(rest, t.TagProperty)
	}
	text, err := json.Marshal(rest)
	if err != nil || len(rest) == 0 || len(intrinsic.HasUnknown(rest)) > 0 || resourcetype.Of(c.Type).HashedLogicalID {
		return ""
	}
	return string(text)
}

// resembles reports whether two resources have the same removal policies, and the same properties as far as those are known.
func resembles(from, to Candidate) bool {
	unknown := unknownOf(to)
	known := knownProperties(to, unknown)
	return known != "" && known == knownProperties(from, unknown) && isConclusive(idTrait, from, to)
}

func isSameButForItsStack(from, to Candidate) bool {
	same := trait(idTrait)(to)
	return same != "" && same == trait(idTrait)(from) && isConclusive(idTrait, from, to)
}
