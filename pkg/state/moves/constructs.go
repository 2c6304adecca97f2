package moves

import (
	"slices"
	"strings"
)

// Construct is a construct, or a single resource, whose move explains some pairs. It is only for display.
type Construct struct {
	Span
	// Members has the indexes of those pairs.
	Members []int
}

// PathAddress returns the resource's address by its construct path, or by its logical ID if its path does not name it.
func (r Resource) PathAddress() Address { return NewLocator([]Resource{r}).Address(r) }

// DisplayPath returns the resource's address as STACK/PATH, or "" if it has none.
func (r Resource) DisplayPath() string {
	if a := r.PathAddress(); a.Path != "" {
		return a.String()
	}
	return ""
}

// Constructs groups the moves of resources by the constructs that have moved. Each construct is as narrow as its pairs allow. It is never a
// whole target stack, because that would not say what has moved.
func Constructs(pairs []Span) []Construct {
	var list []Construct
	position := map[Span]int{}
	add := func(s Span, i int) {
		if _, known := position[s]; !known {
			position[s] = len(list)
			list = append(list, Construct{Span: s})
		}
		list[position[s]].Members = append(list[position[s]].Members, i)
	}
	var derived []int
	for i, p := range pairs {
		if HasDerivedName(p.To, p.To.Stack) {
			derived = append(derived, i)
		} else {
			add(p.outermost(), i)
		}
	}
	// A name that the CDK derives from a path changes with the move, so the ends of the paths don't show the construct.
	for _, i := range derived {
		add(pairs[i].within(position), i)
	}
	for i, c := range list {
		list[i].Span = c.narrowest(pairs)
	}
	return list
}

// outermost returns the widest construct whose move explains that of a resource.
func (s Span) outermost() Span {
	from, to := Widest(s.From, s.To)
	if to.isStack() && s.To.Path != "" {
		name, _, _ := strings.Cut(s.To.Path, "/")
		return Span{from.below(name), to.below(name)}
	}
	return Span{from, to}
}

// within returns the innermost known span that covers both sides, or else the outermost construct.
func (s Span) within(known map[Span]int) Span {
	for to := range s.To.ancestors {
		for from := range s.From.ancestors {
			if _, found := known[Span{from, to}]; found {
				return Span{from, to}
			}
		}
	}
	return s.outermost()
}

// narrowest extends the construct's span by the names with which the rest of all its paths begins.
func (c Construct) narrowest(pairs []Span) Span {
	if len(c.Members) == 1 {
		return pairs[c.Members[0]]
	}
	var common []string
	for n, i := range c.Members {
		from, _ := c.From.covers(pairs[i].From)
		to, _ := c.To.covers(pairs[i].To)
		if n == 0 {
			common = strings.Split(to, "/")
		}
		for _, names := range [][]string{strings.Split(from, "/"), strings.Split(to, "/")} {
			for len(common) > len(names) || !slices.Equal(common, names[:len(common)]) {
				common = common[:len(common)-1]
			}
		}
	}
	rest := strings.Join(common, "/")
	return Span{c.From.below(rest), c.To.below(rest)}
}
