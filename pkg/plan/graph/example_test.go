package graph_test

import (
	"fmt"
	"log"

	"github.com/slipway-cdk/slipway/pkg/plan/graph"
)

// The nodes of one level do not depend on each other, so they can be created in parallel.
func ExampleGraph_Levels() {
	var g graph.Graph
	g.AddEdge("Table", "Role") // The role depends on the table.
	g.AddEdge("Queue", "Role")
	g.AddEdge("Role", "Function")

	levels, err := g.Levels()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(levels)
	// Output: [[Table Queue] [Role] [Function]]
}

// A graph with a cycle has no order. The error names the shortest cycle.
func ExampleCycleError() {
	var g graph.Graph
	g.AddEdge("Bucket", "Function")
	g.AddEdge("Function", "Bucket")

	_, err := g.TopologicalOrder()
	fmt.Println(err)
	// Output: the graph has a cycle: Bucket → Function → Bucket
}
