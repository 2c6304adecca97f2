// Package division generates a graph of resources, edits it, and divides it among stacks and nested stacks as the CDK would. Randomized
// tests use it to check that a deploy has the same result however the graph is divided.
//
// Every resource is an SNS topic. A topic's name and display name contain the names of the topics that it refers to. Listing the deployed
// topics therefore shows all references, and the expected list can be computed from the graph.
package division

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// size is the maximum number of topics in a graph.
const size = 8

// Graph is a fixed-size array of SNS topics that refer to each other. An index is called a position, and holds a topic or nil. A topic
// refers only to topics at earlier positions.
type Graph struct {
	rng    *rand.Rand
	topics [size]*topic
	serial int
}

type topic struct {
	logicalID string
	// generation is a number in the topic's name, so changing it replaces the topic. revision is a number in the display name, so changing
	// it updates the topic in place.
	generation, revision int
	// inName holds the positions of the topics whose names appear in this topic's name. inText holds the positions of the topics whose
	// names appear in its display name.
	inName, inText []int
}

// NewGraph generates the first version of a random graph from a seed.
func NewGraph(seed uint64) *Graph {
	g := &Graph{rng: rand.New(rand.NewPCG(seed, 1))}
	for at := range size {
		if g.rng.IntN(5) > 0 {
			g.create(at)
		}
	}
	return g
}

func (g *Graph) next() int {
	g.serial++
	return g.serial
}

// create puts a new topic at the given index of the graph. Topics refer to each other by index, so any references to that index then point
// to the new topic.
func (g *Graph) create(at int) {
	n := g.next()
	g.topics[at] = &topic{logicalID: fmt.Sprint("T", n), generation: n, inName: g.earlier(at, g.rng.IntN(2)), inText: g.earlier(at, g.rng.IntN(3))}
}

// earlier picks up to n random topics from those whose index in the graph is less than at. It returns their indexes.
func (g *Graph) earlier(at, n int) []int {
	positions := slices.DeleteFunc(g.rng.Perm(at), func(i int) bool { return g.topics[i] == nil })
	return positions[:min(n, len(positions))]
}

// Edit changes the graph at random, as a developer would between two deploys. It adds, renames, replaces, updates or removes up to three
// topics, or changes which topics they refer to.
func (g *Graph) Edit() {
	for range 1 + g.rng.IntN(3) {
		at := g.rng.IntN(size)
		switch t, kind := g.topics[at], g.rng.IntN(7); {
		case t == nil, kind == 0:
			g.create(at)
		case kind <= 3:
			t.generation = g.next()
		case kind == 4:
			t.revision = g.next()
		case kind == 5:
			t.inText = g.earlier(at, g.rng.IntN(3))
		default:
			g.remove(at)
		}
	}
}

func (g *Graph) remove(at int) {
	g.topics[at] = nil
	for _, t := range g.topics {
		if t == nil {
			continue
		}
		t.inText = slices.DeleteFunc(t.inText, func(i int) bool { return i == at })
		if slices.Contains(t.inName, at) {
			t.inName = nil
			t.generation = g.next()
		}
	}
}

func (g *Graph) name(at int) string {
	name := fmt.Sprint("t", g.topics[at].generation)
	for _, i := range g.topics[at].inName {
		name += "-" + g.name(i)
	}
	return name
}

// Live maps the name of each deployed topic to its display name. A display name has the form "STACK/LOGICAL-ID REVISION NAME…", where each
// NAME is the name of a topic that this topic refers to.
type Live map[string]string

// Dangling returns a message if any topic refers to a deleted topic, and otherwise "".
func (live Live) Dangling() string {
	for _, name := range slices.Sorted(maps.Keys(live)) {
		if !strings.HasPrefix(name, "t") {
			continue
		}
		words := strings.Fields(live[name])
		if _, inName, found := strings.Cut(name, "-"); found {
			words = append(words, inName)
		}
		for _, used := range words[2:] {
			if live[used] == "" {
				return fmt.Sprintf("%s of %s refers to %s, which does not exist", name, words[0], used)
			}
		}
	}
	return ""
}

// Difference describes how the deployed topics differ from the graph's topics, or returns "" if they match. It ignores which stack a topic
// is in.
func (g *Graph) Difference(live Live) string {
	got := map[string]string{}
	want := map[string]string{}
	for name, text := range live {
		if strings.HasPrefix(name, "t") {
			_, got[name], _ = strings.Cut(text, "/")
		}
	}
	for at, t := range g.topics {
		if t == nil {
			continue
		}
		want[g.name(at)] = fmt.Sprint(t.logicalID, " v", t.revision)
		for _, i := range t.inText {
			want[g.name(at)] += " " + g.name(i)
		}
	}
	if maps.Equal(got, want) {
		return ""
	}
	return fmt.Sprintf("the topics are %q, want %q", got, want)
}
