package plan

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/graph"
)

// graph returns the plan as a graph. The nodes are its operations in plan order, and the edges come from DependsOn and After.
func (p Plan) graph() *graph.Graph {
	g := graph.New(len(p.Operations))
	for _, op := range p.Operations {
		g.AddNode(op.ID)
	}
	for _, op := range p.Operations {
		for _, d := range slices.Concat(op.DependsOn, op.After) {
			if g.Has(d) {
				g.AddEdge(d, op.ID)
			}
		}
	}
	return g
}

// ByID indexes the operations by their IDs.
func (p Plan) ByID() map[string]Operation {
	byID := make(map[string]Operation, len(p.Operations))
	for _, op := range p.Operations {
		byID[op.ID] = op
	}
	return byID
}

// WithDependents returns the given operation IDs, plus the IDs of all their direct and indirect dependents.
func (p Plan) WithDependents(ids []string) map[string]bool {
	order := NewOrder(p)
	found := map[string]bool{}
	for queue := order.positions(ids); len(queue) > 0; queue = queue[1:] {
		if at := queue[0]; at != unknown && !found[p.Operations[at].ID] {
			found[p.Operations[at].ID] = true
			queue = append(queue, order.dependents[at]...)
		}
	}
	return found
}

// Validate reports the first problem that makes a plan impossible to run: a missing or duplicate ID, a dependency on an operation that
// is not in the plan or runs in a later phase, or a cycle.
func (p Plan) Validate() error {
	byID := make(map[string]Operation, len(p.Operations))
	for _, op := range p.Operations {
		if op.ID == "" {
			return fmt.Errorf("the operation on %q has no id", op.LogicalID)
		}
		if _, twice := byID[op.ID]; twice {
			return fmt.Errorf("two operations have the id %s", op.ID)
		}
		byID[op.ID] = op
	}
	for _, op := range p.Operations {
		for _, d := range slices.Concat(op.DependsOn, op.After) {
			dep, ok := byID[d]
			if !ok {
				return fmt.Errorf("operation %s depends on %s, which is not in the plan", op.ID, d)
			}
			if op.Phase == PhaseForward && dep.Phase == PhaseCleanup {
				return fmt.Errorf("operation %s depends on %s, which runs after it", op.ID, d)
			}
		}
	}
	if _, err := p.graph().TopologicalOrder(); err != nil {
		return fmt.Errorf("ordering the operations: %w", err)
	}
	return nil
}
