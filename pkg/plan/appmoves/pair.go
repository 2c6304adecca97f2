package appmoves

import (
	"path"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// Candidate is a resource that an app has lost or gained.
type Candidate struct {
	moves.Resource
	Account, Region string
	// Stage is the construct path of the Stage around its stack. AnyStage is true for a stack that has left the app, unless the app has its Stage.
	Stage    string
	AnyStage bool
	// Address is its address by construct path, if it has one.
	Address moves.Address
	// Entry has its properties and its removal policies. A value that is not known yet is an intrinsic.Unknown.
	Entry *state.Resource
	// Stateful is true if its removal puts data at risk.
	Stateful bool
}

// Evidence says why two resources are paired. A greater value is weaker.
type Evidence int

const (
	// Given means that the caller has named the pair.
	Given Evidence = iota
	// ByName means that only these two have a custom name.
	ByName
	// ByProperties means that their properties agree, and that either their paths end alike or no third resource has those properties.
	ByProperties
	// ByPath means that only the ends of their paths support the pair.
	ByPath
	// Likely is a pair that the user has to confirm, because its resources only resemble each other.
	Likely
	// OnlyOfType is a pair that the user has to confirm, because its resources are merely the only stateful ones of their type.
	OnlyOfType
)

// Match pairs the candidates with two indexes.
type Match struct {
	Removed, Added int
	Evidence       Evidence
}

// Pair says which removed resource has become which added one, within one account, region and Stage. It pairs by custom names, then by the
// ends of paths, and then by properties. A pair also stands for the constructs whose move explains it, and so pairs their other resources.
// Pair never chooses between equal candidates. ambiguous has the added resources that it has left out for that reason.
//
// Refactors, the hints of plans and the advice of rollouts all come from this function.
func Pair(removed, added []Candidate, given []Match) (matches []Match, ambiguous []int) {
	p := newPairing(removed, added)
	for _, m := range given {
		p.accept(m.Removed, m.Added, Given)
	}
	for _, p.acrossStages = range []bool{false, true} {
		p.byNames()
		p.byEnds()
		for found := -1; found < len(p.matches); {
			found = len(p.matches)
			p.byConstructs()
			p.byProperties()
		}
	}
	for _, p.acrossStages = range []bool{false, true} {
		p.suggest()
	}
	ambiguous = slices.DeleteFunc(p.ambiguous, func(n int) bool { return p.source[n] >= 0 })
	slices.Sort(ambiguous)
	return p.matches, slices.Compact(ambiguous)
}

// pairing is the state of Pair. The variable o is always an index of removed, and n one of added.
type pairing struct {
	removed, added []Candidate
	// target has the partner of each removed resource, and source that of each added one, or -1.
	target, source []int
	matches        []Match
	ambiguous      []int
	// acrossStages is true in the second pass, for the resources that may go to any Stage.
	acrossStages bool

	removedAt, addedAt map[place]int
	// constructs has where the pairs have taken each construct.
	constructs map[place][]moves.Address
	// doubtful are the main resources of constructs that seem to have moved, but are stateful and have other properties.
	doubtful []Match
}

// place is an address in an account and region.
type place struct {
	account, region string
	address         moves.Address
}

func (c Candidate) at(a moves.Address) place { return place{c.Account, c.Region, a} }

func newPairing(removed, added []Candidate) *pairing {
	p := &pairing{
		removed: removed, added: added, target: slices.Repeat([]int{-1}, len(removed)), source: slices.Repeat([]int{-1}, len(added)),
		removedAt: map[place]int{}, addedAt: map[place]int{}, constructs: map[place][]moves.Address{},
	}
	for o, c := range removed {
		p.removedAt[c.at(c.Address)] = o
	}
	for n, c := range added {
		p.addedAt[c.at(c.Address)] = n
	}
	return p
}

func (p *pairing) accept(o, n int, why Evidence) {
	p.target[o] = n
	p.source[n] = o
	p.matches = append(p.matches, Match{o, n, why})
	from := p.removed[o]
	if to := p.added[n]; from.Address.Path != "" && to.Address.Path != "" && why < Likely {
		construct, target := moves.Widest(from.Address, to.Address)
		if known := p.constructs[from.at(construct)]; construct != target && !slices.Contains(known, target) {
			p.constructs[from.at(construct)] = append(known, target)
		}
	}
}

// unique calls found for each two unpaired resources that have a key which no other unpaired one of their type has. "" is no key. It returns
// the added resources whose key is not unique.
func (p *pairing) unique(key func(Candidate) string, found func(o, n int)) (shared []int) {
	return p.uniqueBy(key, key, found)
}

func (p *pairing) uniqueBy(removedKey, addedKey func(Candidate) string, found func(o, n int)) (shared []int) {
	type group struct{ account, region, stage, typeName, key string }
	groupOf := func(c Candidate, key string) group {
		if p.acrossStages {
			c.Stage = ""
		}
		return group{c.Account, c.Region, c.Stage, c.Type, key}
	}
	olds := map[group][]int{}
	for o, c := range p.removed {
		if p.target[o] < 0 && c.AnyStage == p.acrossStages {
			g := groupOf(c, removedKey(c))
			olds[g] = append(olds[g], o)
		}
	}
	if len(olds) == 0 {
		return nil
	}
	groups := make([]group, len(p.added))
	count := map[group]int{}
	for n, c := range p.added {
		if p.source[n] < 0 {
			groups[n] = groupOf(c, addedKey(c))
			count[groups[n]]++
		}
	}
	for n, g := range groups {
		switch {
		case g.key == "" || len(olds[g]) == 0:
		case len(olds[g]) > 1 || count[g] > 1:
			shared = append(shared, n)
		case p.source[n] < 0 && p.target[olds[g][0]] < 0:
			found(olds[g][0], n)
		}
	}
	return shared
}

// names returns the names of a candidate's path that can be an end.
func (c Candidate) names() []string {
	return slices.DeleteFunc(strings.Split(c.Address.Path, "/"), func(name string) bool { return name == "" || name == "Resource" || name == "Default" })
}

// byEnds pairs the resources whose paths have the longest common ends first.
func (p *pairing) byEnds() {
	depth := 0
	for _, c := range p.removed {
		depth = max(depth, len(c.names()))
	}
	for length := depth; length > 0; length-- {
		end := func(c Candidate) string {
			if names := c.names(); len(names) >= length {
				return path.Join(names[len(names)-length:]...)
			}
			return ""
		}
		p.ambiguous = append(p.ambiguous, p.unique(end, func(o, n int) {
			if construct, target := moves.Widest(p.removed[o].Address, p.added[n].Address); !p.isDoubtful(p.removed[o], construct, target) {
				p.acceptByPath(o, n)
			}
		})...)
	}
}

func (p *pairing) acceptByPath(o, n int) {
	why := ByPath
	if resembles(p.removed[o], p.added[n]) || isSameButForItsStack(p.removed[o], p.added[n]) {
		why = ByProperties
	}
	p.accept(o, n, why)
}

// isDoubtful reports whether the move of a construct would pair two stateful main resources that have nothing else in common. Any two
// buckets have a policy at the same end, for example.
func (p *pairing) isDoubtful(inside Candidate, construct, target moves.Address) bool {
	o, wasThere := p.removedAt[inside.at(construct)]
	n, isThere := p.addedAt[inside.at(target)]
	if !wasThere || !isThere || p.target[o] >= 0 || p.source[n] >= 0 {
		return false
	}
	if from, to := p.removed[o], p.added[n]; from.Type != to.Type || !from.Stateful || resembles(from, to) {
		return false
	}
	p.doubtful = append(p.doubtful, Match{Removed: o, Added: n})
	return true
}

// byConstructs pairs the other resources of the constructs that have moved, by the rest of their paths.
func (p *pairing) byConstructs() {
	proposed := make([]int, len(p.removed))
	rivals := map[int]int{}
	for o := range p.removed {
		proposed[o] = p.partnerInConstruct(o)
		rivals[proposed[o]]++
	}
	for o, n := range proposed {
		if n >= 0 && rivals[n] == 1 {
			p.acceptByPath(o, n)
		}
	}
}

// partnerInConstruct returns the only partner that the innermost moved construct around a resource has for it, or -1.
func (p *pairing) partnerInConstruct(o int) int {
	c := p.removed[o]
	if p.target[o] >= 0 || c.Address.Path == "" {
		return -1
	}
	for construct := range moves.Ancestors(c.Address) {
		var partners []int
		for _, target := range p.constructs[c.at(construct)] {
			moved, ok := moves.Translate(c.Address, construct, target)
			n, found := p.addedAt[c.at(moved)]
			if ok && found && p.source[n] < 0 && p.added[n].Type == c.Type && !p.isDoubtful(c, construct, target) {
				partners = append(partners, n)
			}
		}
		if len(partners) > 1 {
			return -1
		}
		if len(partners) == 1 {
			return partners[0]
		}
	}
	return -1
}

// suggest adds the pairs that the user has to confirm, beginning with the strongest evidence.
func (p *pairing) suggest() {
	likely := func(o, n int) { p.accept(o, n, Likely) }
	for _, m := range p.doubtful {
		if p.target[m.Removed] < 0 && p.source[m.Added] < 0 {
			likely(m.Removed, m.Added)
		}
	}
	ifStateful := func(why Evidence) func(o, n int) {
		return func(o, n int) {
			if p.removed[o].Stateful {
				p.accept(o, n, why)
			}
		}
	}
	p.unique(func(c Candidate) string { return c.LogicalID }, ifStateful(Likely))
	p.unique(untaggedTrait, likely)
	p.byKnownProperties(ifStateful(Likely))
	p.unique(func(c Candidate) string { return c.Type }, ifStateful(OnlyOfType))
}
