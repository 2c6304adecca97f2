package resolver

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Importer is a stack of the deployment that uses something which another one changes or deletes.
type Importer struct {
	// ID is the ID of the importer's outermost stack.
	ID string
	// LosesExport is true if it imports an export that is dropped. UsesLeftover is true if it may have a value from a resource
	// that is deleted.
	LosesExport, UsesLeftover bool
}

// ExportExchange is what the plan of a stack, with its nested stacks, says about other stacks.
type ExportExchange struct {
	// Reads are the IDs of the stacks that its new template reads values from.
	Reads     []string
	Importers []Importer
	// Retires is true if the plan both changes an output and deletes a resource, which the output may have named.
	Retires bool
	// Rechecks is true if a deletion depends on whether an imported export changes, which only the deploy can tell.
	Rechecks bool
	// MayWaitFor is set if the cleanup gives up something that is worth a wait. It reports whether the cleanup can come after the stack at
	// an index, which it can't if that stack needs a name or a slot that the cleanup frees.
	MayWaitFor func(dependent int) bool
}

// OrderByExports adds the dependencies that references between stacks require, whether or not the app declares them. A stack is deployed
// after the stacks that it reads from, and before a stack that drops an export which it stops importing. If the importer has to be deployed
// later, the producer's cleanup waits for it instead. cleanups lists, by the producer's ID, the stacks that must be deployed before its
// cleanup. Those are all stacks that depend on it, because they may use its resources through SSM or by name.
func OrderByExports(stacks []request.Stack, plans []ExportExchange) (ordered []request.Stack, cleanups map[string][]string) {
	stacks = slices.Clone(stacks)
	readers := map[string][]string{}
	for k, p := range plans {
		for _, id := range p.Reads {
			if id != stacks[k].ID() {
				addDependency(stacks, k, id)
				readers[id] = append(readers[id], stacks[k].ID())
			}
		}
	}
	cleanups = map[string][]string{}
	for k, p := range plans {
		id := stacks[k].ID()
		deferred := p.Rechecks || p.Retires && len(readers[id]) > 0
		for _, i := range p.Importers {
			if i.ID == id || i.LosesExport && addDependency(stacks, k, i.ID) {
				continue
			}
			deferred = deferred || i.LosesExport || i.UsesLeftover || p.Retires
			readers[id] = append(readers[id], i.ID)
		}
		if deferred {
			cleanups[id] = slices.Compact(slices.Sorted(slices.Values(readers[id])))
		}
	}

	for k, p := range plans {
		if p.MayWaitFor == nil {
			continue
		}
		dependents := dependentsOf(stacks, k)
		if len(dependents) == 0 || slices.ContainsFunc(dependents, func(i int) bool { return !p.MayWaitFor(i) }) {
			continue
		}
		id := stacks[k].ID()
		cleanups[id] = collections.SortUnique(append(cleanups[id], collections.Map(dependents, func(i int) string { return stacks[i].ID() })...))
	}
	return stacks, cleanups
}

// dependentsOf returns the indexes of the stacks that are deployed, and that depend on stacks[k] directly or not.
func dependentsOf(stacks []request.Stack, k int) (dependents []int) {
	direct := map[string][]int{}
	for i, s := range stacks {
		for _, id := range s.DependsOn {
			direct[id] = append(direct[id], i)
		}
	}

	found := map[int]bool{k: true}
	for open := []int{k}; len(open) > 0; open = open[1:] {
		for _, i := range direct[stacks[open[0]].ID()] {
			if !found[i] && !stacks[i].Part.Pruned {
				found[i] = true
				open = append(open, i)
				dependents = append(dependents, i)
			}
		}
	}
	return dependents
}

// ReadersFirst adds dependencies so that a reader is destroyed before its producer, whether or not the app declares them. In a cycle the
// declared dependencies win, and then the imports.
func (g ExportGuard) ReadersFirst(ctx context.Context, stacks []request.Stack, others OtherAccounts) ([]request.Stack, error) {
	stacks = slices.Clone(stacks)
	g.States = g.States.ListingOnce()
	readers := make([][]Reader, len(stacks))
	for i, producer := range stacks {
		var err error
		if readers[i], _, err = g.readers(ctx, producer.State(), others[producer.StackRef]); err != nil { // GuardDestroy has warned about unreadable states
			return nil, err
		}
	}
	for _, weak := range []bool{false, true} {
		for i, producer := range stacks {
			for _, r := range readers[i] {
				id := r.idAmong(stacks)
				if k := slices.IndexFunc(stacks, func(s request.Stack) bool { return s.ID() == id }); k >= 0 && r.Weak() == weak {
					addDependency(stacks, k, producer.ID())
				}
			}
		}
	}
	return stacks, nil
}

// addDependency makes stacks[k] depend on the stack with an ID. It returns false if that would close a cycle.
func addDependency(stacks []request.Stack, k int, id string) bool {
	if slices.Contains(stacks[k].DependsOn, id) {
		return true
	}
	possible := !DependsOn(stacks, id, stacks[k].ID())
	if possible {
		stacks[k].DependsOn = append(slices.Clone(stacks[k].DependsOn), id)
	}
	return possible
}
