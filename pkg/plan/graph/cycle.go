package graph

import (
	"fmt"
	"slices"
	"strings"
)

// Cycle is a closed path. Each node is a dependency of the next, and the last is a dependency of the first. Edges[i] starts at
// Nodes[i]. Nodes begins with the node that was added to the graph first.
type Cycle struct {
	Nodes []string
	Edges []Edge
}

// String renders the cycle as "A → B → A", in the direction of the edges.
func (c Cycle) String() string {
	if len(c.Nodes) == 0 {
		return ""
	}
	return strings.Join(append(slices.Clone(c.Nodes), c.Nodes[0]), " → ")
}

// CycleError reports cycles in a graph that must be acyclic.
type CycleError struct {
	// Cycles holds one shortest cycle from each strongly connected component (a group of nodes that can all reach each other). They are
	// sorted by length, shortest first.
	Cycles []Cycle
}

// Error returns a message that shows the shortest cycle.
func (e *CycleError) Error() string {
	if len(e.Cycles) == 0 {
		return "the graph has a cycle"
	}
	more := ""
	if n := len(e.Cycles) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	return fmt.Sprintf("the graph has a cycle: %s%s", e.Cycles[0], more)
}

// Cycles returns one shortest cycle from every strongly connected component, or nil if the graph is acyclic. The cycles are sorted by
// length, with ties in insertion order. The graph may still have other cycles after all of these are broken.
//
// Cycles takes O(V+E) time for an acyclic graph. A component of n nodes and m edges adds O(n·m) at worst. The search abandons a starting
// node as soon as that node can't yield a shorter cycle than the best so far, so short cycles are cheap to find.
func (g *Graph) Cycles() []Cycle {
	var cycles []Cycle
	s := &search{inside: make([]bool, len(g.nodes)), visited: make([]int, len(g.nodes)), previous: make([]int, len(g.nodes))}
	for _, component := range g.components() {
		path := g.shortestCycle(component, s)
		if path == nil {
			continue
		}
		var c Cycle
		for i, n := range path {
			c.Nodes = append(c.Nodes, g.nodes[n])
			c.Edges = append(c.Edges, g.edge(n, path[(i+1)%len(path)]))
		}
		cycles = append(cycles, c)
	}
	slices.SortStableFunc(cycles, func(a, b Cycle) int {
		if len(a.Nodes) != len(b.Nodes) {
			return len(a.Nodes) - len(b.Nodes)
		}
		return g.index[a.Nodes[0]] - g.index[b.Nodes[0]]
	})
	return cycles
}

// shortestCycle finds a shortest cycle within a strongly connected component, by breadth-first search. It returns nil if the component is a
// single node without an edge to itself.
//
// It searches only from nodes with several outgoing edges inside the component, because every cycle passes through such a node. If there is
// no such node, the component is one simple cycle and any start will do. Each search skips the earlier starting nodes.
func (g *Graph) shortestCycle(component []int, s *search) []int {
	if len(component) == 1 && !g.HasEdge(g.nodes[component[0]], g.nodes[component[0]]) {
		return nil
	}
	for _, n := range component {
		s.inside[n] = true
	}
	var starts []int
	for _, n := range component {
		outDegree := 0
		for _, d := range g.out[n] {
			if s.inside[d] {
				outDegree++
			}
		}
		if outDegree > 1 {
			starts = append(starts, n)
		}
	}
	if len(starts) == 0 {
		starts = component[:1]
	}
	var best []int
	for _, start := range starts {
		if path := g.cycleFrom(start, s, len(best)); path != nil {
			best = path
			if len(best) == 1 {
				break
			}
		}
		s.inside[start] = false
	}
	for _, n := range component {
		s.inside[n] = false
	}
	first := slices.Index(best, slices.Min(best))
	return append(slices.Clone(best[first:]), best[:first]...)
}

// search is the working memory of cycleFrom. Its slices are indexed by node. "inside" says whether the node may be visited. "visited" holds
// the number of the last search (round) that reached the node. "previous" holds the node from which it was reached.
type search struct {
	inside   []bool
	visited  []int
	previous []int
	round    int
}

// cycleFrom returns a shortest cycle through start if it is shorter than limit (0: no limit).
func (g *Graph) cycleFrom(start int, s *search, limit int) []int {
	s.round++
	frontier := []int{start}
	for length := 1; len(frontier) > 0 && (limit == 0 || length < limit); length++ {
		var next []int
		for _, n := range frontier {
			for _, d := range g.out[n] {
				if d == start {
					path := []int{n}
					for n != start {
						n = s.previous[n]
						path = append(path, n)
					}
					slices.Reverse(path)
					return path
				}
				if s.inside[d] && s.visited[d] != s.round {
					s.visited[d] = s.round
					s.previous[d] = n
					next = append(next, d)
				}
			}
		}
		frontier = next
	}
	return nil
}

// components returns the strongly connected components, with the nodes of each sorted in insertion order. It uses Tarjan's algorithm
// without recursion, so that a long chain can't exhaust the stack. It takes O(V+E) time, plus the sorting.
func (g *Graph) components() [][]int {
	const unseen = -1
	number := make([]int, len(g.nodes))
	low := make([]int, len(g.nodes))
	onStack := make([]bool, len(g.nodes))
	for i := range number {
		number[i] = unseen
	}
	type frame struct{ node, next int }
	var (
		components [][]int
		stack      []int
		calls      []frame
		count      int
	)
	enter := func(n int) {
		number[n] = count
		low[n] = count
		count++
		stack = append(stack, n)
		onStack[n] = true
		calls = append(calls, frame{node: n})
	}
	for root := range g.nodes {
		if number[root] != unseen {
			continue
		}
		enter(root)
		for len(calls) > 0 {
			top := &calls[len(calls)-1]
			n := top.node
			if top.next < len(g.out[n]) {
				d := g.out[n][top.next]
				top.next++
				if number[d] == unseen {
					enter(d)
				} else if onStack[d] {
					low[n] = min(low[n], number[d])
				}
				continue
			}
			calls = calls[:len(calls)-1]
			if len(calls) > 0 {
				parent := calls[len(calls)-1].node
				low[parent] = min(low[parent], low[n])
			}
			if low[n] != number[n] {
				continue
			}
			var component []int
			for {
				m := stack[len(stack)-1]
				stack = stack[:len(stack)-1]
				onStack[m] = false
				component = append(component, m)
				if m == n {
					break
				}
			}
			slices.Sort(component)
			components = append(components, component)
		}
	}
	return components
}
