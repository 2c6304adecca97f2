package moves

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// A chain is followed backwards, from a resource of the app to each address that it may have had. A state may lack construct paths, but the
// CDK's logical ID can be derived from a path, so an address finds its resource in any state.

// maxUnwraps bounds how many constructs a chain may dissolve. Each such entry fits every address below its target, so their orders would
// multiply.
const maxUnwraps = 2

// search follows the chains that lead to one resource.
type search struct {
	*scope
	to     Resource
	expand bool
	// used has the rules of the present chain.
	used  map[int]bool
	links []Link
}

// trail is the part of a chain from an address to the app's resource.
type trail struct {
	at Address
	// rule is the index of the rule that leaves the address, or -1 at the resource.
	rule           int
	steps, unwraps int
	expanded       bool
	circular       bool
	// entered is the first target of the trail whose stack is in the app.
	entered side
}

func (sc *scope) linksTo(to Resource, expand bool) []Link {
	// A new version or deployment has the path of the one before it. It follows its function or API if that is unchanged.
	if resourcetype.Of(to.Type).HashedLogicalID {
		return nil
	}
	s := &search{scope: sc, to: to, used: map[int]bool{}}
	s.expand = expand && !resourcetype.IsStack(to.Type) && !resourcetype.IsMetadata(to.Type)
	for _, i := range sc.leadsTo[to] {
		s.stepBack(trail{at: sc.rules[i].to.Address, rule: -1}, sc.rules[i].to.Address, i)
	}
	if s.expand {
		byID := to.Address()
		for _, a := range slices.Compact([]Address{sc.stackNamed(byID.Stack).addressOf(to), byID}) {
			s.followBack(trail{at: a, rule: -1})
		}
	}
	return s.links
}

func (sc *scope) stackNamed(name string) *Stack {
	if s := sc.named[name]; s != nil && s.Name == name {
		return s
	}
	return sc.stacks[slices.IndexFunc(sc.stacks, func(s *Stack) bool { return s.Name == name })] // Another stack has that name as its path.
}

// followBack tries each rule that can lead to the beginning of a trail.
func (s *search) followBack(t trail) {
	for around := range t.at.ancestors {
		exact := around == t.at
		if (exact && t.rule >= 0) || (!exact && s.expand) { // The caller has tried the rules that name the app's resource.
			for _, i := range s.endsAt[around] {
				s.stepBack(t, t.at, i)
			}
		}
	}
	if t.rule < 0 {
		return
	}
	for _, other := range s.spellings[t.at] {
		for _, i := range s.endsAt[other] {
			if !slices.ContainsFunc(s.startsAt[other], func(k int) bool { return i < k && k < t.rule }) { // Such a rule continues it instead.
				s.stepBack(t, other, i)
			}
		}
	}
}

// stepBack adds a rule in front of a trail, if a resource that the rule has moved would take that trail. at is the trail's
// beginning as the rule spells it.
func (s *search) stepBack(t trail, at Address, i int) {
	r := s.rules[i]
	rest, _ := r.to.covers(at)
	from := r.from.below(rest)
	if at.ID != "" && r.to.isStack() {
		from.ID = at.ID
	}
	if moved, ok := Translate(from, r.from.Address, r.to.Address); !ok || moved != at || from.isStack() || s.used[i] {
		return
	}
	if s.hasLongerSource(from, r) || (t.rule >= 0 && s.continuation(i, t) != t.rule) {
		return
	}
	next := t.at
	t.at = from
	t.rule = i
	t.steps++
	t.expanded = t.expanded || from != r.from.Address
	t.circular = t.circular || r.circular
	if _, unwraps := r.to.covers(r.from.Address); unwraps {
		t.unwraps++
	}
	if r.to.inApp {
		t.entered = r.to
	}
	if t.unwraps > maxUnwraps {
		return
	}
	kept, reused := s.find(side{Address: from, inApp: r.from.inApp})
	// A resource whose logical ID is overridden also answers to its old path, at which the state may have it under the derived ID.
	s.addLink(t, next, kept, reused && kept != s.to)
	if !reused { // A chain ends at the first address that the app has.
		s.used[i] = true
		s.followBack(t)
		delete(s.used, i)
	}
}

func (s *search) addLink(t trail, next Address, kept Resource, reused bool) {
	r := s.rules[t.rule]
	l := Link{
		Account: s.account, Region: s.region, From: t.at, StackPath: r.from.stackPath, Next: next, To: s.to, Steps: t.steps,
		Entry: r.entry, Position: r.position, Expanded: t.expanded, Circular: t.circular,
	}
	if reused {
		l.Reused = kept.String()
	}
	if !r.from.inApp {
		l.Left = s.naming(r.from, t.entered)
	}
	if l.Left != ByPath {
		s.links = append(s.links, l)
		return
	}
	for _, name := range s.departed { // Their states show which one it is.
		l.From.Stack = name
		s.links = append(s.links, l)
	}
}

// moves reports whether a rule concerns an address.
func (sc *scope) moves(i int, a Address) bool {
	_, ok := Translate(a, sc.rules[i].from.Address, sc.rules[i].to.Address)
	return ok
}

// hasLongerSource reports whether another rule names an address more closely than r does.
func (sc *scope) hasLongerSource(a Address, r rule) bool {
	for around := range a.ancestors {
		if around == r.from.Address {
			break
		}
		if slices.ContainsFunc(sc.startsAt[around], func(i int) bool { return sc.moves(i, a) }) {
			return true
		}
	}
	return false
}

// continuation returns the rule that continues another at the beginning of a trail. An address can be used several times, so that is the
// nearest later one, if any.
func (sc *scope) continuation(earlier int, t trail) int {
	candidates := sc.startsAt[sc.rules[t.rule].from.Address]
	later, _ := slices.BinarySearch(candidates, earlier+1)
	for _, i := range candidates[later:] {
		if sc.moves(i, t.at) {
			return i
		}
	}
	for _, i := range slices.Backward(candidates[:later]) {
		if i != earlier && sc.moves(i, t.at) {
			return i
		}
	}
	return -1
}
