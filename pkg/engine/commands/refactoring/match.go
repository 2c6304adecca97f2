package refactoring

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/appmoves"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// A refactor drafts its stacks in rounds. Each round claims the pairs that are known, which resolves the properties that refer to them, and
// package appmoves then pairs again. That ends when a round finds the same pairs as the one before it.

type move struct{ from, to location }

// place is the account and the region of a stack.
func (p location) place() addrs.StackRef {
	return addrs.StackRef{Account: p.stack.Account, Region: p.stack.Region}
}

// matcher has the pairs of a refactor. Its maps of pairs have the source of each destination.
type matcher struct {
	// mapped has the moves that the user or the app's file has given, and inferred those that the refactor has found.
	mapped, inferred map[location]location
	// byPath has the destinations of the stateful pairs that only their paths support.
	byPath map[location]bool
	// retracted has the pairs that a later round has doubted. They are not inferred again, so the rounds end.
	retracted map[move]bool
	// advised are the pairs that the user has to confirm. ambiguous are the destinations that have several equal candidates.
	advised   []move
	ambiguous []location

	// onlyOfType has the advised pairs whose resources have nothing else in common.
	onlyOfType map[move]bool

	// moves are the claims of the present round. followed has the destinations of those that need no entry.
	moves    []move
	followed map[location]bool
}

// inventories returns the resources in the states and the templates of each account and region.
func (r *refactoring) inventories() map[addrs.StackRef]*moves.Inventory {
	all := map[addrs.StackRef]*moves.Inventory{}
	for _, st := range r.stacks {
		at := location{stack: st}.place()
		if all[at] == nil {
			all[at] = &moves.Inventory{Stateful: func(one moves.Resource) bool { return r.locate(at, one).risksData() }}
		}
		for _, id := range storedIDs(st) {
			all[at].Deployed = append(all[at].Deployed, location{st, id}.deployed())
		}
		if d := r.drafts[st]; d != nil {
			for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
				all[at].Declared = append(all[at].Declared, r.declared(location{st, id}))
			}
		}
	}
	return all
}

func storedIDs(st *task.Stack) []string {
	if st.Working.Persisted == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(st.Working.Persisted.Resources))
}

// locate returns the location of a resource in an account and region. Its stack is nil if the refactor does not have it.
func (r *refactoring) locate(at addrs.StackRef, resource moves.Resource) location {
	at.Name = resource.Stack
	return location{r.byRef[at], resource.LogicalID}
}

func (p location) deployed() moves.Resource { return p.resource(p.recorded()) }

func (r *refactoring) declared(p location) moves.Resource {
	return moves.Resource{Stack: p.stack.Name, LogicalID: p.id, Type: r.wanted(p).Type, Path: r.drafts[p.stack].PathOf(r.wanted(p))}
}

// risksData reports whether the removal of the resource at a location reaches the level stateful.
func (p location) risksData() bool {
	return planrisk.RemovalRisksData(p.stack.Working.Persisted.Resources, p.id)
}

// newcomers returns the resources that a deploy would create.
func (r *refactoring) newcomers() (list []location) {
	for _, st := range r.stacks {
		if d := r.drafts[st]; d != nil {
			for _, id := range slices.Sorted(maps.Keys(d.Wanted)) {
				if p := (location{st, id}); p.recorded() == nil && !resourcetype.IsStack(d.Wanted[id].Type) {
					list = append(list, p)
				}
			}
		}
	}
	return list
}

// match drafts the stacks until their pairs are stable. With only, it finds none but those that follow the given ones.
func (r *refactoring) match(ctx context.Context, only bool) error {
	r.retracted = map[move]bool{}
	if !only {
		r.infer()
	}
	for {
		r.moves = nil
		r.followed = map[location]bool{}
		r.followers = r.newFollowers()
		if err := r.draft(ctx, r.claim); err != nil {
			return err
		}
		claimed := r.inferred
		if only {
			return nil
		}
		r.infer()
		// A pair either stays or is retracted for good, so the rounds end.
		for to, from := range claimed {
			switch {
			case r.followed[to] && r.followers.was[to] == from:
				r.inferred[to] = from
			case r.inferred[to] != from:
				r.retracted[move{from, to}] = true
			}
		}
		if maps.Equal(claimed, r.inferred) {
			return nil
		}
	}
}

// infer pairs the resources with the properties that the last draft has resolved.
func (r *refactoring) infer() {
	removed := r.departed()
	added := r.newcomers()
	given := maps.Clone(r.mapped)
	for _, m := range r.moves {
		if r.followed[m.to] {
			given[m.to] = m.from
		}
	}
	position := map[location]int{}
	for o, p := range removed {
		position[p] = o
	}
	var seeds []appmoves.Match
	for n, to := range added {
		if from, known := given[to]; known {
			seeds = append(seeds, appmoves.Match{Removed: position[from], Added: n})
		}
	}
	olds, news := r.candidates(removed, added)
	matches, ambiguous := appmoves.Pair(olds, news, seeds)

	r.inferred = map[location]location{}
	r.byPath = map[location]bool{}
	r.advised = nil
	r.onlyOfType = map[move]bool{}
	r.ambiguous = nil
	for _, n := range ambiguous {
		r.ambiguous = append(r.ambiguous, added[n])
	}
	// The resources below a construct that waits for the user's confirmation wait with it.
	waiting := map[constructAt]bool{}
	var certain []appmoves.Match
	for _, m := range matches {
		pair := move{removed[m.Removed], added[m.Added]}
		weak := m.Evidence == appmoves.ByPath && olds[m.Removed].Stateful
		switch {
		case m.Evidence == appmoves.Given:
		case m.Evidence >= appmoves.Likely, r.retracted[pair], weak && !r.input.Write:
			r.advised = append(r.advised, pair)
			r.onlyOfType[pair] = m.Evidence == appmoves.OnlyOfType
			waiting[constructAt{pair.from.place(), olds[m.Removed].Address}] = olds[m.Removed].Stateful
		default:
			r.byPath[pair.to] = weak
			certain = append(certain, m)
		}
	}
	for _, m := range certain {
		from := removed[m.Removed]
		waits := false
		for around := range moves.Ancestors(olds[m.Removed].Address) {
			waits = waits || waiting[constructAt{from.place(), around}]
		}
		if !waits || olds[m.Removed].Stateful {
			r.inferred[added[m.Added]] = from
		}
	}
}

// candidates describes the resources for appmoves.Pair.
func (r *refactoring) candidates(removed, added []location) (olds, news []appmoves.Candidate) {
	stages := appmoves.StagesOf(r.session.Request.Moves.App)
	describe := func(p location, resource moves.Resource, entry *state.Resource) appmoves.Candidate {
		locator := r.locators[p.place()]
		c := appmoves.Candidate{Resource: resource, Account: p.stack.Account, Region: p.stack.Region, Address: locator.Address(resource), Entry: entry}
		c.Stage, c.AnyStage = stages.Of(p.stack.StackRef, locator.StackPath(c.Address.Stack))
		return c
	}
	for _, p := range removed {
		c := describe(p, p.deployed(), p.recorded())
		c.Stateful = p.risksData()
		olds = append(olds, c)
	}
	for _, p := range added {
		entry := r.wanted(p).Record
		entry.Properties = collections.Merge(entry.Properties)
		for _, name := range r.wanted(p).Unknown {
			entry.Properties[name] = intrinsic.Unknown{Refs: []string{name}}
		}
		news = append(news, describe(p, r.declared(p), &entry))
	}
	return olds, news
}

// source returns the old location of a wanted resource. A resource with a derived name follows those that it refers to, if it can, because
// an entry with that name would serve only one environment.
func (r *refactoring) source(to location) (from location, found bool) {
	if from, found = r.mapped[to]; found {
		return from, true
	}
	inferred, isInferred := r.inferred[to]
	from, found = r.followers.find(to, !isInferred)
	switch {
	case found:
		r.followed[to] = true
		return from, true
	case isInferred && !r.followers.taken[inferred]:
		return inferred, true
	}
	return location{}, false
}
