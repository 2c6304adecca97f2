package migrate

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
)

// matcher pairs the resources that the templates add with those that they remove. A pair is certain if the two share a conclusive trait
// that no third resource has. The traits of a new resource depend on the earlier pairs, so a second candidate may appear late. The matcher
// then discards that trait and starts another round.
type matcher struct {
	// mapped has the moves that the user gave, by destination.
	mapped  map[location]location
	byTrait map[trait][]location
	shared  map[trait]bool

	// The remaining fields are reset in each round.
	moves, uncertain []move
	taken            map[location]trait
	stable           bool
}

type move struct{ from, to location }

// trait is one of diff.Traits, in an account and region. A lower rank is stronger evidence.
type trait struct {
	rank                  int
	account, region, text string
}

// untagged is the rank of a trait that follows those of diff.Traits: the properties without the tags, which a deploy may have added
// with --tags. It suggests a pair and never decides one.
const untagged = 3

func traits(p location, typeName string, properties map[string]any) (list []trait) {
	texts := diff.Traits(p.id, typeName, properties)
	all := texts[:]
	if texts[2] != "" {
		all = append(all, diff.Traits("", typeName, properties)[1])
	}
	for rank, text := range all {
		if text != "" {
			list = append(list, trait{rank, p.stack.Account, p.stack.Region, text})
		}
	}
	return list
}

// index indexes by trait the removed resources that the mapping does not name.
func (m *matcher) index(departed []location) {
	m.byTrait = map[trait][]location{}
	m.shared = map[trait]bool{}
	given := map[location]bool{}
	for _, from := range m.mapped {
		given[from] = true
	}
	for _, p := range departed {
		for _, t := range traits(p, p.recorded().ResourceType, p.recorded().Properties) {
			if !given[p] {
				m.byTrait[t] = append(m.byTrait[t], p)
			}
		}
	}
}

// begin starts a round. It returns false if the previous round found no conflict.
func (m *matcher) begin() bool {
	if m.stable {
		return false
	}
	m.moves = nil
	m.uncertain = nil
	m.taken = map[location]trait{}
	m.stable = true
	return true
}

func (m *matcher) match(to location, want *wantedResource) (location, bool) {
	if from, given := m.mapped[to]; given {
		m.moves = append(m.moves, move{from, to})
		return from, true
	}
	properties := maps.Clone(want.Record.Properties)
	for _, name := range want.Unknown {
		properties[name] = intrinsic.Unknown{Refs: []string{name}}
	}
	var candidate []move
	for _, t := range traits(to, want.Type, properties) {
		if len(m.byTrait[t]) == 0 || t.rank == untagged && candidate != nil {
			continue
		}
		from := m.byTrait[t][0]
		switch by, taken := m.taken[from]; {
		case len(m.byTrait[t]) > 1 || m.shared[t]:
			candidate = []move{{from, to}}
		case t.rank == untagged || !diff.Conclusive(t.rank, from.recorded(), want.Record.DeletionPolicy, want.Record.UpdateReplacePolicy):
			if !taken {
				candidate = []move{{from, to}}
			}
		case !taken:
			m.taken[from], m.moves = t, append(m.moves, move{from, to})
			return from, true
		case by.rank >= t.rank:
			m.shared[by] = true
			m.stable = false
		}
	}
	m.uncertain = append(m.uncertain, candidate...)
	return location{}, false
}
