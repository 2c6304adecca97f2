package migrate

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
)

// matcher pairs wanted resources with departed ones. A pair is certain when the two share a conclusive trait that no third resource has.
// What a wanted resource is like depends on the pairs before it, so a rival may turn up late.
// The trait is then given up, and the matching starts again.
type matcher struct {
	// mapped are the given pairs, by where they go.
	mapped map[place]place
	having map[trait][]place
	shared map[trait]bool

	// The rest belongs to one round.
	moves, doubts []move
	taken         map[place]trait
	settled       bool
}

type move struct{ from, to place }

// trait is one of diff.Traits, in an account and region. A lower rank says more.
type trait struct {
	rank                  int
	account, region, text string
}

// untagged is the rank of a trait that follows those of diff.Traits: the properties without the tags, which a deploy may have added
// with --tags. It suggests a pair and never decides one.
const untagged = 3

func traits(p place, typeName string, properties map[string]any) (list []trait) {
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

// index notes the departed resources that the mapping leaves.
func (m *matcher) index(departed []place) {
	m.having, m.shared = map[trait][]place{}, map[trait]bool{}
	given := map[place]bool{}
	for _, from := range m.mapped {
		given[from] = true
	}
	for _, p := range departed {
		for _, t := range traits(p, p.recorded().ResourceType, p.recorded().Properties) {
			if !given[p] {
				m.having[t] = append(m.having[t], p)
			}
		}
	}
}

// begin begins a round, unless the last one has met no rival.
func (m *matcher) begin() bool {
	if m.settled {
		return false
	}
	m.moves, m.doubts, m.taken, m.settled = nil, nil, map[place]trait{}, true
	return true
}

func (m *matcher) match(to place, want *Wanted) (place, bool) {
	if from, given := m.mapped[to]; given {
		m.moves = append(m.moves, move{from, to})
		return from, true
	}
	properties := maps.Clone(want.Record.Properties)
	for _, name := range want.Unknown {
		properties[name] = intrinsic.Unknown{Refs: []string{name}}
	}
	var doubt []move
	for _, t := range traits(to, want.Type, properties) {
		if len(m.having[t]) == 0 || t.rank == untagged && doubt != nil {
			continue
		}
		from := m.having[t][0]
		switch by, taken := m.taken[from]; {
		case len(m.having[t]) > 1 || m.shared[t]:
			doubt = []move{{from, to}}
		case t.rank == untagged || !diff.Conclusive(t.rank, from.recorded(), want.Record.DeletionPolicy, want.Record.UpdateReplacePolicy):
			if !taken {
				doubt = []move{{from, to}}
			}
		case !taken:
			m.taken[from], m.moves = t, append(m.moves, move{from, to})
			return from, true
		case by.rank >= t.rank:
			m.shared[by], m.settled = true, false
		}
	}
	m.doubts = append(m.doubts, doubt...)
	return place{}, false
}
