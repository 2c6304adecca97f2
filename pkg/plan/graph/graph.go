// Package graph implements a small directed graph of named nodes. An edge leads from a dependency to its dependent, so following edges
// forward gives the creation order, and backward the deletion order.
//
// Nodes keep their insertion order. Every result is deterministic and breaks ties by that order. A graph may contain cycles: methods
// that need an acyclic graph then return a *CycleError, and Cycles lists the shortest cycles. A Graph is safe for concurrent reads, but
// not for concurrent writes.
//
// The package is independent of stacks and resources.
package graph

import (
	"slices"
)

// Graph is a directed graph. The zero value is empty and ready for use.
//
// These invariants hold: A node's index is its position in the nodes slice. The adjacency lists "out" and "in" mirror each other. There is
// at most one edge from one node to another, and an edge can have any number of distinct labels.
type Graph struct {
	nodes  []string
	index  map[string]int
	out    [][]int // dependents of each node, in the order the edges were added
	in     [][]int // dependencies of each node, in the order the edges were added
	labels map[[2]int][]string
	edges  map[[2]int]struct{}
}

// Edge is one edge with its labels.
type Edge struct {
	// From is the dependency, To the dependent.
	From, To string
	// Labels are the reasons for the edge, in the order they were added.
	Labels []string
}

// New returns an empty graph with room for n nodes.
func New(n int) *Graph {
	return &Graph{
		nodes: make([]string, 0, n),
		index: make(map[string]int, n),
		out:   make([][]int, 0, n),
		in:    make([][]int, 0, n),
		edges: make(map[[2]int]struct{}, n),
	}
}

// AddNode adds a node. An existing node keeps its position. O(1).
func (g *Graph) AddNode(name string) { g.node(name) }

// AddEdge records that dependent comes after dependency. The optional labels give the reason. Missing nodes are added, the dependency
// first. If the edge already exists, only the labels are added. An edge from a node to itself is a cycle of length one. O(1), or O(labels)
// if the edge already exists.
func (g *Graph) AddEdge(dependency, dependent string, label ...string) {
	from := g.node(dependency)
	to := g.node(dependent)
	key := [2]int{from, to}
	if _, ok := g.edges[key]; !ok {
		if g.edges == nil {
			g.edges = map[[2]int]struct{}{}
		}
		g.edges[key] = struct{}{}
		g.out[from] = append(g.out[from], to)
		g.in[to] = append(g.in[to], from)
	}
	for _, l := range label {
		if l == "" || slices.Contains(g.labels[key], l) {
			continue
		}
		if g.labels == nil {
			g.labels = map[[2]int][]string{}
		}
		g.labels[key] = append(g.labels[key], l)
	}
}

// RemoveEdge removes the edge and its labels, if it is there. O(degree).
func (g *Graph) RemoveEdge(dependency, dependent string) {
	from, ok := g.index[dependency]
	to, ok2 := g.index[dependent]
	key := [2]int{from, to}
	if _, there := g.edges[key]; !ok || !ok2 || !there {
		return
	}
	delete(g.edges, key)
	delete(g.labels, key)
	g.out[from] = without(g.out[from], to)
	g.in[to] = without(g.in[to], from)
}

func without(list []int, n int) []int {
	return slices.DeleteFunc(list, func(m int) bool { return m == n })
}

func (g *Graph) node(name string) int {
	if i, ok := g.index[name]; ok {
		return i
	}
	if g.index == nil {
		g.index = map[string]int{}
	}
	i := len(g.nodes)
	g.index[name] = i
	g.nodes = append(g.nodes, name)
	g.out = append(g.out, nil)
	g.in = append(g.in, nil)
	return i
}

// Len is the number of nodes. O(1).
func (g *Graph) Len() int { return len(g.nodes) }

// Has reports whether the node is there. O(1).
func (g *Graph) Has(name string) bool {
	_, ok := g.index[name]
	return ok
}

// HasEdge reports whether the edge is there. O(1).
func (g *Graph) HasEdge(dependency, dependent string) bool {
	from, ok := g.index[dependency]
	to, ok2 := g.index[dependent]
	if !ok || !ok2 {
		return false
	}
	_, ok = g.edges[[2]int{from, to}]
	return ok
}

func (g *Graph) edge(from, to int) Edge {
	return Edge{From: g.nodes[from], To: g.nodes[to], Labels: slices.Clone(g.labels[[2]int{from, to}])}
}

// Dependencies returns the node's direct dependencies, in the order the edges were added. O(degree).
func (g *Graph) Dependencies(name string) []string { return g.adjacent(name, g.in) }

// Dependents returns the node's direct dependents, in the order the edges were added. O(degree).
func (g *Graph) Dependents(name string) []string { return g.adjacent(name, g.out) }

func (g *Graph) adjacent(name string, edges [][]int) []string {
	i, ok := g.index[name]
	if !ok || len(edges[i]) == 0 {
		return nil
	}
	return g.names(edges[i])
}

func (g *Graph) names(list []int) []string {
	out := make([]string, len(list))
	for i, n := range list {
		out[i] = g.nodes[n]
	}
	return out
}
