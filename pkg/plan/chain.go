package plan

import "slices"

// Chain returns a sequence of operations that can run one after another without waiting for any other work. The sequence starts after the
// running operation whose ID is in the argument head, and has at most limit entries. Each entry is the only operation that becomes ready
// when the one before it succeeds. Chain calls accept with the previous operation and the next candidate, and ends the sequence if accept
// returns false.
func (o *Order) Chain(head string, states map[string]OpState, limit int, accept func(before, op Operation) bool) []string {
	ops := o.plan.Operations
	chain := []int{o.index[head]}
	follows := func(i int) bool {
		outside := func(over func(Status) bool) func(int) bool {
			return func(d int) bool { return d == unknown || !slices.Contains(chain, d) && !over(states[ops[d].ID].Status) }
		}
		return states[ops[i].ID].Status == StatusWaiting && !slices.Contains(chain, i) &&
			!slices.ContainsFunc(o.needs[i], outside(func(s Status) bool { return s == StatusSucceeded })) &&
			!slices.ContainsFunc(o.after[i], outside(Status.Ended))
	}
	var ids []string
	for len(ids) < limit {
		last := chain[len(chain)-1]
		next := slices.DeleteFunc(slices.Clone(o.successors(last)), func(i int) bool { return ops[i].Phase != ops[last].Phase || !follows(i) })
		if len(next) != 1 || !accept(ops[last], ops[next[0]]) {
			break
		}
		chain = append(chain, next[0])
		ids = append(ids, ops[next[0]].ID)
	}
	return ids
}

// successors returns the operations that list operation i in DependsOn or After, without duplicates.
func (o *Order) successors(i int) []int {
	if o.following == nil {
		o.following = make([][]int, len(o.needs))
		for j := range o.needs {
			for _, d := range slices.Concat(o.needs[j], o.after[j]) {
				if d != unknown && (len(o.following[d]) == 0 || o.following[d][len(o.following[d])-1] != j) {
					o.following[d] = append(o.following[d], j)
				}
			}
		}
	}
	return o.following[i]
}
