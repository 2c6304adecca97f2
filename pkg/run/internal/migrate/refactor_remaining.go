package migrate

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
)

// remainder has the stateful resources that a deploy would drop or create after the moves of a refactor.
type remainder struct {
	dropped, created []location
	// pairs has the likely pairs among them, under both of their locations.
	pairs map[location]move
}

func (r *refactoring) wanted(p location) *wantedResource { return r.drafts[p.stack].Wanted[p.id] }

// remainder must be called before the moves are applied.
func (r *refactoring) remainder() remainder {
	moved := map[location]bool{}
	for _, m := range r.moves {
		moved[m.from] = true
		moved[m.to] = true
	}
	left := remainder{pairs: map[location]move{}}
	left.dropped = slices.DeleteFunc(r.departed(), func(p location) bool { return moved[p] || !diff.Stateful(p.recorded()) })
	for _, st := range r.stacks {
		d := r.drafts[st]
		if d == nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
			p := location{st, id}
			want := d.Wanted[id]
			stateful := want.Schema.Stateful || diff.Stateful(&want.Record)
			if stateful && !resourcetype.IsStack(want.Type) && !moved[p] && p.recorded() == nil {
				left.created = append(left.created, p)
			}
		}
	}
	// The strongest evidence comes first. The last round pairs the only resources of their type.
	r.pair(left, func(m move) bool { return m.from.id == m.to.id })
	r.pair(left, func(m move) bool { return slices.Contains(r.uncertain, m) })
	r.pair(left, func(move) bool { return true })
	return left
}

// pair adds the pairs that are valid moves and fit, unless one of their resources fits a third.
func (r *refactoring) pair(left remainder, fits func(move) bool) {
	var candidates []move
	count := map[location]int{}
	for _, to := range left.created {
		for _, from := range left.dropped {
			m := move{from, to}
			free := left.pairs[from] == move{} && left.pairs[to] == move{}
			if free && from.recorded().ResourceType == r.wanted(to).Type && fits(m) && len(r.check(from, to)) == 0 {
				candidates = append(candidates, m)
				count[from]++
				count[to]++
			}
		}
	}
	for _, m := range candidates {
		if count[m.from] == 1 && count[m.to] == 1 {
			left.pairs[m.from] = m
			left.pairs[m.to] = m
		}
	}
}

// describe returns the report's entries for a remainder.
func (r *refactoring) describe(left remainder) (list []tasks.Remaining) {
	add := func(action string, p location, typeName, physicalID string) {
		entry := tasks.Remaining{
			Action: action, Stack: p.stack.Name, Account: p.stack.Account, Region: p.stack.Region, LogicalID: p.id, Type: typeName,
			PhysicalID: physicalID, Address: r.address(p),
		}
		if m, paired := left.pairs[p]; paired {
			entry.Move = r.address(m.from) + "=" + r.address(m.to)
		}
		list = append(list, entry)
	}
	for _, p := range left.dropped {
		add(tasks.Drop, p, p.recorded().ResourceType, p.recorded().PhysicalID)
	}
	for _, p := range left.created {
		add(tasks.Create, p, r.wanted(p).Type, "")
	}
	return list
}

// address returns a location as --move takes it. It has the account and the region if another stack has the same name.
func (r *refactoring) address(p location) string {
	if slices.ContainsFunc(r.stacks, func(st *statecmd.Stack) bool { return st != p.stack && st.Name == p.stack.Name }) {
		return p.stack.String() + "/" + p.id
	}
	return p.String()
}

// warnOfUndecided names the stacks for which the remainder is not known.
func (r *refactoring) warnOfUndecided() {
	for _, st := range r.stacks {
		if d := r.drafts[st]; d != nil && d.Template == nil {
			r.warn("stack_not_compared", location{stack: st}, "it is not known what a deploy would drop or create in stack "+st.Name+": "+d.Undecided,
				"Read the plan of that stack before you approve it.")
		}
	}
}
