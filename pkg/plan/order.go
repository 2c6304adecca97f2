package plan

import "slices"

// Order is the precomputed dependency structure of a plan. It does not depend on the progress of the run, so a caller can compute it
// once and use it for every wave. It is not safe for concurrent use.
type Order struct {
	plan  Plan
	index map[string]int
	// needs and after have each operation's DependsOn and After lists, as indexes into the plan's operations. An ID that is not in the plan
	// is stored as the constant "unknown".
	needs, after [][]int
	dependents   [][]int
	// pass has the Pass of each operation, or that of an operation which it waits for if that is higher.
	pass []int
	// following caches the results of the successors method. It is computed on first use.
	following [][]int
	// rank counts the operations that wait for each operation, directly or indirectly.
	rank []int
}

const unknown = -1

// NewOrder precomputes the dependency structure of a plan. The plan must not be changed afterwards.
func NewOrder(p Plan) *Order {
	o := &Order{
		plan: p, index: make(map[string]int, len(p.Operations)), needs: make([][]int, len(p.Operations)),
		after: make([][]int, len(p.Operations)), dependents: make([][]int, len(p.Operations)),
	}
	for i, op := range p.Operations {
		o.index[op.ID] = i
	}
	for i, op := range p.Operations {
		o.needs[i] = o.positions(op.DependsOn)
		o.after[i] = o.positions(op.After)
		for _, d := range o.needs[i] {
			if d != unknown {
				o.dependents[d] = append(o.dependents[d], i)
			}
		}
	}
	o.setPasses()
	return o
}

func (o *Order) setPasses() {
	o.pass = make([]int, len(o.plan.Operations))
	visited := make([]bool, len(o.pass))
	var passOf func(i int) int
	passOf = func(i int) int {
		if i == unknown {
			return 0
		}
		if !visited[i] {
			visited[i] = true
			o.pass[i] = o.plan.Operations[i].Pass
			for _, before := range slices.Concat(o.needs[i], o.after[i]) {
				o.pass[i] = max(o.pass[i], passOf(before))
			}
		}
		return o.pass[i]
	}
	if slices.ContainsFunc(o.plan.Operations, func(op Operation) bool { return op.Pass > 0 }) {
		for i := range o.pass {
			passOf(i)
		}
	}
}

func (o *Order) positions(ids []string) []int {
	if len(ids) == 0 {
		return nil
	}
	at := make([]int, len(ids))
	for i, id := range ids {
		at[i] = unknown
		if j, ok := o.index[id]; ok {
			at[i] = j
		}
	}
	return at
}

// ranks returns the number of direct and indirect dependents of each operation. The first call takes O(V·E/64).
func (o *Order) ranks() []int {
	if o.rank == nil {
		o.rank = make([]int, len(o.plan.Operations))
		counts := o.plan.graph().TransitiveDependents()
		for i, op := range o.plan.Operations {
			o.rank[i] = counts[op.ID]
		}
	}
	return o.rank
}

// ByRank returns the operations in order of priority. An operation comes first, and starts first, if more operations depend on it.
func (o *Order) ByRank() []Operation {
	rank := o.ranks()
	ops := slices.Clone(o.plan.Operations)
	slices.SortStableFunc(ops, func(a, b Operation) int { return rank[o.index[b.ID]] - rank[o.index[a.ID]] })
	return ops
}
