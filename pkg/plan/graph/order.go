package graph

import (
	"container/heap"
	"math/bits"
)

// TopologicalOrder returns all nodes so that each comes after its dependencies. Ties are broken by the nodes' insertion order, so the
// result does not depend on the order in which edges were added. It returns a *CycleError for a cyclic graph. O((V+E) log V).
func (g *Graph) TopologicalOrder() ([]string, error) {
	order, ok := g.order()
	if !ok {
		return nil, &CycleError{Cycles: g.Cycles()}
	}
	return g.names(order), nil
}

// order is like TopologicalOrder, but returns node indexes. It returns false if there is a cycle.
func (g *Graph) order() ([]int, bool) {
	waiting := make([]int, len(g.nodes))
	free := make(intHeap, 0, len(g.nodes))
	for i := range g.nodes {
		waiting[i] = len(g.in[i])
		if waiting[i] == 0 {
			free = append(free, i) // a slice in ascending order is already a valid heap
		}
	}
	order := make([]int, 0, len(g.nodes))
	for len(free) > 0 {
		n := heap.Pop(&free).(int)
		order = append(order, n)
		for _, d := range g.out[n] {
			if waiting[d]--; waiting[d] == 0 {
				heap.Push(&free, d)
			}
		}
	}
	return order, len(order) == len(g.nodes)
}

// TransitiveDependents counts the distinct direct and indirect dependents of every node.
//
// For an acyclic graph, it builds a bit set of dependents for each node, in reverse topological order. That takes O(V·E/64) time and at
// most V²/8 bytes. For a cyclic graph, it searches from every node, which takes O(V·(V+E)).
func (g *Graph) TransitiveDependents() map[string]int {
	counts := make(map[string]int, len(g.nodes))
	order, ok := g.order()
	if !ok {
		for i, n := range g.nodes {
			counts[n] = len(g.reach(i, g.out))
		}
		return counts
	}
	// Each node gets a bit set of its dependents, indexed by position. In reverse topological order, all dependents have lower positions than
	// the node, which keeps the sets short.
	position := make([]int, len(g.nodes))
	for i, n := range order {
		position[n] = len(order) - 1 - i
	}
	sets := make([]bitset, len(g.nodes))
	for i := len(order) - 1; i >= 0; i-- {
		n := order[i]
		if len(g.out[n]) == 0 {
			continue
		}
		set := newBitset(position[n])
		for _, d := range g.out[n] {
			set.set(position[d])
			set.add(sets[d])
		}
		sets[n] = set
		counts[g.nodes[n]] = set.count()
	}
	for _, n := range g.nodes {
		if _, ok := counts[n]; !ok {
			counts[n] = 0
		}
	}
	return counts
}

// Descendants returns the node's transitive dependents, in insertion order. The node itself is not included. O(V+E).
func (g *Graph) Descendants(name string) []string { return g.closure(name, g.out) }

func (g *Graph) closure(name string, edges [][]int) []string {
	i, ok := g.index[name]
	if !ok {
		return nil
	}
	found := g.reach(i, edges)
	var list []string
	for j, n := range g.nodes {
		if found[j] {
			list = append(list, n)
		}
	}
	return list
}

// reach returns the nodes that are reachable from the start node, excluding that node itself.
func (g *Graph) reach(start int, edges [][]int) map[int]bool {
	found := map[int]bool{}
	stack := []int{start}
	for len(stack) > 0 {
		n := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		for _, next := range edges[n] {
			if next != start && !found[next] {
				found[next] = true
				stack = append(stack, next)
			}
		}
	}
	return found
}

// Contract returns a graph with only the nodes for which keep returns true, in the same order. All ordering constraints are preserved: a
// path that connects two kept nodes through dropped nodes becomes an edge, unless other edges already imply that order. Direct edges
// between kept nodes remain, with their labels. A cycle that consists only of dropped nodes disappears.
//
// An acyclic graph takes O(V·E/64) time and at most V²/8 bytes, like TransitiveDependents, and the result
// stays as sparse as it can be. A cyclic one takes O(V·(V+E)).
func (g *Graph) Contract(keep func(name string) bool) *Graph {
	kept := make([]bool, len(g.nodes))
	all := true
	c := New(len(g.nodes))
	for i, n := range g.nodes {
		kept[i] = keep(n)
		all = all && kept[i]
		if kept[i] {
			c.node(n)
		}
	}
	for from, dependents := range g.out {
		for _, to := range dependents {
			if kept[from] && kept[to] {
				c.AddEdge(g.nodes[from], g.nodes[to], g.labels[[2]int{from, to}]...)
			}
		}
	}
	if all {
		return c
	}
	if order, ok := g.order(); ok {
		g.contractInOrder(c, kept, order)
	} else {
		g.contractWalking(c, kept)
	}
	return c
}

// contractInOrder implements Contract for an acyclic graph. c is the new graph, which has only the nodes marked in kept. If one kept node
// depends on another through nodes that are left out, contractInOrder connects the two in c. It handles the nearest dependencies first, so
// that it can skip any edge that earlier edges already imply.
func (g *Graph) contractInOrder(c *Graph, kept []bool, order []int) {
	position := make([]int, len(g.nodes))
	for i, n := range order {
		position[n] = i
	}
	// before[i] is the set of kept nodes that must precede node i. The set identifies each node by its position in "order".
	before := make([]bitset, len(g.nodes))
	// queued[i] identifies the last iteration of the loop below that queued node i. It keeps one iteration from queuing a node twice.
	queued := make([]int, len(g.nodes))
	for round, n := range order {
		all := newBitset(round)
		for _, d := range g.in[n] {
			all.add(before[d])
			if kept[d] {
				all.set(position[d])
			}
		}
		before[n] = all
		if !kept[n] {
			continue
		}
		covered := newBitset(round)
		var queue intHeap // holds negated positions, so that the min-heap pops the nearest dependency first
		push := func(nodes []int) {
			for _, d := range nodes {
				if queued[d] != round+1 {
					queued[d] = round + 1
					heap.Push(&queue, -position[d])
				}
			}
		}
		for _, d := range g.in[n] {
			if kept[d] {
				covered.add(before[d])
				covered.set(position[d])
			}
		}
		push(g.in[n])
		for len(queue) > 0 {
			at := -heap.Pop(&queue).(int)
			d := order[at]
			switch {
			case !kept[d]:
				if !covered.containsAll(before[d]) {
					push(g.in[d])
				}
			case !covered.has(at):
				c.AddEdge(g.nodes[d], g.nodes[n])
				covered.add(before[d])
				covered.set(at)
			}
		}
	}
}

// contractWalking implements Contract for a cyclic graph. It adds an edge to c wherever one kept node depends on another through dropped
// nodes.
func (g *Graph) contractWalking(c *Graph, kept []bool) {
	for i, n := range g.nodes {
		if !kept[i] {
			continue
		}
		seen := map[int]bool{}
		stack := []int{i}
		for len(stack) > 0 {
			m := stack[len(stack)-1]
			stack = stack[:len(stack)-1]
			for _, d := range g.in[m] {
				switch {
				case kept[d]:
					c.AddEdge(g.nodes[d], n)
				case !seen[d]:
					seen[d] = true
					stack = append(stack, d)
				}
			}
		}
	}
}

// bitset is a set of small numbers.
type bitset []uint64

func newBitset(n int) bitset { return make(bitset, n/64+1) }

func (b bitset) set(i int)      { b[i/64] |= 1 << (i % 64) }
func (b bitset) has(i int) bool { return i/64 < len(b) && b[i/64]&(1<<(i%64)) != 0 }

// add adds all elements of other, which must not be longer than b.
func (b bitset) add(other bitset) {
	for w, word := range other {
		b[w] |= word
	}
}

// containsAll reports whether b contains every element of other. The slice other must not be longer than b.
func (b bitset) containsAll(other bitset) bool {
	for w, word := range other {
		if word&^b[w] != 0 {
			return false
		}
	}
	return true
}

func (b bitset) count() int {
	count := 0
	for _, word := range b {
		count += bits.OnesCount64(word)
	}
	return count
}

type intHeap []int

func (h intHeap) Len() int           { return len(h) }
func (h intHeap) Less(i, j int) bool { return h[i] < h[j] }
func (h intHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *intHeap) Push(x any)        { *h = append(*h, x.(int)) }
func (h *intHeap) Pop() any {
	old := *h
	n := old[len(old)-1]
	*h = old[:len(old)-1]
	return n
}
