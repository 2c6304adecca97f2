package moves

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// A near miss is an entry that is not due, although a plan drops a stateful resource at its source's path. The entry may name the stack of
// another environment, so this file compares paths, and does not use the rules of a Resolution.

// Changed is a stateful resource that a plan drops or creates.
type Changed struct {
	Resource
	// In is its outermost stack, and At its address there.
	In Stack
	At Address
}

// Cause says why the entry of a near miss is not due.
type Cause int

const (
	// NoTarget means that the plan creates no stateful resource at the target.
	NoTarget Cause = iota
	// Boundary means that the entry fits, but a rule of the file keeps the resource from moving.
	Boundary
	// OtherStack means that the entry names another stack of the app.
	OtherStack
	// UnknownStack means that the app lacks a stack of the entry.
	UnknownStack
	// OtherType means that the plan creates a resource of another type at the target.
	OtherType
)

// NearMiss is an entry that does not move a dropped resource.
type NearMiss struct {
	Entry   Entry
	Dropped Changed
	// Created is the resource that the plan creates at the target, if any. Fix is then the entry that would pair the two.
	Created *Changed
	Fix     Entry
	Cause   Cause
	// Stack is the name in the entry that OtherStack or UnknownStack is about, and Target is where the entry would lead the resource.
	Stack  string
	Target Address
}

// Near finds the near misses of a file.
type Near struct {
	entries []Entry
	// names has each name that an entry may give a stack of the app, and stages has the app's Stages.
	names  map[string]bool
	stages []string
	// spans has the entries with their stacks as they are written. bySource has their indexes by the source without its stack.
	spans    []Span
	bySource map[Address][]int
}

// NewNear indexes entries for an app, whose stacks need no resources.
func NewNear(entries []Entry, app []Stack) *Near {
	n := &Near{entries: entries, names: map[string]bool{}, bySource: map[Address][]int{}}
	for _, s := range app {
		for _, name := range s.names() {
			n.names[name] = true
		}
		if s.Stage != "" && !slices.Contains(n.stages, s.Stage) {
			n.stages = append(n.stages, s.Stage)
		}
	}
	for i, e := range entries {
		n.spans = append(n.spans, Span{n.split(e.From), n.split(e.To)})
		source := n.spans[i].From.anywhere()
		n.bySource[source] = append(n.bySource[source], i)
	}
	return n
}

func (s Stack) names() []string { return []string{s.Name, s.Path, s.Relative()} }

// isNamed reports whether a name in an entry, which may have a *, fits the stack. text is what the * stands for.
func (s Stack) isNamed(pattern string) (text string, ok bool) {
	for _, name := range []string{s.Relative(), s.Name, s.Path} {
		if text, ok := matchWildcard(pattern, name); ok || name == pattern {
			return text, true
		}
	}
	return "", false
}

// anywhere returns the address without its stack.
func (a Address) anywhere() Address {
	a.Stack = ""
	return a
}

// split divides a side of an entry into the name of its stack and the rest.
func (n *Near) split(text string) Address {
	stack, _ := cutStack(text)
	for _, stage := range n.stages {
		if below, found := strings.CutPrefix(text, stage+"/"); found {
			if name, _ := cutStack(below); len(stage)+1+len(name) > len(stack) {
				stack = stage + "/" + name
			}
		}
	}
	for i := len(text); i > len(stack); i-- {
		if n.names[text[:i]] && (i == len(text) || text[i] == '/' || idForm().MatchString(text[i:])) {
			stack = text[:i]
		}
	}
	rest := text[len(stack):]
	if strings.HasPrefix(rest, "/") {
		return Address{Stack: stack, Path: short("S" + rest)[2:]}
	}
	return Address{Stack: stack, ID: rest}
}

// Misses returns the near misses of each dropped resource, with the one that says most first.
func (n *Near) Misses(dropped, created []Changed) (misses [][]NearMiss) {
	createdAt := map[Address][]Changed{}
	for _, c := range created {
		for _, a := range c.addresses() {
			createdAt[a.anywhere()] = append(createdAt[a.anywhere()], c)
		}
	}
	for _, d := range dropped {
		var own []NearMiss
		for _, a := range d.addresses() {
			for _, i := range n.from(a) {
				if miss, found := n.miss(i, d, a, createdAt); found {
					own = append(own, miss)
				}
			}
		}
		slices.SortStableFunc(own, func(a, b NearMiss) int { return b.weight() - a.weight() })
		if len(own) > 0 {
			misses = append(misses, own)
		}
	}
	return misses
}

func (c Changed) addresses() []Address { return slices.Compact([]Address{c.At, c.Address()}) }

func (m NearMiss) weight() int {
	switch {
	case m.Created != nil:
		return 2 + int(m.Cause)
	case m.Cause == NoTarget:
		return 1
	}
	return 0
}

// Refuses reports whether the plan replaces the resource with an empty one, although the entry shows that it was meant to be kept.
func (m NearMiss) Refuses() bool {
	return m.Created != nil && (m.Cause == UnknownStack || m.Cause == OtherType)
}

// from returns the entries whose source covers an address in some stack, with the longest source first.
func (n *Near) from(a Address) (indexes []int) {
	for around := range a.anywhere().ancestors {
		indexes = append(indexes, n.bySource[around]...)
	}
	return indexes
}

// miss compares an entry with a dropped resource at one of its addresses.
func (n *Near) miss(i int, d Changed, at Address, createdAt map[Address][]Changed) (NearMiss, bool) {
	s := n.spans[i]
	text, ownStack := d.In.isNamed(s.From.Stack)
	target, ok := Translate(Address{Stack: s.From.Stack, ID: at.ID, Path: at.Path}, s.From, s.To)
	if !ok {
		return NearMiss{}, false
	}
	named := func(pattern string) string { return strings.Replace(pattern, "*", cmp.Or(text, "*"), 1) }
	m := NearMiss{Entry: n.entries[i], Dropped: d, Target: target}
	m.Target.Stack = named(target.Stack)
	for last := i; last >= 0 && m.Created == nil; last, target = n.next(last, target) {
		candidates := createdAt[target.anywhere()]
		k := slices.IndexFunc(candidates, func(c Changed) bool {
			return n.mayGain(c.In, d.In, s.From, named(target.Stack), target.Stack == s.From.Stack)
		})
		if k < 0 {
			continue
		}
		m.Created = &candidates[k]
		m.Target = target
		m.Target.Stack = named(target.Stack)
		m.Fix = Entry{From: s.From.in(d.In.Name), To: s.To.in(m.Created.In.Name)}
		if last != i {
			m.Fix = Pair{d.Resource, m.Created.Resource}.Closest().Entry()
		}
	}
	switch {
	case m.Created != nil && m.Created.Type != d.Type:
		m.Cause = OtherType
	case !ownStack && n.inApp(s.From.Stack):
		m.Cause = OtherStack
		m.Stack = s.From.Stack
	case !ownStack:
		m.Cause = UnknownStack
		m.Stack = s.From.Stack
	case !n.inApp(m.Target.Stack):
		m.Cause = UnknownStack
		m.Stack = m.Target.Stack
	case m.Created != nil:
		m.Cause = Boundary
	}
	return m, ownStack || !s.From.isStack() || m.Refuses()
}

// next returns the first entry after another that moves an address on, and its target. The index is -1 at the end of the chain.
func (n *Near) next(after int, at Address) (int, Address) {
	for around := range at.anywhere().ancestors {
		indexes := n.bySource[around]
		later, _ := slices.BinarySearch(indexes, after+1)
		for _, i := range indexes[later:] {
			if moved, ok := Translate(at, n.spans[i].From, n.spans[i].To); ok {
				return i, moved
			}
		}
	}
	return -1, at
}

// mayGain reports whether a stack plays the part of an entry's target stack, if source plays that of the entry's source. within is true if
// the entry stays in one stack.
func (n *Near) mayGain(s, source Stack, from Address, target string, within bool) bool {
	_, named := s.isNamed(target)
	_, ownStack := source.isNamed(from.Stack)
	switch {
	case s.Account != source.Account || s.Region != source.Region:
		return false
	case within || s.StackRef == source.StackRef:
		return within && s.StackRef == source.StackRef
	case s.Stage != source.Stage && n.names[source.Name]:
		return false
	case from.isStack() && !ownStack: // Such an entry fits every path, so the names of the stacks have to correspond.
		return counterpart(defaultName(from.Stack), defaultName(target), s.Name) == source.Name
	}
	return named || !n.inApp(target) || (!ownStack && n.inApp(from.Stack))
}

func (n *Near) inApp(pattern string) bool {
	if !strings.Contains(pattern, "*") {
		return n.names[pattern]
	}
	for name := range n.names {
		if _, ok := matchWildcard(pattern, name); ok {
			return true
		}
	}
	return false
}

// Applied reports whether a stack's history has the entry of a near miss, or the same paths with the names of other stacks.
func (n *Near) Applied(m NearMiss, h History) bool {
	from := n.split(m.Entry.From).anywhere()
	to := n.split(m.Entry.To).anywhere()
	return slices.ContainsFunc(h.Served, func(e Entry) bool {
		return e == m.Entry || (from != to && n.split(e.From).anywhere() == from && n.split(e.To).anywhere() == to)
	})
}

// Predecessor is a stack that is to a new one what the source of an entry is to its target.
type Predecessor struct {
	addrs.StackRef
	Entry Entry
	// Fix is the entry with the names of the two stacks.
	Fix Entry
}

// Predecessors returns the stacks that a new stack may replace, because an entry moves resources between their counterparts in another
// environment.
func (n *Near) Predecessors(created Stack) (list []Predecessor) {
	seen := map[string]bool{"": true, created.Name: true}
	for i, s := range n.spans {
		if _, served := created.isNamed(s.To.Stack); served || n.entries[i].HasWildcard() {
			continue
		}
		name := counterpart(defaultName(s.From.Stack), defaultName(s.To.Stack), created.Name)
		if !seen[name] && stackName().MatchString(name) {
			seen[name] = true
			list = append(list, Predecessor{
				StackRef: addrs.StackRef{Account: created.Account, Region: created.Region, Name: name},
				Entry:    n.entries[i], Fix: Entry{From: s.From.in(name), To: s.To.in(created.Name)},
			})
		}
	}
	return list
}

var wordOfName = lazy.Regexp(`[A-Z]+[a-z]*|[a-z]+|[0-9]+|.`)

// counterpart returns the name that differs from source as other differs from target, or "". For App-dev, Shop-dev and Shop-prod, that is
// App-prod.
func counterpart(source, target, other string) string {
	words := func(name string) []string { return wordOfName().FindAllString(name, -1) }
	was := words(target)
	now := words(other)
	shared := 0
	for len(was) > 0 && len(now) > 0 && was[0] == now[0] {
		was = was[1:]
		now = now[1:]
		shared++
	}
	for len(was) > 0 && len(now) > 0 && was[len(was)-1] == now[len(now)-1] {
		was = was[:len(was)-1]
		now = now[:len(now)-1]
	}
	environment := strings.Join(now, "")
	switch {
	case source == target || target == other || len(was) == len(words(target)):
		return ""
	case len(was) == 0 && shared == 0:
		return environment + source
	case len(was) == 0:
		return source + environment
	}
	own := words(source)
	for i := len(own) - len(was); i >= 0; i-- {
		if slices.Equal(own[i:i+len(was)], was) {
			return strings.Join(own[:i], "") + environment + strings.Join(own[i+len(was):], "")
		}
	}
	return ""
}
