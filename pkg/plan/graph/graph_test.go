package graph

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// build makes a graph from "a>b" edges and single nodes.
func build(parts ...string) *Graph {
	g := New(0)
	for _, p := range parts {
		if from, to, ok := strings.Cut(p, ">"); ok {
			g.AddEdge(from, to)
		} else {
			g.AddNode(p)
		}
	}
	return g
}

func TestTheZeroGraphWorks(t *testing.T) {
	var g Graph
	if order, err := g.TopologicalOrder(); err != nil || len(order) != 0 {
		t.Errorf("order of nothing = %v, %v", order, err)
	}
	g.AddEdge("a", "b", "why")
	if got := g.Dependents("a"); !slices.Equal(got, []string{"b"}) {
		t.Errorf("dependents of a = %v", got)
	}
	if got := g.edge(g.index["a"], g.index["b"]).Labels; !slices.Equal(got, []string{"why"}) {
		t.Errorf("labels = %v", got)
	}
}

func TestOrderBreaksTiesByInsertion(t *testing.T) {
	for _, tt := range []struct {
		parts []string
		want  string
	}{
		{[]string{"c", "b", "a"}, "c b a"},
		{[]string{"c", "b", "a", "a>b"}, "c a b"},
		{[]string{"z", "y", "x", "x>z"}, "y x z"},
		{[]string{"d", "c", "b", "a", "a>d", "b>d", "c>d"}, "c b a d"},
		{[]string{"a", "b", "a>b", "a>b", "a>b"}, "a b"},
	} {
		order, err := build(tt.parts...).TopologicalOrder()
		if got := strings.Join(order, " "); err != nil || got != tt.want {
			t.Errorf("%v: order %q, %v; want %q", tt.parts, got, err, tt.want)
		}
	}
}

func TestRemoveEdgeForgetsItsLabels(t *testing.T) {
	g := New(2)
	g.AddEdge("a", "b", "x")
	g.RemoveEdge("a", "b")
	g.RemoveEdge("a", "nowhere")
	if g.HasEdge("a", "b") || len(g.edges) != 0 || len(g.Dependencies("b")) != 0 {
		t.Error("the edge is still there")
	}
	g.AddEdge("a", "b")
	if got := g.edge(g.index["a"], g.index["b"]).Labels; got != nil {
		t.Errorf("labels came back: %v", got)
	}
}

func TestCyclesNamesTheShortestWithItsLabels(t *testing.T) {
	g := New(0)
	g.AddEdge("a", "b", "b.P")
	g.AddEdge("b", "c", "c.P")
	g.AddEdge("c", "d", "d.P")
	g.AddEdge("d", "a", "a.P")
	g.AddEdge("c", "b", "b.Q")
	g.AddEdge("c", "b", "b.R")
	g.AddEdge("x", "x", "x.Self")
	g.AddNode("alone")
	cycles := g.Cycles()
	if len(cycles) != 2 {
		t.Fatalf("cycles = %v", cycles)
	}
	if got := cycles[0].String(); got != "x → x" {
		t.Errorf("first cycle %q", got)
	}
	if got := cycles[1].String(); got != "b → c → b" {
		t.Errorf("second cycle %q", got)
	}
	if got := cycles[1].Edges[1].Labels; !slices.Equal(got, []string{"b.Q", "b.R"}) {
		t.Errorf("labels of c → b: %v", got)
	}
	_, err := g.TopologicalOrder()
	var cyclic *CycleError
	if !errors.As(err, &cyclic) || err.Error() != "the graph has a cycle: x → x (and 1 more)" {
		t.Errorf("error %v", err)
	}
}

func TestTransitiveDependentsOfACyclicGraphAreStillCounted(t *testing.T) {
	counts := build("a>b", "b>a", "b>c").TransitiveDependents()
	if counts["a"] != 2 || counts["b"] != 2 || counts["c"] != 0 {
		t.Errorf("counts = %v", counts)
	}
}

func TestContractKeepsPathsThroughDroppedNodes(t *testing.T) {
	g := build("a>b", "b>c", "c>d", "x>b", "d>e")
	c := g.Contract(func(n string) bool { return n == "a" || n == "d" || n == "e" })
	if !c.HasEdge("a", "d") || !c.HasEdge("d", "e") || c.HasEdge("a", "e") || c.Has("b") || len(c.edges) != 2 {
		t.Errorf("contracted to %v", c.edges)
	}
}

func TestALongChainDoesNotExhaustTheStack(t *testing.T) {
	g := New(0)
	const n = 100_000
	for i := range n {
		g.AddEdge(fmt.Sprint(i), fmt.Sprint((i+1)%n))
	}
	cycles := g.Cycles()
	if len(cycles) != 1 || len(cycles[0].Nodes) != n {
		t.Errorf("%d cycles", len(cycles))
	}
}

// drawGraph generates a random graph of up to 30 nodes. In an acyclic graph, edges lead only from lower-numbered to higher-numbered nodes.
// The insertion order is shuffled.
func drawGraph(t *rapid.T, acyclic bool) *Graph {
	n := rapid.IntRange(0, 30).Draw(t, "nodes")
	g := New(n)
	if n == 0 {
		return g
	}
	names := make([]int, n)
	for i := range names {
		names[i] = i
	}
	for _, i := range rapid.Permutation(names).Draw(t, "insertion") {
		g.AddNode(fmt.Sprint(i))
	}
	for range rapid.IntRange(0, 3*n).Draw(t, "edges") {
		a := rapid.IntRange(0, n-1).Draw(t, "from")
		b := rapid.IntRange(0, n-1).Draw(t, "to")
		if acyclic {
			if a == b {
				continue
			}
			a, b = min(a, b), max(a, b)
		}
		g.AddEdge(fmt.Sprint(a), fmt.Sprint(b))
	}
	return g
}

func TestEveryOrderRespectsEveryEdge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawGraph(t, true)
		order, err := g.TopologicalOrder()
		if err != nil {
			t.Fatal(err)
		}
		position := map[string]int{}
		for i, n := range order {
			position[n] = i
		}
		if len(position) != g.Len() {
			t.Fatalf("%d of %d nodes are in the order", len(position), g.Len())
		}
		for _, from := range g.nodes {
			for _, to := range g.Dependents(from) {
				if position[from] >= position[to] {
					t.Fatalf("%s comes after %s", from, to)
				}
			}
		}
	})
}

func TestTransitiveDependentsEqualTheDescendants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawGraph(t, rapid.Bool().Draw(t, "acyclic"))
		counts := g.TransitiveDependents()
		for _, n := range g.nodes {
			if want := len(g.Descendants(n)); counts[n] != want {
				t.Fatalf("%s has %d dependents, counted %d", n, want, counts[n])
			}
			for _, d := range g.Descendants(n) {
				if !slices.Contains(g.closure(d, g.in), n) {
					t.Fatalf("%s descends from %s, but not the other way round", d, n)
				}
			}
		}
	})
}

func TestACycleIsARealOneAndNoShorterOneExists(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawGraph(t, false)
		cycles := g.Cycles()
		_, err := g.TopologicalOrder()
		if (err != nil) != (len(cycles) > 0) {
			t.Fatalf("order says %v, cycles are %v", err, cycles)
		}
		for _, c := range cycles {
			for i, n := range c.Nodes {
				if next := c.Nodes[(i+1)%len(c.Nodes)]; !g.HasEdge(n, next) {
					t.Fatalf("%s: there is no edge %s → %s", c, n, next)
				}
			}
		}
		// Check by brute force that there is no shorter cycle, by following all walks of each shorter length.
		for length := 1; len(cycles) > 0 && length < len(cycles[0].Nodes); length++ {
			for _, n := range g.nodes {
				at := map[string]bool{n: true}
				for range length {
					next := map[string]bool{}
					for m := range at {
						for _, d := range g.Dependents(m) {
							next[d] = true
						}
					}
					at = next
				}
				if at[n] {
					t.Fatalf("%s is on a cycle of %d, found %s", n, length, cycles[0])
				}
			}
		}
	})
}

func TestContractPreservesTheOrderOfKeptNodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		acyclic := rapid.Bool().Draw(t, "acyclic")
		g := drawGraph(t, acyclic)
		kept := map[string]bool{}
		for _, n := range g.nodes {
			kept[n] = rapid.Bool().Draw(t, n)
		}
		c := g.Contract(func(n string) bool { return kept[n] })
		for _, n := range c.nodes {
			var want []string
			for _, d := range g.Descendants(n) {
				if kept[d] {
					want = append(want, d)
				}
			}
			if got := c.Descendants(n); !slices.Equal(got, want) {
				t.Fatalf("after %s come %v, want %v", n, got, want)
			}
			for _, d := range c.Dependents(n) {
				if !acyclic || g.HasEdge(n, d) {
					continue
				}
				for _, other := range c.Dependents(n) {
					if slices.Contains(c.Descendants(other), d) {
						t.Fatalf("the edge %s → %s says no more than that by way of %s", n, d, other)
					}
				}
			}
		}
	})
}

// layered makes n nodes with three dependencies each, in the manner of a large stack.
func layered(n int) *Graph {
	g := New(n)
	for i := range n {
		g.AddNode(fmt.Sprint(i))
		for _, back := range []int{1, 7, 50} {
			if i >= back && i%10 != 0 {
				g.AddEdge(fmt.Sprint(i-back), fmt.Sprint(i))
			}
		}
	}
	return g
}

func BenchmarkTransitiveDependents(b *testing.B) {
	for _, n := range []int{500, 10_000} {
		g := layered(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				g.TransitiveDependents()
			}
		})
	}
}

func BenchmarkContract(b *testing.B) {
	for _, n := range []int{500, 10_000} {
		g := layered(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				g.Contract(func(name string) bool { return (name[len(name)-1]-'0')%2 == 0 })
			}
		})
	}
}

func BenchmarkTopologicalOrder(b *testing.B) {
	for _, n := range []int{500, 10_000} {
		g := layered(n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if _, err := g.TopologicalOrder(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkCyclesOfALargeComponent(b *testing.B) {
	g := layered(10_000)
	g.AddEdge("9999", "0")
	for b.Loop() {
		if len(g.Cycles()) == 0 {
			b.Fatal("no cycle")
		}
	}
}
